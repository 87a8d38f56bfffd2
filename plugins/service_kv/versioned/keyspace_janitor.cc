#include "versioned/keyspace_janitor.h"

#include <algorithm>
#include <map>
#include <string>
#include <tuple>
#include <utility>

#include "layout/short_revisions.h"
#include "runtime/loops.h"
#include "shard/versioned/keyspace_keys.h"
#include "versioned/keyspace_call.h"
#include "versioned/keyspace_ports.h"

namespace grey::kv {

namespace {

constexpr uint64_t kJanitorPeriodNs = 2'000'000'000;
constexpr uint64_t kDefaultKeyspaceRetentionNs = 3'600'000'000'000;
// History is compacted in so many steps per retention.
constexpr uint64_t kCompactionSteps = 16;

// On a worker, because a disk may hang.
Async<> measure_history_disk(Scope* scope, RouterShared* shared, HistoryLimit* history) {
  const auto measure = [shared, history] {
    uint64_t free_bytes = 0;
    StorageStatistics statistics{};
    statistics.struct_size = sizeof(statistics);
    shared->storage->statistics(&statistics);
    if (shared->host->files()->free_bytes(&free_bytes).ok()) {
      history->set_disk(free_bytes, statistics.used_bytes);
    }
  };
  while (co_await scope->sleep(kJanitorPeriodNs)) {
    co_await on_worker(scope->loop(), shared->host->workers(), measure);
  }
}

}  // namespace

// On its router's loop.
class KeyspaceJanitor::LoopJanitor {
 public:
  LoopJanitor(Router* router, uint64_t retention_ms, const HistoryLimit* history,
              KeyspaceMonitor* monitor)
      : router_(router), retention_ms_(retention_ms), history_(history), monitor_(monitor) {}

  Loop* loop() const { return router_->own_loop(); }

  void visit_shards() {
    forget_lost_shards();
    if (router_->refusal() == KvCode::starting || level() < kKeyspaceLevel) return;
    for (ShardReplica* replica : router_->replicas()) {
      const uint32_t group = replica->group_number();
      if (group == kControlGroup || !replica->machine()) continue;
      for (const auto& [root, count] : replica->machine()->keyspaces().take_early_compactions()) {
        monitor_->count_early_compactions(group, keyspace_name(root), count);
      }
      monitor_->set_leads(group, replica->owns_slots() && replica->leads());
      if (!replica->owns_slots() || (!replica->leads() && !replica->caught_up())) continue;
      Visit& last = visits_[group];
      const Stamp stamp{replica->leads() ? replica->status().term : 0,
                        replica->machine()->keyspaces().generation(), level(),
                        has_short_revisions(*router_->current_topology()->control)};
      if (last.is_running || (last.stamp == stamp && !is_due(last))) continue;
      last = {stamp, loop()->now_ns(), UINT64_MAX};
      router_->calls()->spawn(visit_shard(group));
    }
  }

 private:
  // The shard's term if this node leads it, AppliedKeyspaces::generation(), the feature level, and
  // whether the cluster has short revisions.
  using Stamp = std::tuple<uint64_t, uint64_t, uint32_t, bool>;
  struct Visit {
    Stamp stamp;
    uint64_t started_ns = 0;
    uint64_t due_ms = 0;  // of the next one, unless a keyspace changes
    bool is_running = false;
    // The histories that were within their limits, by root. A limit can fall.
    std::map<std::string, uint64_t> history_bytes = {};

    bool is_by_leader() const { return std::get<0>(stamp) != 0; }
  };

  uint32_t level() const { return router_->current_topology()->control->cluster.level; }
  uint64_t history_limit(const std::string& root) const {
    return history_->of(*router_->current_topology()->control, root);
  }
  bool exceeds_limit(const std::string& root, uint64_t history_bytes) const {
    const uint64_t limit = history_limit(root);
    return limit != 0 && history_bytes > limit;
  }
  // Any command makes a keyspace adopt the short floor.
  bool is_outdated(const KeyspaceState& state) const {
    return state.has_garbage() ||
           (!state.has_short_floor && state.is_below_short_floor(wall_ms()) &&
            has_short_revisions(*router_->current_topology()->control));
  }
  bool is_due(const Visit& last) const {
    return wall_ms() >= last.due_ms ||
           std::ranges::any_of(last.history_bytes, [this](const auto& each) {
             return exceeds_limit(each.first, each.second);
           });
  }

  // The replica has moved, has been split, or the node has left the cluster.
  void forget_lost_shards() {
    for (auto& [group, visit] : visits_) {
      ShardReplica* replica = router_->replica(group);
      const bool is_held =
          router_->serving() && replica && replica->machine() && replica->owns_slots();
      if (is_held || visit.is_running || visit.stamp == Stamp()) continue;
      visit = {};
      monitor_->forget(group);
    }
  }

  uint64_t wall_ms() const { return router_->host()->clock()->wall_ms(); }

  // A stale read leaves a quiescent shard asleep. A failure gives null, and makes a visit due.
  Async<const KeyspaceReply*> ask(uint32_t group, Buffer command, uint64_t history_bytes = 0) {
    KeyspaceCall call{std::move(command), loop()->now_ns() + kDefaultTimeoutNs,
                      KvConsistency::stale};
    call.group = group;
    call.limits = {.history_bytes = history_bytes};
    const KeyspaceReply* reply = co_await ask_keyspace(router_, std::move(call));
    if (reply->code == KvCode::ok) co_return reply;
    visits_[group].due_ms = 0;
    co_return nullptr;
  }

  Async<> visit_shard(uint32_t group) {
    visits_[group].is_running = true;
    const KeyspaceReply* listing =
        co_await ask(group, keyspace_op::encode<keyspace_op::ListKeyspaces>(""));
    if (listing) co_await maintain(group, *listing);
    visits_[group].is_running = false;
  }

  Async<> maintain(uint32_t group, const KeyspaceReply& listing) {
    Visit& visit = visits_[group];
    KeyspaceMonitor::States states;
    std::vector<Async<>> jobs;
    for (const KvVersionedItem& item : listing.items) {
      WireReader reader(item.value);
      const KeyspaceState state = read_keyspace_state(&reader);
      const std::string root = keyspace_root(text_of(item.key));
      states.emplace(text_of(item.key), state);
      const bool is_too_large =
          state.has_older_changes() && exceeds_limit(root, state.status.history_bytes);
      if (!is_too_large && state.has_older_changes())
        visit.history_bytes[root] = state.status.history_bytes;
      const bool ages = visit.is_by_leader() && retention_ms_ != 0 && state.oldest_ms != 0;
      const uint64_t due_ms =
          ages ? state.oldest_ms + retention_ms_ + retention_ms_ / kCompactionSteps : UINT64_MAX;
      visit.due_ms = std::min(visit.due_ms, due_ms);
      if (is_too_large || due_ms <= wall_ms() || (visit.is_by_leader() && is_outdated(state))) {
        jobs.push_back(trim(group, root));
      }
      if (visit.is_by_leader() && item.version == 0 && state.phase == KeyspacePhase::active &&
          level() >= kKeyspaceLimitsLevel) {
        jobs.push_back(build_index(group, root));
      }
    }
    monitor_->update(group, states, loop()->now_ns());
    return when_all(std::move(jobs));
  }

  Async<> build_index(uint32_t group, std::string root) {
    Visit& visit = visits_[group];
    do {
      const KeyspaceReply* reply =
          co_await ask(group, keyspace_op::encode<keyspace_op::ExtendKeyIndex>(root));
      if (!reply || reply->results.front().more == 0) co_return;
    } while (loop()->now_ns() < visit.started_ns + kJanitorPeriodNs * 3 / 4);
    // The next visit continues, so that the history is trimmed in between.
    visit.due_ms = 0;
  }

  Async<> trim(uint32_t group, std::string root) {
    const auto retention_ms =
        static_cast<int64_t>(visits_[group].is_by_leader() ? retention_ms_ : 0);
    while (true) {
      const Buffer command = keyspace_op::encode(root, keyspace_op::Trim{retention_ms, wall_ms()});
      const KeyspaceReply* reply = co_await ask(group, command, history_limit(root));
      if (!reply || reply->results.front().more == 0) co_return;
    }
  }

  Router* const router_;
  const uint64_t retention_ms_;
  const HistoryLimit* const history_;
  KeyspaceMonitor* const monitor_;
  std::map<uint32_t, Visit> visits_;  // by group
};

KeyspaceJanitor::KeyspaceJanitor(RouterShared* shared, HistoryLimit* history)
    : JobComponent(shared->host->loop(0)),
      monitor_(shared->host->meter(), query_interface<Notices>(shared->host)) {
  const uint64_t retention_ns =
      shared->host->config()->duration_ns("keyspace_retention", kDefaultKeyspaceRetentionNs);
  for (const auto& router : shared->routers) {
    loops_.push_back(
        std::make_unique<LoopJanitor>(router.get(), retention_ns / kNsPerMs, history, &monitor_));
  }
  scope_.spawn(measure_history_disk(&scope_, shared, history));
  const LimitGauge ports(shared->host->meter(), "keyspace_ports", kMaxKeyspacePorts);
  scope_.every(kJanitorPeriodNs, [this, ports, router = shared->routers[0].get()] {
    if (const auto& topology = router->current_topology()) {
      ports.set(keyspace_ports_of(*topology->control).size());
    }
    monitor_.report_imports(scope_.now_ns());
    for (const auto& each : loops_) post(each->loop(), [&each] { each->visit_shards(); });
  });
}

KeyspaceJanitor::~KeyspaceJanitor() = default;

}  // namespace grey::kv
