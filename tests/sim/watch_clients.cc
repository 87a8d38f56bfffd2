#include "watch_clients.h"

#include <algorithm>
#include <utility>

#include "focused_faults.h"
#include "grey/glue/mark.h"
#include "prefix_listing.h"
#include "sim_variety.h"

namespace grey::sim {
namespace {

constexpr uint32_t kContenders = 3;
constexpr uint64_t kWatchSessionBase = uint64_t{1} << 32;
// Beside the other clients, runs are longer and these clients are slower.
constexpr uint64_t kMixedSlowdown = 5;

}  // namespace

WatchClients::WatchClients(SimCluster* cluster, ChangeObserver* truth)
    : cluster_(cluster),
      random_(cluster->world().random().branch()),
      truth_(truth),
      sender_(cluster, kWatchSessionBase),
      leases_(cluster, truth_),
      workload_(cluster, &sender_, &leases_) {
  sender_.on_submit = [](uint32_t) {};
  truth_->on_update = [this](const KeyUpdate& update, bool swept) {
    leases_.on_update(update, swept);
    workload_.check_lifetime(update);
    if (folders_) folders_->on_update(update);
    if (feed_) feed_->on_update(update);
    check_fence(update);
    if (retries_) retries_->on_update(update);
  };
  const uint32_t watchers = has_many_areas(cluster->options().seed) ? 24 : 6;
  for (uint32_t number = 1; number <= watchers; ++number) {
    watchers_.emplace_back(cluster, truth_, number, [this] { return workload_.choose_scope(); });
  }
  // Three for each area, so that every node polls for several areas.
  for (uint32_t i = 0; cluster->options().focus == TxnFocus::polls && i < 3 * kQuietAreas; ++i) {
    const auto scope = [i] { return WatchScope{quiet_key(i % kQuietAreas), false, true}; };
    watchers_.emplace_back(cluster, truth_, watchers + 1 + i, scope).settle_down();
  }
  for (uint32_t i = 0; i < kContenders; ++i) contenders_.emplace_back(cluster, &sender_, &leases_);
  if (combines(cluster->options(), Feature::redis)) redis_.emplace(cluster, truth_);
  if (combines(cluster->options(), Feature::tokens)) tokens_.emplace(cluster);
  if (cluster->options().clients == Clients::combined) folders_.emplace(cluster);
  if (runs_add_ons(cluster->options())) cluster->run_add_ons(&feed_.emplace());
  if (combines(cluster->options(), Feature::quotas)) quotas_.emplace(cluster);
  if (combines(cluster->options(), Feature::backups)) backups_.emplace(cluster, truth_);
  if (combines(cluster->options(), Feature::retries)) retries_.emplace(cluster, &sender_);
  if (upgrades(cluster->options())) upgrade_.emplace(cluster);
  if (combines(cluster->options(), Feature::keyspaces)) {
    // The name decides the shard, and the side of each split.
    for (const char* name : {"a", "b"})
      keyspaces_.emplace_back(cluster, truth_, name + std::to_string(random_.below(100)));
  }
  if (deletes_large_range(cluster->options())) deleter_.emplace(cluster, truth_);
  if (limits_leases(cluster->options())) lease_limit_.emplace(cluster, truth_);
}

void WatchClients::start() {
  const uint64_t slowdown = has_dense_watches(cluster_->options()) ? 1 : kMixedSlowdown;
  repeat(slowdown * random_.between(12'000, 50'000), [this] { workload_.write(); });
  repeat(slowdown * 500'000, [this] { workload_.add_lease(); });
  const TxnFocus focus = cluster_->options().focus;
  if (focus == TxnFocus::sweeps) repeat(700'000, [this] { workload_.end_lease_under_lock(); });
  if (focus == TxnFocus::revokes) repeat(150'000, [this] { workload_.add_lease_with_keys(); });
  if (redis_) repeat(random_.between(30'000, 120'000), [this] { redis_->step(); });
  if (tokens_) tokens_->start();
  if (folders_) repeat(300'000, [this] { folders_->step(); });
  if (quotas_) quotas_->start();
  if (backups_) backups_->start();
  if (upgrade_) upgrade_->start();
  if (deleter_) deleter_->start();
  if (lease_limit_) lease_limit_->start();
  if (retries_) repeat(random_.between(60'000, 200'000), [this] { retries_->step(); });
  for (KeyspaceWorkload& keyspace : keyspaces_) {
    keyspace.start();
    repeat(random_.between(40'000, 160'000), [&keyspace] { keyspace.step(); });
  }
  for (WatchClient& watcher : watchers_) watcher.start();
  for (LockContender& contender : contenders_) contender.start();
}

// In bursts, so that entries are applied together even at a low rate.
void WatchClients::repeat(uint64_t mean_pause_us, const std::function<void()>& action) {
  if (stopped_) return;
  action();
  const uint64_t pause_us = random_.below(random_.chance(50) ? 2'000 : 4 * mean_pause_us);
  cluster_->world().after(pause_us * testkit::kMicrosecondNs, nullptr,
                          [=, this] { repeat(mean_pause_us, action); });
}

void WatchClients::stop() {
  stopped_ = true;
  if (tokens_) tokens_->stop();
  if (quotas_) quotas_->stop();
  if (backups_) backups_->stop();
  if (upgrade_) upgrade_->stop();
  if (deleter_) deleter_->stop();
  if (lease_limit_) lease_limit_->stop();
  for (KeyspaceWorkload& keyspace : keyspaces_) keyspace.stop();
  for (WatchClient& watcher : watchers_) watcher.settle_down();
  for (LockContender& contender : contenders_) contender.stop();
}

void WatchClients::plan_outage(uint64_t length_ns) {
  if (has_scripted_focus(cluster_->options()) || !random_.chance(30)) return;
  cluster_->world().after(random_.between(0, length_ns * 2 / 3), nullptr, [this] {
    const uint64_t length_ms = random_.between(2'000, 4'000);
    const bool pauses = random_.chance(30);
    cluster_->trace(pauses ? "FAULT: all nodes pause" : "FAULT: all links are cut");
    GREY_MARK("sim: watch: all shards are unavailable for longer than a lease");
    for (uint32_t machine = 1; machine <= cluster_->size(); ++machine) {
      testkit::SimProcess* process = cluster_->node(machine).process();
      if (pauses && process) {
        process->pause_until(cluster_->world().now_ns() + length_ms * testkit::kMillisecondNs);
      }
      for (uint32_t other = 1; !pauses && other <= cluster_->size(); ++other) {
        if (other != machine) cluster_->network().block(machine, other);
      }
    }
    if (!pauses) cluster_->after_ms(length_ms, [this] { cluster_->network().unblock_all(); });
  });
}

// Tokens rise from holder to holder, so a lower one is a write between those of a later holder.
void WatchClients::check_fence(const KeyUpdate& update) {
  const bool fenced = update.key.starts_with(kFencedPrefix);
  if (may_lose_writes_ || !update.after || !(fenced || update.key.starts_with(kUnfencedPrefix))) {
    return;
  }
  const uint64_t token = std::stoull(update.after->value);
  uint64_t& highest = fences_[update.key];
  if (token < highest && !fenced) GREY_MARK("sim: watch: unguarded writes interleave");
  if (token < highest && fenced) {
    cluster_->fail("fenced writes interleave: " + update.key + " gets token " +
                   std::to_string(token) + " after " + std::to_string(highest));
  }
  highest = std::max(highest, token);
}

void WatchClients::expect_data_loss() {
  may_lose_writes_ = true;
  if (retries_) retries_->expect_data_loss();
  leases_.set_checking(false);
  if (folders_) folders_->expect_data_loss();
  if (feed_) feed_->set_checking(false);
  if (redis_) redis_->set_checking(false);
  for (WatchClient& watcher : watchers_) watcher.expect_data_loss();
}

void WatchClients::end_data_loss() {
  may_lose_writes_ = false;
  fences_.clear();
  if (feed_) feed_->set_checking(true);
  leases_.set_checking(true);
  if (redis_) redis_->set_checking(true);
  for (WatchClient& watcher : watchers_) watcher.end_data_loss();
}

// Keys may still expire, so a listing that differs is repeated.
std::string WatchClients::wind_up() {
  if (!sender_.idle() || (redis_ && !redis_->idle()) ||
      !std::ranges::all_of(contenders_, &LockContender::idle)) {
    return "writes do not end";
  }
  if (upgrade_ && !upgrade_->is_done()) return "the upgrade is not finalized";
  if (std::string wrong = deleter_ ? deleter_->wind_up() : ""; !wrong.empty()) return wrong;
  if (lease_limit_ && !lease_limit_->has_converged()) return "grants do not stop at max_leases";
  if (std::string wrong = feed_ ? feed_->wind_up() : ""; !wrong.empty()) return wrong;
  if (truth_->has_leases()) return "the records or keys of an abandoned lease remain";
  // Its keys cannot expire until it is resolved, which takes longer than their TTLs.
  if (truth_->has_locks()) return "the lock of an abandoned transaction remains";
  for (const WatchClient& watcher : watchers_) {
    if (std::string backlog = watcher.backlog(); !backlog.empty()) return backlog;
  }
  if (!std::exchange(lists_store_, true)) {
    list_prefix(cluster_, &random_, "", [this](const std::optional<StoreContent>& store) {
      lists_store_ = false;
      if (store) store_ = store;
    });
  }
  if (!store_) return "no listing succeeds";
  for (const WatchClient& watcher : watchers_) {
    if (std::string wrong = watcher.compare_mirror(*store_); !wrong.empty()) return wrong;
  }
  // A late resolve may still complete the history.
  if (std::string wrong = redis_ ? redis_->check() : ""; !wrong.empty()) return wrong;
  for (const KeyspaceWorkload& keyspace : keyspaces_) {
    if (std::string wrong = keyspace.wind_up(); !wrong.empty()) return wrong;
  }
  if (std::string wrong = quotas_ ? quotas_->wind_up(*store_, truth_->keyspace_bytes()) : "";
      !wrong.empty())
    return wrong;
  if (std::string wrong = backups_ ? backups_->wind_up() : ""; !wrong.empty()) return wrong;
  if (std::string wrong = retries_ ? retries_->check() : ""; !wrong.empty()) return wrong;
  for (KeyspaceWorkload& keyspace : keyspaces_) keyspace.finish();
  for (WatchClient& watcher : watchers_) watcher.finish();
  return "";
}

}  // namespace grey::sim
