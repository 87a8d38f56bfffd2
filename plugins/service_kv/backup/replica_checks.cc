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

Async<> run_inspector(RouterShared* shared, uint32_t group, uint64_t run,
                      std::function<Async<>(ReplicaInspector*)> check) {
  ReplicaInspector inspector(shared, group, run);
  co_await check(&inspector);
}

}  // namespace

ReplicaChecks::ReplicaChecks(RouterShared* shared, FrozenViews* views, uint64_t period_ns)
    : JobComponent(shared->host->loop(0)),
      shared_(shared),
      host_(shared->host),
      views_(views),
      schedule_(&scope_, shared, views, period_ns) {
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
  scope_.spawn(schedule_.run());
  scope_.every(kScheduleNs, [this] {
    scrub_suspects();
    demote_outvoted();
  });
}

bool ReplicaChecks::begin() {
  if (!topology_ || scope_.stopping()) return false;
  schedule_.request();
  return true;
}

// `check` runs on the group's loop.
Async<> ReplicaChecks::with_inspector(uint32_t group, Check check, uint64_t run) {
  if (scope_.stopping()) co_return;
  Router* home = shared_->routers[shared_->consensus->loop_of(group)].get();
  const auto start = [&] { return run_inspector(shared_, group, run, check); };
  co_await in_scope(scope_.loop(), home->calls(), start);
}

Async<> ReplicaChecks::inspect(uint32_t from, InspectionRequest request) {
  // This node may be joining, or not have heard of a split. Without a response the sender would
  // wait for minutes.
  Inspection response = no_view();
  if (topology_ && request.group < topology_->groups()) {
    // The control group is not compared. It is small, so each node checks its own replica too.
    // It goes first, because it shares files with the shard.
    const uint64_t run = run_of(request.fence);
    if (run != 0 && run != control_run_ && scope_.now_ns() >= scrub_control_at_ns_) {
      scrub_control_at_ns_ = scope_.now_ns() + kControlScrubNs;
      control_run_ = run;
      co_await scrub(kControlGroup, run);
    }
    const auto check = [&](ReplicaInspector* inspector) {
      return inspector->inspect(request.step, views_->find(request.group, request.fence),
                                &response);
    };
    co_await with_inspector(request.group, check, run);
  }
  shared_->rpc->send(from, encode_view_digest_reply(request.id, response));
}

Async<> ReplicaChecks::scrub(uint32_t group, uint64_t run) {
  if (group >= topology_->groups() || topology_->map.is_gone(group)) co_return;
  if (!scrubbing_.insert(group).second) co_return;
  const Check check = &ReplicaInspector::scrub;
  co_await with_inspector(group, check, run);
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
  rpc->listen(MessageType::verify_progress,
              [this](const PeerMessage& message) { return schedule_.receive(message.bytes); });
  rpc->listen(MessageType::refill, [this](const PeerMessage&) {
    // Earlier releases send this without having checked the majority's checksums.
    log_line(host_, LogLevel::warning,
             "ignoring a request from an earlier release to discard replicas that differ; run "
             "greyctl cluster verify after the upgrade");
    return true;
  });
}

}  // namespace grey::kv
