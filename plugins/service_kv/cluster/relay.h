// Passes verbs about the cluster from the node that a client asked to the leader of the control
// group, and brings the answer back (docs/formats/service-messages.md, 36 and 37).
#ifndef GREY_SERVICE_KV_RELAY_H_
#define GREY_SERVICE_KV_RELAY_H_

#include <functional>
#include <list>
#include <memory>
#include <string>

#include "cluster/documents.h"
#include "runtime/peer_rpc.h"

namespace grey::kv {

struct Presented;

struct VerbRequest {
  std::string name;
  std::string body;  // JSON
  uint64_t deadline_ns = 0;
  std::shared_ptr<const Presented> client = nullptr;  // its credentials; not relayed
};

// Everything on loop 0.
class Relay {
 public:
  using Done = std::function<void(Document)>;
  // Does what another node passed on. One hop: whoever does not lead says so.
  using Handler = std::function<void(VerbRequest, Done)>;

  Relay(Loop* loop, PeerRpc* rpc, Handler handler);

  // `done` once: with the other node's answer, or with 503 or 504 when there is none.
  void pass(uint32_t node, const VerbRequest& request, Done done);
  // Responds to every forwarded request with an unknown outcome.
  void fail_all(const char* why);
  void stop();

 private:
  struct Passed {
    PeerRpc::Call call;
    Done done;
  };

  bool on_request(const PeerMessage& message);
  void end(std::list<Passed>::iterator passed, Document document);

  Loop* loop_;
  PeerRpc* rpc_;
  const Handler handler_;
  std::list<Passed> passed_;
  bool stopped_ = false;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_RELAY_H_
