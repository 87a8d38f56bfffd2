#include "recovery/surveyor.h"

#include <utility>

#include "recovery/known_splits.h"
#include "recovery/local_survey.h"
#include "runtime/loops.h"
#include "runtime/own_identity.h"

namespace grey::kv {
namespace {

constexpr uint64_t kSurveyRoundNs = 2'000'000'000;

}  // namespace

Surveyor::Surveyor(Scope* scope, RouterShared* shared, Control* control)
    : scope_(scope), shared_(shared), control_(control) {
  shared_->rpc->listen(MessageType::survey_request,
                       [this](const PeerMessage& message) { return on_request(message); });
}

uint32_t Surveyor::level() const {
  return own_identity(shared_->host).level;
}

Async<Survey> Surveyor::survey(RecoveryOrders orders) {
  const uint32_t own = topology_->own_number;
  const uint64_t deadline_ns = scope_->now_ns() + kSurveyRoundNs;
  Survey result{shared_->host->clock()->wall_ms(), {}};
  const auto accept = [&result](uint32_t node, ByteView bytes) {
    SurveyReply reply;
    if (!decode_survey_reply(bytes, node, &reply)) return false;
    result.nodes[node] = std::move(reply.node);
    return true;
  };
  std::vector<Async<RpcOutcome>> calls;
  for (const Member* member : topology_->members) {
    if (member->number == own) continue;
    const std::string request = encode_survey_request({0, std::move(orders[member->number])});
    calls.push_back(shared_->rpc->ask_peer(scope_, member->number, request, deadline_ns, accept));
  }
  Async<NodeSurvey> local = survey_here(std::move(orders[own]));
  std::optional<NodeSurvey> here = co_await scope_->with_deadline(std::move(local), deadline_ns);
  if (here) result.nodes[own] = std::move(*here);
  co_await when_all(std::move(calls));
  co_return result;
}

Async<NodeSurvey> Surveyor::survey_here(NodeOrders orders) {
  if (orders.control_replica != 0) control_->replace_control_replica(orders.control_replica);
  NodeSurvey node{};
  node.level = level();
  node.epoch = topology_->control->cluster.epoch;
  const auto ask = [&](uint32_t loop) {
    return survey_loop(shared_->routers[loop].get(), shared_, orders.forces);
  };
  const auto parts = co_await ask_every_loop(scope_->loop(), shared_->host, ask);
  for (const auto& part : parts) {
    node.replicas.insert(node.replicas.end(), part.begin(), part.end());
  }
  // Last, so that they explain every replica that a split has added or deleted.
  node.splits = surveyed_splits(*topology_->control);
  node.linked = linked_members(node);
  co_return node;
}

// A peer may have introduced a member that the control state does not have yet.
std::vector<uint32_t> Surveyor::linked_members(const NodeSurvey& node) const {
  std::set<uint32_t> numbers = configured_members(node);
  std::erase_if(numbers, [this](uint32_t each) { return topology_->control->member(each); });
  for (const Member* member : topology_->members) numbers.insert(member->number);
  std::erase_if(numbers, [this](uint32_t each) { return !shared_->routers[0]->linked_to(each); });
  return {numbers.begin(), numbers.end()};
}

bool Surveyor::on_request(const PeerMessage& message) {
  SurveyRequest request;
  if (!decode_survey_request(message.bytes, &request)) return false;
  if (scope_->stopping() || !topology_ || shared_->draining) return true;
  scope_->spawn(survey_here(std::move(request.orders)),
                [this, from = message.from, id = request.round](NodeSurvey node) {
                  shared_->rpc->send(from, encode_survey_reply({id, std::move(node)}));
                });
  return true;
}

}  // namespace grey::kv
