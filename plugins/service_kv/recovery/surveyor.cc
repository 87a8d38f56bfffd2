#include "recovery/surveyor.h"

#include <utility>

#include "recovery/known_splits.h"
#include "recovery/local_survey.h"

namespace grey::kv {
namespace {

constexpr uint64_t kSurveyRoundNs = 2'000'000'000;

}  // namespace

Surveyor::Surveyor(RouterShared* shared, Control* control)
    : shared_(shared),
      control_(control),
      loop_(shared->host->loop(0)),
      timer_(Ref<Timer>::adopt(loop_->make_timer(this))) {
  shared_->rpc->listen(MessageType::survey_request,
                       [this](const PeerMessage& message) { return on_request(message); });
}

uint32_t Surveyor::level() const {
  Identity identity{};
  identity.struct_size = sizeof(identity);
  shared_->host->identity(&identity);
  return identity.level;
}

void Surveyor::survey(RecoveryOrders orders, Done done) {
  const uint32_t own = topology_->own_number;
  done_ = std::move(done);
  survey_ = {shared_->host->clock()->wall_ms(), {}};
  const uint64_t deadline_ns = loop_->now_ns() + kSurveyRoundNs;
  awaited_[own] = nullptr;
  for (const Member* member : topology_->members) {
    if (member->number != own) ask(member->number, std::move(orders[member->number]), deadline_ns);
  }
  timer_->arm(deadline_ns);
  survey_here(std::move(orders[own]), [this, own, round = ++round_](NodeSurvey node) {
    if (busy() && round == round_) receive(own, std::move(node));
  });
}

void Surveyor::ask(uint32_t node, NodeOrders orders, uint64_t deadline_ns) {
  const auto encode = [&](uint64_t id) { return encode_survey_request({id, std::move(orders)}); };
  const auto replied = [this, node](ByteView bytes) {
    SurveyReply reply;
    if (!decode_survey_reply(bytes, node, &reply)) return false;
    receive(node, std::move(reply.node));
    return true;
  };
  PeerRpc::Call call = shared_->rpc->call({node, MessageType::survey_reply, deadline_ns, encode,
                                           replied, [this, node](RpcFailure) { end_wait(node); }});
  if (call) awaited_[node] = std::move(call);
}

void Surveyor::survey_here(NodeOrders orders, std::function<void(NodeSurvey)> done) {
  struct Collection {
    NodeOrders orders;
    std::function<void(NodeSurvey)> done;
    size_t loops_left;
    NodeSurvey node;
  };
  if (orders.control_replica != 0) control_->replace_control_replica(orders.control_replica);
  auto all = std::make_shared<Collection>(
      Collection{std::move(orders), std::move(done), shared_->routers.size(), {}});
  all->node.level = level();
  all->node.epoch = topology_->control->cluster.epoch;
  for (const auto& each : shared_->routers) {
    post(each->own_loop(), [this, all, router = each.get()] {
      post(loop_, [this, all, part = survey_loop(router, shared_->consensus, all->orders.forces)] {
        all->node.replicas.insert(all->node.replicas.end(), part.begin(), part.end());
        if (--all->loops_left != 0 || !timer_) return;
        // Last, so that they explain every replica that a split has added or deleted.
        all->node.splits = surveyed_splits(*topology_->control);
        all->node.linked = linked_members(all->node);
        all->done(std::move(all->node));
      });
    });
  }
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
  if (!timer_ || !topology_ || shared_->draining) return true;
  survey_here(std::move(request.orders),
              [this, from = message.from, id = request.round](NodeSurvey node) {
                shared_->rpc->send(from, encode_survey_reply({id, std::move(node)}));
              });
  return true;
}

void Surveyor::receive(uint32_t from, NodeSurvey node) {
  survey_.nodes[from] = std::move(node);
  end_wait(from);
}

void Surveyor::end_wait(uint32_t node) {
  awaited_.erase(node);
  if (awaited_.empty()) timer_->arm(loop_->now_ns());
}

void Surveyor::run() noexcept {
  awaited_.clear();
  std::exchange(done_, nullptr)(std::exchange(survey_, {}));
}

void Surveyor::stop() {
  timer_ = {};
  done_ = nullptr;
  awaited_.clear();
}

}  // namespace grey::kv
