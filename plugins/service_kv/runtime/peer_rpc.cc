#include "runtime/peer_rpc.h"

#include <algorithm>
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

struct PeerRpc::Pending {
  ~Pending() {
    if (const auto table = calls.lock()) table->erase(id);
  }

  std::weak_ptr<Calls> calls;
  uint64_t id = 0;
  RpcRequest request;
};

PeerRpc::PeerRpc(Host* host)
    : host_(host),
      loop_(host->loop(0)),
      next_id_(host->random()->next()),
      timer_(Ref<Timer>::adopt(loop_->make_timer(this))) {
  host_->peers()->add_observer(loop_, this);
}

bool PeerRpc::send(uint32_t node, std::string message) {
  if (!calls_) return false;
  if (node != own_number_) return send_to_peer(host_, node, view_of(message));
  post(loop_, [this, running = std::weak_ptr(calls_), message = std::move(message)] {
    if (!running.expired()) on_message({own_number_, nullptr, view_of(message)});
  });
  return true;
}

PeerRpc::Call PeerRpc::call(RpcRequest request) {
  const uint64_t id = next_id_++;
  if (!send(request.node, std::exchange(request.encode, nullptr)(id))) return nullptr;
  auto pending = std::make_shared<Pending>();
  pending->calls = calls_;
  pending->id = id;
  pending->request = std::move(request);
  calls_->emplace(id, pending);
  arm();
  return pending;
}

Async<RpcOutcome> PeerRpc::ask_peer(Scope* scope, uint32_t node, std::string request,
                                    uint64_t deadline_ns, Accept accept) {
  if (scope->stopping()) co_return RpcOutcome::not_sent;
  const auto type = static_cast<MessageType>(request.at(0));
  RpcOutcome outcome = RpcOutcome::stopped;
  Signal ended;
  const auto end = [&](RpcOutcome result) {
    outcome = result;
    ended.notify();
  };
  const auto encode = [&](uint64_t id) {
    return request.replace(0, kRpcHeadBytes, rpc_head(type, id));
  };
  const auto replied = [&](ByteView bytes) {
    if (!accept(node, bytes)) return false;
    end(RpcOutcome::replied);
    return true;
  };
  const auto failed = [&](RpcFailure why) {
    end(why == RpcFailure::timed_out ? RpcOutcome::timed_out : RpcOutcome::link_lost);
  };
  const Call pending = call({node, reply_type_of(type), deadline_ns, encode, replied, failed});
  if (!pending) co_return RpcOutcome::not_sent;
  co_await scope->wait(&ended);
  co_return outcome;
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
  const Call call = calls_ && calls_->contains(id) ? calls_->at(id).lock() : nullptr;
  if (!call || call->request.node != message.from) return true;  // too late
  if (call->request.reply_type != type) return false;
  calls_->erase(id);
  const RpcRequest request = std::move(call->request);
  if (request.replied(message.bytes)) return true;
  request.failed(RpcFailure::link_lost);
  return false;
}

// A callback may cancel other calls or start new ones.
void PeerRpc::fail_where(const std::function<bool(const RpcRequest&)>& condition,
                         RpcFailure failure) {
  std::vector<std::weak_ptr<Pending>> failing;
  for (const auto& [id, pending] : *calls_) {
    if (condition(pending.lock()->request)) failing.push_back(pending);
  }
  for (const auto& pending : failing) {
    const Call call = pending.lock();
    if (!call || !calls_) continue;
    calls_->erase(call->id);
    const RpcRequest request = std::move(call->request);
    request.failed(failure);
  }
}

void PeerRpc::on_peer_down(uint32_t number, PeerDown /*reason*/) noexcept {
  fail_where([number](const RpcRequest& request) { return request.node == number; },
             RpcFailure::link_lost);
}

void PeerRpc::run() noexcept {
  const uint64_t now_ns = loop_->now_ns();
  fail_where([now_ns](const RpcRequest& request) { return request.deadline_ns <= now_ns; },
             RpcFailure::timed_out);
  arm();
}

void PeerRpc::arm() {
  if (!calls_ || calls_->empty()) return;
  uint64_t first_ns = UINT64_MAX;
  for (const auto& [id, pending] : *calls_) {
    first_ns = std::min(first_ns, pending.lock()->request.deadline_ns);
  }
  timer_->arm(first_ns);
}

void PeerRpc::stop() {
  host_->peers()->remove_observer(loop_, this);
  timer_ = {};
  calls_ = nullptr;
}

}  // namespace grey::kv
