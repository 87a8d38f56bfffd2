#include "cluster/usage_estimator.h"

#include <algorithm>
#include <utility>

#include "layout/placement.h"
#include "shard/value_record.h"

namespace grey::kv {
namespace {

constexpr uint64_t kUsageWaitNs = 200'000'000;
constexpr uint64_t kUsagePeriodNs = 60'000'000'000;
constexpr uint64_t kUsageCostFactor = 100;
// Allows a second of work in a row, so a small store gives current estimates for every request.
constexpr uint64_t kUsageCreditNs = kUsageCostFactor * 1'000'000'000;
// A stall during a pass must not freeze the estimates for hours.
constexpr uint64_t kUsageMaxCostNs = 6'000'000'000;
constexpr uint32_t kUsageGroupsPerTask = 8;

}  // namespace

UsageEstimator::UsageEstimator(Host* host, Storage* storage)
    : host_(host),
      loop_(host->loop(0)),
      storage_(storage),
      sizes_(query_interface<StorageSizes>(storage)),
      key_counts_(query_interface<StorageKeyCounts>(storage)),
      respond_timer_(Ref<Timer>::adopt(loop_->make_timer(&respond_task_))),
      tick_timer_(Ref<Timer>::adopt(loop_->make_timer(&tick_task_))) {}

void UsageEstimator::set_topology(const std::shared_ptr<const Topology>& topology) {
  const std::vector<uint32_t>& live = topology->map.live();
  const std::set<uint32_t> before = std::exchange(groups_, {live.begin(), live.end()});
  if (!tick_timer_ || before == groups_) return;
  if (before.empty()) return tick_timer_->arm(loop_->now_ns() + kUsagePeriodNs);
  // The totals are unknown until the new shards have estimates.
  begin_pass(true);
}

// A pass over a large store takes longer than a request waits, so it needs recent estimates.
void UsageEstimator::tick() {
  tick_timer_->arm(loop_->now_ns() + kUsagePeriodNs);
  begin_pass(true);
}

void UsageEstimator::estimate(Done done) {
  begin_pass(false);
  if (!measuring_ || !tick_timer_) return done(current_usage());
  if (waiting_.empty()) respond_timer_->arm(loop_->now_ns() + kUsageWaitNs);
  waiting_.push_back(std::move(done));
}

void UsageEstimator::begin_pass(bool skips_unchanged) {
  if (measuring_ || !tick_timer_ || (!sizes_ && !key_counts_)) return;
  if (repaid_ns_ > loop_->now_ns() + kUsageCreditNs) return;
  measuring_ = true;
  skips_unchanged_ = skips_unchanged;
  began_ns_ = loop_->now_ns();
  measure_from(group_of_shard(0));
}

void UsageEstimator::measure_from(uint32_t first_group) {
  std::map<uint32_t, CachedUsage> batch;
  for (auto group = groups_.lower_bound(first_group);
       group != groups_.end() && batch.size() < kUsageGroupsPerTask; ++group) {
    batch[*group] = cache_[*group];
  }
  if (batch.empty() || !tick_timer_) return end_pass();
  const uint32_t end = batch.rbegin()->first + 1;
  auto work = [this, end, batch = std::move(batch)]() mutable {
    for (auto& [group, cached] : batch) {
      const uint64_t durable_index = storage_->durable_index(group);
      Usage usage = cached.get(durable_index);
      measure(group, &usage);
      cached.set(usage, durable_index);
    }
    post(loop_, [this, end, batch = std::move(batch)] {
      for (const auto& [group, cached] : batch) cache_[group] = cached;
      measure_from(end);
    });
  };
  if (!submit(host_->workers(), std::move(work))) end_pass();
}

void UsageEstimator::measure(uint32_t group, Usage* usage) const {
  if (sizes_) {
    const uint64_t bytes = sizes_->partition_bytes(group);
    if (std::exchange(usage->bytes, bytes) == bytes && skips_unchanged_ && usage->keys) return;
  }
  if (!key_counts_) return;
  const uint8_t bounds[] = {kDataPrefix, kDataPrefix + 1};
  uint64_t keys = 0;
  const Status status = key_counts_->estimate_keys(group, {&bounds[0], 1}, {&bounds[1], 1}, &keys);
  usage->keys = status.ok() ? std::optional(keys) : std::nullopt;
  if (status.code == StatusCode::not_found) usage->bytes.reset();
}

NodeUsage UsageEstimator::current_usage() const {
  NodeUsage usage;
  for (const auto& [group, cached] : cache_) {
    usage[group] = cached.get(storage_->durable_index(group));
  }
  return usage;
}

void UsageEstimator::end_pass() {
  measuring_ = false;
  std::erase_if(cache_, [this](const auto& each) { return !groups_.contains(each.first); });
  const uint64_t now_ns = loop_->now_ns();
  const uint64_t cost_ns = std::min(now_ns - began_ns_, kUsageMaxCostNs);
  repaid_ns_ = std::max(repaid_ns_, now_ns) + cost_ns * kUsageCostFactor;
  respond();
  if (stopped_) std::exchange(stopped_, nullptr)();
}

void UsageEstimator::respond() {
  if (respond_timer_) respond_timer_->cancel();
  if (waiting_.empty()) return;
  const NodeUsage usage = current_usage();
  for (const Done& done : std::exchange(waiting_, {})) done(usage);
}

void UsageEstimator::stop(Stopped stopped) {
  tick_timer_ = {};
  respond_timer_ = {};
  respond();
  if (!measuring_) return stopped();
  stopped_ = std::move(stopped);
}

}  // namespace grey::kv
