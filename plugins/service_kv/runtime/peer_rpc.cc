#include "runtime/peer_rpc.h"

#include <vector>

#include "grey/glue/wire.h"

namespace grey::kv {

std::string rpc_head(MessageType type, uint64_t id) {
  std::string head;
  WireWriter writer(&head);
  writer.number(static_cast<uint8_t>(type));
  writer.number(kMessageVersion);
  writer.number(id);
  return head;
}

ByteView rpc_body(ByteView reply) {
  return view_of(text_of(reply).substr(kRpcHeadBytes));
}

bool send_to_peer(Host* host, uint32_t node, ByteView message) {
  return host->peers()->send(node, kChannelService, 0, &message, 1).ok();
}

// In the frame of ask_peer().
struct PeerRpc::Call {
  uint32_t node;
  MessageType reply_type;
  Accept accept;
  RpcOutcome outcome = RpcOutcome::timed_out;
  Signal ended{};
};

PeerRpc::PeerRpc(Host* host) : host_(host), loop_(host->loop(0)), next_id_(host->random()->next()) {
  host_->peers()->add_observer(loop_, this);
}

bool PeerRpc::send(uint32_t node, std::string message) {
  if (stopped_) return false;
  if (node != own_number_) return send_to_peer(host_, node, view_of(message));
  post(loop_, [this, message = std::move(message)] {
    if (!stopped_) on_message({own_number_, nullptr, view_of(message)});
  });
  return true;
}

Async<RpcOutcome> PeerRpc::ask_peer(Scope* scope, uint32_t node, std::string request,
                                    uint64_t deadline_ns, Accept accept) {
  const auto type = static_cast<MessageType>(request.at(0));
  assert(is_reply(reply_type_of(type)));
  const uint64_t id = next_id_++;
  request.replace(0, kRpcHeadBytes, rpc_head(type, id));
  if (scope->stopping()) co_return RpcOutcome::not_sent;
  if (!send(node, std::move(request))) co_return RpcOutcome::not_sent;
  Call call{node, reply_type_of(type), std::move(accept)};
  calls_.emplace(id, &call);
  co_await scope->wait(&call.ended, deadline_ns);
  calls_.erase(id);
  co_return scope->stopping() ? RpcOutcome::stopped : call.outcome;
}

Async<> PeerRpc::ask_members(Scope* scope, std::vector<uint32_t> nodes, std::string request,
                             uint64_t deadline_ns, Accept accept) {
  std::vector<Async<RpcOutcome>> calls;
  calls.reserve(nodes.size());
  for (const uint32_t node : nodes) {
    calls.push_back(ask_peer(scope, node, request, deadline_ns, std::ref(accept)));
  }
  for (Async<RpcOutcome>& each : calls) co_await each;
}

void PeerRpc::serve(MessageType type, std::function<bool(PeerCaller, ByteView)> handler) {
  listen(type, [handler = std::move(handler)](const PeerMessage& message) {
    WireReader reader(message.bytes);
    reader.raw(1);
    const auto version = reader.number<uint8_t>();
    const auto id = reader.number<uint64_t>();
    return reader.ok() && version == kMessageVersion && handler({message.from, id}, reader.rest());
  });
}

void PeerRpc::reply(PeerCaller caller, MessageType type, const std::string& body) {
  send(caller.node, rpc_head(type, caller.id) + body);
}

bool PeerRpc::on_message(const PeerMessage& message) {
  if (message.bytes.size < 2) return false;
  const auto type = static_cast<MessageType>(message.bytes.data[0]);
  if (is_reply(type)) return on_reply(message);
  const auto handler = handlers_.find(type);
  return handler != handlers_.end() && handler->second(message);
}

bool PeerRpc::on_reply(const PeerMessage& message) {
  WireReader reader(message.bytes);
  const auto type = static_cast<MessageType>(reader.number<uint8_t>());
  const auto version = reader.number<uint8_t>();
  const auto id = reader.number<uint64_t>();
  if (!reader.ok() || version != kMessageVersion) return false;
  const auto found = calls_.find(id);
  if (found == calls_.end() || found->second->node != message.from) return true;  // too late
  if (found->second->reply_type != type) return false;
  const bool is_valid = found->second->accept(message.from, message.bytes);
  end_call(id, is_valid ? RpcOutcome::replied : RpcOutcome::link_lost);
  return is_valid;
}

// The job of another call may have ended this one.
void PeerRpc::end_call(uint64_t id, RpcOutcome outcome) {
  const auto found = calls_.find(id);
  if (found == calls_.end()) return;
  found->second->outcome = outcome;
  found->second->ended.notify();
}

void PeerRpc::on_peer_down(uint32_t number, PeerDown /*reason*/) noexcept {
  std::vector<uint64_t> lost;
  for (const auto& [id, call] : calls_) {
    if (call->node == number) lost.push_back(id);
  }
  for (const uint64_t id : lost) end_call(id, RpcOutcome::link_lost);
}

void PeerRpc::stop() {
  host_->peers()->remove_observer(loop_, this);
  stopped_ = true;
  calls_.clear();
}

}  // namespace grey::kv
