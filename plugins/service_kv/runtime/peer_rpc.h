// Messages and calls between the services of two nodes (docs/formats/service-messages.md).
// Forwarded client requests do not come through here: each loop's router batches its own.
#ifndef GREY_SERVICE_KV_PEER_RPC_H_
#define GREY_SERVICE_KV_PEER_RPC_H_

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "grey/glue/plugin.h"
#include "grey/peers.h"
#include "layout/message.h"
#include "runtime/scope.h"

namespace grey::kv {

// Type, version and call id, with which every request and reply starts.
inline constexpr uint64_t kRpcHeadBytes = 1 + 1 + 8;
std::string rpc_head(MessageType type, uint64_t id = 0);
// What follows the head of a reply.
ByteView rpc_body(ByteView reply);

// Sends a message that needs no reply. False: it was not queued. Loop 0.
bool send_to_peer(Host* host, uint32_t node, ByteView message);

struct PeerMessage {
  uint32_t from;
  const PeerInfo* info;  // of the sender; null for a message from this node
  ByteView bytes;        // including type and version
};

// Where the reply to a request goes.
struct PeerCaller {
  uint32_t node;
  uint64_t id;
};

// Only after `not_sent` is it certain that the other node does not carry out the request.
enum class RpcOutcome { replied, not_sent, timed_out, link_lost, stopped };

// On loop 0.
class PeerRpc final : private PeerObserver {
 public:
  // Returns false for a malformed message.
  using Handler = std::function<bool(const PeerMessage&)>;

  explicit PeerRpc(Host* host);

  // Calls and messages to this number are delivered locally.
  void set_own_number(uint32_t number) { own_number_ = number; }
  void listen(MessageType type, Handler handler) { handlers_[type] = std::move(handler); }

  // False: it was not queued. Delivery is never guaranteed.
  bool send(uint32_t node, std::string message);

  // Decodes a reply, which includes its head. False counts it as malformed, and gives `link_lost`.
  // It must not stop the call's scope.
  using Accept = std::function<bool(uint32_t node, ByteView reply)>;
  // `node` may be this one. The call id in the request's head is filled in here.
  Async<RpcOutcome> ask_peer(Scope* scope, uint32_t node, std::string request, uint64_t deadline_ns,
                             Accept accept);
  // Asks the nodes concurrently, and returns when each has replied or failed.
  Async<> ask_members(Scope* scope, std::vector<uint32_t> nodes, std::string request,
                      uint64_t deadline_ns, Accept accept);
  // Like listen(), for requests. The body is borrowed, and excludes the head.
  void serve(MessageType type, std::function<bool(PeerCaller, ByteView body)> handler);
  void reply(PeerCaller caller, MessageType type, const std::string& body);

  // Dispatches a received message; false: malformed.
  bool on_message(const PeerMessage& message);
  // Sends and accepts nothing more. Calls end with their scopes. Before this is destroyed, the loop
  // must run the tasks that have been posted.
  void stop();

 private:
  struct Call;

  bool on_reply(const PeerMessage& message);
  void end_call(uint64_t id, RpcOutcome outcome);

  void on_peer_up(const PeerInfo* /*info*/) noexcept override {}
  void on_peer_down(uint32_t number, PeerDown reason) noexcept override;
  void on_self(uint32_t /*number*/) noexcept override {}

  Host* const host_;
  Loop* const loop_;
  uint32_t own_number_ = 0;
  uint64_t next_id_;  // starts at random, so that a reply to an earlier process matches no call
  std::map<MessageType, Handler> handlers_;
  std::map<uint64_t, Call*> calls_;  // by id
  bool stopped_ = false;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_PEER_RPC_H_
