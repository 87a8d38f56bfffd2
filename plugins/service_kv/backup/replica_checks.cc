#include "backup/replica_checks.h"

#include <utility>

#include "backup/view_message.h"
#include "grey/glue/plugin.h"
#include "grey/peers.h"
#include "layout/message.h"

namespace grey::kv {
namespace {

constexpr uint64_t kCompareNs = 200'000'000;
constexpr uint64_t kScheduleNs = 1'000'000'000;
constexpr uint64_t kControlScrubNs = 1'000'000'000;

}  // namespace

ReplicaChecks::ReplicaChecks(RouterShared* shared, FrozenViews* views, uint64_t period_ns)
    : shared_(shared),
      host_(shared->host),
      loop_(host_->loop(0)),
      views_(views),
      period_ms_(period_ns / 1'000'000),
      timer_(Ref<Timer>::adopt(loop_->make_timer(this))) {
  shared->save_replica = [this](uint32_t group) {
    post(loop_, [this, group] {
      if (!stopping_) with_inspector(group, &ReplicaInspector::save, [](const Inspection&) {});
    });
  };
}

void ReplicaChecks::set_topology(const std::shared_ptr<const Topology>& topology) {
  if (!topology->knows_placement()) return;  // until then requests are refused
  // Later ones, of which a young cluster has several a second, leave the time of a comparison
  // alone.
  const bool first = topology_ == nullptr;
  topology_ = topology;
  if (!first) return;
  slot_ = slot();
  timer_->arm(loop_->now_ns() + kScheduleNs);
}

// By the clock on the wall, so that restarts do not put it off for ever.
uint64_t ReplicaChecks::slot() const {
  return period_ms_ == 0 ? 0 : host_->clock()->wall_ms() / period_ms_;
}

// Of those nodes that this one sees, the first does it for all.
bool ReplicaChecks::is_first() const {
  for (uint32_t node = 1; node < topology_->own_number; ++node) {
    if (shared_->routers[0]->linked_to(node)) return false;
  }
  return true;
}

bool ReplicaChecks::begin(VerifyTrigger trigger) {
  if (!topology_ || stopping_) return false;
  if (latest_ && !latest_->over()) {
    if (trigger == VerifyTrigger::schedule || latest_->trigger() == trigger) return true;
    latest_->end();
  }
  latest_ = std::make_shared<Verification>(host_, shared_->routers[0].get(), shared_->rpc,
                                           static_cast<VerificationHost*>(this), trigger);
  latest_->start();
  timer_->arm(loop_->now_ns() + kCompareNs);
  return true;
}

void ReplicaChecks::run() noexcept {
  scrub_suspects();
  demote_outvoted();
  if (std::exchange(slot_, slot()) != slot() && is_first()) begin(VerifyTrigger::schedule);
  const bool running = latest_ && !latest_->over();
  if (running) latest_->tick();
  timer_->arm(loop_->now_ns() + (running ? kCompareNs : kScheduleNs));
}

std::string ReplicaChecks::json() const {
  return latest_ ? latest_->json() : R"({"state":"never"})";
}

// `start` runs on the group's loop, `done` on this one.
void ReplicaChecks::with_inspector(uint32_t group, std::function<void(ReplicaInspector*)> start,
                                   ReplicaInspector::Done done) {
  ++under_way_;
  auto respond = [this, done = std::move(done)](const Inspection& response) {
    post(loop_, [this, done, response] {
      done(response);
      let_go();
    });
  };
  post(host_->loop(shared_->consensus->loop_of(group)),
       [this, group, start = std::move(start), respond = std::move(respond)] {
         start(std::make_shared<ReplicaInspector>(shared_, group, &stopping_, respond).get());
       });
}

void ReplicaChecks::inspect(const InspectionRequest& request, ReplicaInspector::Done done) {
  // The control group is not compared. It is small, so each node checks its own replica alongside.
  if (loop_->now_ns() >= scrub_control_at_ns_) {
    scrub_control_at_ns_ = loop_->now_ns() + kControlScrubNs;
    scrub(kControlGroup);
  }
  const auto start = [this, request](ReplicaInspector* inspector) {
    inspector->inspect(request.step, views_->find(request.group, request.fence));
  };
  with_inspector(request.group, start, std::move(done));
}

void ReplicaChecks::scrub(uint32_t group) {
  if (group >= topology_->groups() || topology_->map.is_gone(group)) return;
  if (!scrubbing_.insert(group).second) return;
  with_inspector(group, &ReplicaInspector::scrub,
                 [this, group](const Inspection&) { scrubbing_.erase(group); });
}

void ReplicaChecks::scrub_suspects() {
  const std::set<uint32_t> marked = shared_->corrupt->groups();
  for (const uint32_t group : scrubs_.take_due(marked, loop_->now_ns())) scrub(group);
  const auto integrity = query_interface<StorageIntegrity>(shared_->storage);
  for (uint32_t group = 0; integrity && group < topology_->groups(); ++group) {
    if (!marked.contains(group) && integrity->is_corrupt(group)) scrub(group);
  }
}

void ReplicaChecks::demote_outvoted() {
  if (loop_->now_ns() < demote_at_ns_) return;
  demote_at_ns_ = loop_->now_ns() + kScheduleNs;
  for (const uint32_t group : shared_->corrupt->groups(ReplicaMark::outvoted)) {
    if (group >= topology_->groups() || topology_->map.is_gone(group)) continue;
    with_inspector(group, &ReplicaInspector::yield_leadership, [](const Inspection&) {});
  }
}

void ReplicaChecks::lease(const FenceId& fence, uint64_t duration_ns) {
  views_->lease_everywhere(fence, duration_ns, *topology_);
}

void ReplicaChecks::let_go() {
  if (--under_way_ == 0 && stop_done_) std::exchange(stop_done_, [] {})();
}

void ReplicaChecks::listen(PeerRpc* rpc) {
  rpc->listen(MessageType::view_digest_request,
              [this](const PeerMessage& message) { return on_request(message); });
  rpc->listen(MessageType::refill, [this](const PeerMessage&) {
    // Earlier releases send this without having checked the majority's checksums.
    log_line(host_, LogLevel::warning,
             "ignoring a request from an earlier release to discard replicas that differ; run "
             "greyctl cluster verify after the upgrade");
    return true;
  });
}

bool ReplicaChecks::on_request(const PeerMessage& message) {
  InspectionRequest request;
  if (!decode_view_digest_request(message.bytes, &request)) return false;
  if (stopping_) return true;
  const auto respond = [this, from = message.from, id = request.id](const Inspection& response) {
    shared_->rpc->send(from, encode_view_digest_reply(id, response));
  };
  if (request.group == kControlGroup) return false;
  // This node is joining, or has not heard of a split. Without a response the sender would wait for
  // minutes.
  if (!topology_ || request.group >= topology_->groups()) {
    respond(no_view());
    return true;
  }
  inspect(request, respond);
  return true;
}

void ReplicaChecks::stop(Stopped stopped) {
  stopping_ = true;
  if (latest_) latest_->end();
  timer_ = {};
  if (under_way_ == 0) return stopped();
  stop_done_ = std::move(stopped);
}

}  // namespace grey::kv
