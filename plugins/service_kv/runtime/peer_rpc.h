// Messages and calls between the services of two nodes (docs/formats/service-messages.md).
// Forwarded client requests do not come through here: each loop's router batches its own.
#ifndef GREY_SERVICE_KV_PEER_RPC_H_
#define GREY_SERVICE_KV_PEER_RPC_H_

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "grey/glue/plugin.h"
#include "grey/glue/ref.h"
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

enum class RpcFailure { timed_out, link_lost };

struct RpcRequest {
  uint32_t node;  // may be this one
  MessageType reply_type;
  uint64_t deadline_ns;
  // Returns the request, which carries `id`.
  std::function<std::string(uint64_t id)> encode;
  // One of these is called, once and never inside call(). The reply includes its head. Returning
  // false counts it as malformed and calls `failed`, as if the link were lost.
  std::function<bool(ByteView reply)> replied;
  std::function<void(RpcFailure)> failed;
};

// On loop 0.
class PeerRpc final : private PeerObserver, private Task {
  struct Pending;

 public:
  // Returns false for a malformed message.
  using Handler = std::function<bool(const PeerMessage&)>;
  // Destroying or resetting it cancels the call: no callback follows, and the reply is ignored.
  // The other node may still carry out the request.
  using Call = std::shared_ptr<Pending>;

  explicit PeerRpc(Host* host);

  // Calls and messages to this number are delivered locally.
  void set_own_number(uint32_t number) { own_number_ = number; }
  void listen(MessageType type, Handler handler) { handlers_[type] = std::move(handler); }

  // False: it was not queued. Delivery is never guaranteed.
  bool send(uint32_t node, std::string message);

  // Decodes a reply, which includes its head. False counts it as malformed, and gives `link_lost`.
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

  // Null: the request was not sent, and no callback follows.
  [[nodiscard]] Call call(RpcRequest request);

  // Dispatches a received message; false: malformed.
  bool on_message(const PeerMessage& message);
  // Cancels all calls.
  void stop();

 private:
  bool on_reply(const PeerMessage& message);
  void fail_where(const std::function<bool(const RpcRequest&)>& condition, RpcFailure failure);
  void arm();

  void on_peer_up(const PeerInfo* /*info*/) noexcept override {}
  void on_peer_down(uint32_t number, PeerDown reason) noexcept override;
  void on_self(uint32_t /*number*/) noexcept override {}
  void run() noexcept override;

  using Calls = std::map<uint64_t, std::weak_ptr<Pending>>;  // by id

  Host* const host_;
  Loop* const loop_;
  uint32_t own_number_ = 0;
  uint64_t next_id_;  // starts at random, so that a reply to an earlier process matches no call
  std::map<MessageType, Handler> handlers_;
  std::shared_ptr<Calls> calls_ = std::make_shared<Calls>();  // null after stop()
  Ref<Timer> timer_;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_PEER_RPC_H_
