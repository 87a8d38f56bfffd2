#include "recovery/surveyor.h"

#include <utility>

#include "recovery/local_survey.h"

namespace grey::kv {
namespace {

constexpr uint64_t kSurveyRoundNs = 2'000'000'000;

}  // namespace

Surveyor::Surveyor(RouterShared* shared, Control* control)
    : shared_(shared),
      control_(control),
      loop_(shared->host->loop(0)),
      timer_(Ref<Timer>::adopt(loop_->make_timer(this))),
      round_(shared->host->random()->next()) {}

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
  awaited_ = {own};
  ++round_;
  for (const Member* member : topology_->members) {
    const uint32_t node = member->number;
    if (node != own && send(node, encode_survey_request({round_, std::move(orders[node])}))) {
      awaited_.insert(node);
    }
  }
  timer_->arm(loop_->now_ns() + kSurveyRoundNs);
  survey_here(std::move(orders[own]), [this, own, round = round_](NodeSurvey node) {
    receive(own, {round, std::move(node)});
  });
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
  for (const Member* member : topology_->members) {
    if (shared_->routers[0]->linked_to(member->number)) all->node.linked.push_back(member->number);
  }
  for (const auto& each : shared_->routers) {
    post(each->own_loop(), [this, all, router = each.get()] {
      post(loop_, [this, all, part = survey_loop(router, shared_->consensus, all->orders.forces)] {
        all->node.replicas.insert(all->node.replicas.end(), part.begin(), part.end());
        if (--all->loops_left == 0 && timer_) all->done(std::move(all->node));
      });
    });
  }
}

bool Surveyor::on_message(uint32_t from, ByteView payload) {
  if (SurveyReply reply; decode_survey_reply(payload, from, &reply)) {
    receive(from, std::move(reply));
    return true;
  }
  SurveyRequest request;
  if (!decode_survey_request(payload, &request)) return false;
  if (!timer_ || !topology_ || shared_->draining) return true;
  survey_here(std::move(request.orders), [this, from, round = request.round](NodeSurvey node) {
    send(from, encode_survey_reply({round, std::move(node)}));
  });
  return true;
}

void Surveyor::receive(uint32_t from, SurveyReply reply) {
  if (!busy() || reply.round != round_ || awaited_.erase(from) == 0) return;
  survey_.nodes[from] = std::move(reply.node);
  if (awaited_.empty()) timer_->arm(loop_->now_ns());
}

void Surveyor::run() noexcept {
  std::exchange(done_, nullptr)(std::exchange(survey_, {}));
}

bool Surveyor::send(uint32_t node, const std::string& message) {
  const ByteView part = view_of(message);
  return shared_->host->peers()->send(node, kChannelService, 0, &part, 1).ok();
}

void Surveyor::stop() {
  timer_ = {};
  done_ = nullptr;
}

}  // namespace grey::kv
