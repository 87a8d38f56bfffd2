// Passes verbs about the cluster from the node that a client asked to the leader of the control
// group, and brings the answer back (docs/formats/service-messages.md, 36 and 37).
#ifndef GREY_SERVICE_KV_RELAY_H_
#define GREY_SERVICE_KV_RELAY_H_

#include <functional>
#include <map>
#include <string>

#include "cluster/documents.h"
#include "grey/draft/peers.h"
#include "grey/glue/plugin.h"
#include "grey/host.h"

namespace grey::kv {

struct VerbRequest {
  std::string name;
  std::string body;  // JSON
  uint64_t deadline_ns = 0;
};

// Everything on loop 0.
class Relay final : private PeerObserver, private Task {
 public:
  using Done = std::function<void(Document)>;
  // Does what another node passed on. One hop: whoever does not lead says so.
  using Handler = std::function<void(VerbRequest, Done)>;

  Relay(Host* host, Handler handler);

  // `done` once: with the other node's answer, or with 503 or 504 when there is none.
  void pass(uint32_t node, VerbRequest request, Done done);
  // False: malformed.
  bool on_message(uint32_t from, ByteView payload);
  // Responds to every forwarded request with an unknown outcome.
  void fail_all(const char* why);
  void stop();

 private:
  struct Passed {
    uint32_t node;
    uint64_t deadline_ns;
    Done done;
  };
  void on_peer_up(const PeerInfo*) noexcept override {}
  void on_peer_down(uint32_t number, PeerDown reason) noexcept override;
  void on_self(uint32_t) noexcept override {}
  void run() noexcept override;
  void give_up(const std::function<bool(const Passed&)>& which, const char* why);

  Host* host_;
  Loop* loop_;
  const Handler handler_;
  uint64_t next_id_;
  std::map<uint64_t, Passed> passed_;
  Ref<Timer> timer_;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_RELAY_H_
