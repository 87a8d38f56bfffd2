#include "backup/replica_checks.h"

#include <utility>

#include "backup/view_message.h"
#include "grey/glue/plugin.h"
#include "grey/peers.h"
#include "layout/message.h"
#include "runtime/loops.h"

namespace grey::kv {
namespace {

constexpr uint64_t kScheduleNs = 1'000'000'000;
constexpr uint64_t kControlScrubNs = 1'000'000'000;

// The job shares the verification, which a later one may supersede.
Async<> run_verification(std::shared_ptr<Verification> verification) {
  co_await verification->run();
}

Async<> run_inspector(RouterShared* shared, uint32_t group,
                      std::function<Async<>(ReplicaInspector*)> check) {
  ReplicaInspector inspector(shared, group);
  co_await check(&inspector);
}

}  // namespace

ReplicaChecks::ReplicaChecks(RouterShared* shared, FrozenViews* views, uint64_t period_ns)
    : JobComponent(shared->host->loop(0)),
      shared_(shared),
      host_(shared->host),
      views_(views),
      period_ms_(period_ns / 1'000'000) {
  shared->save_replica = [this](uint32_t group) {
    post(scope_.loop(),
         [this, group] { scope_.spawn(with_inspector(group, &ReplicaInspector::save)); });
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
  scope_.every(kScheduleNs, [this] {
    scrub_suspects();
    demote_outvoted();
    if (std::exchange(slot_, slot()) != slot() && is_first()) begin(VerifyTrigger::schedule);
  });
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
  if (!topology_ || scope_.stopping()) return false;
  if (latest_ && !latest_->over()) {
    if (trigger == VerifyTrigger::schedule || latest_->trigger() == trigger) return true;
    latest_->end();
  }
  latest_ = std::make_shared<Verification>(&scope_, shared_, views_, trigger);
  scope_.spawn(run_verification(latest_));
  return true;
}

std::string ReplicaChecks::json() const {
  return latest_ ? latest_->json() : R"({"state":"never"})";
}

// `check` runs on the group's loop.
Async<> ReplicaChecks::with_inspector(uint32_t group, Check check) {
  if (scope_.stopping()) co_return;
  Router* home = shared_->routers[shared_->consensus->loop_of(group)].get();
  const auto start = [&] { return run_inspector(shared_, group, check); };
  co_await in_scope(scope_.loop(), home->calls(), start);
}

Async<> ReplicaChecks::inspect(uint32_t from, InspectionRequest request) {
  // This node may be joining, or not have heard of a split. Without a response the sender would
  // wait for minutes.
  Inspection response = no_view();
  if (topology_ && request.group < topology_->groups()) {
    // The control group is not compared. It is small, so each node checks its own replica too.
    if (scope_.now_ns() >= scrub_control_at_ns_) {
      scrub_control_at_ns_ = scope_.now_ns() + kControlScrubNs;
      scope_.spawn(scrub(kControlGroup));
    }
    const auto check = [&](ReplicaInspector* inspector) {
      return inspector->inspect(request.step, views_->find(request.group, request.fence),
                                &response);
    };
    co_await with_inspector(request.group, check);
  }
  shared_->rpc->send(from, encode_view_digest_reply(request.id, response));
}

Async<> ReplicaChecks::scrub(uint32_t group) {
  if (group >= topology_->groups() || topology_->map.is_gone(group)) co_return;
  if (!scrubbing_.insert(group).second) co_return;
  const Check check = &ReplicaInspector::scrub;
  co_await with_inspector(group, check);
  scrubbing_.erase(group);
}

void ReplicaChecks::scrub_suspects() {
  const std::set<uint32_t> marked = shared_->corrupt->groups();
  for (const uint32_t group : scrubs_.take_due(marked, scope_.now_ns())) scope_.spawn(scrub(group));
  const auto integrity = query_interface<StorageIntegrity>(shared_->storage);
  for (uint32_t group = 0; integrity && group < topology_->groups(); ++group) {
    if (!marked.contains(group) && integrity->is_corrupt(group)) scope_.spawn(scrub(group));
  }
}

void ReplicaChecks::demote_outvoted() {
  for (const uint32_t group : shared_->corrupt->groups(ReplicaMark::outvoted)) {
    if (group >= topology_->groups() || topology_->map.is_gone(group)) continue;
    scope_.spawn(with_inspector(group, &ReplicaInspector::yield_leadership));
  }
}

void ReplicaChecks::listen(PeerRpc* rpc) {
  rpc->listen(MessageType::view_digest_request, [this](const PeerMessage& message) {
    InspectionRequest request;
    if (!decode_view_digest_request(message.bytes, &request)) return false;
    if (request.group == kControlGroup) return false;
    scope_.spawn(inspect(message.from, request));
    return true;
  });
  rpc->listen(MessageType::refill, [this](const PeerMessage&) {
    // Earlier releases send this without having checked the majority's checksums.
    log_line(host_, LogLevel::warning,
             "ignoring a request from an earlier release to discard replicas that differ; run "
             "greyctl cluster verify after the upgrade");
    return true;
  });
}

}  // namespace grey::kv
