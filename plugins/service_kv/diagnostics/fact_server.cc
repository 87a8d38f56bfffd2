#include "diagnostics/fact_server.h"

#include <utility>

namespace grey::kv {

void FactServer::listen(PeerRpc* rpc) {
  rpc_ = rpc;
  rpc->serve(MessageType::facts_request, [this](PeerCaller caller, ByteView body) {
    if (body.size != 1 || body.data[0] >= queues_.size()) return false;
    if (!scope_.stopping()) scope_.spawn(serve(caller, static_cast<FactsKind>(body.data[0])));
    return true;
  });
}

Async<> FactServer::serve(PeerCaller caller, FactsKind kind) {
  Queue& queue = queues_.at(static_cast<size_t>(kind));
  const bool collecting = !queue.waiting.empty();
  queue.waiting[caller.node] = {caller.id, clock_->monotonic_ns()};
  if (collecting) co_return;
  NodeFacts facts = co_await queue.source();
  if (scope_.stopping()) co_return;
  facts.started_ms = started_ms_;
  for (const auto& [node, request] : std::exchange(queue.waiting, {})) {
    // In this order, a pause between the two readings widens the error bound of the clock offset.
    facts.held_ns = clock_->monotonic_ns() - request.arrived_ns;
    facts.wall_ms = clock_->wall_ms();
    rpc_->reply({node, request.call_id}, MessageType::facts_reply, encode_facts(kind, facts));
  }
}

}  // namespace grey::kv
