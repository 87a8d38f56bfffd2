#include "cluster/usage_estimator.h"

#include <algorithm>
#include <utility>

#include "layout/placement.h"
#include "runtime/loops.h"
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
    : JobComponent(host->loop(0)),
      host_(host),
      storage_(storage),
      sizes_(query_interface<StorageSizes>(storage)),
      key_counts_(query_interface<StorageKeyCounts>(storage)) {}

void UsageEstimator::set_topology(const std::shared_ptr<const Topology>& topology) {
  const std::vector<uint32_t>& live = topology->map.live();
  const std::set<uint32_t> before = std::exchange(groups_, {live.begin(), live.end()});
  if (before == groups_) return;
  // The totals are unknown until the new shards have estimates.
  if (!before.empty()) return scope_.spawn(measure_all(true));
  // A pass over a large store takes longer than a request waits, so it needs recent estimates.
  scope_.every(kUsagePeriodNs, [this] { scope_.spawn(measure_all(true)); });
}

Async<NodeUsage> UsageEstimator::estimate() {
  scope_.spawn(measure_all(false));
  if (measuring_) {
    co_await scope_.wait(&measured_, scope_.now_ns() + kUsageWaitNs);
    measured_.notify();  // later callers share the first one's deadline
  }
  NodeUsage usage;
  for (const auto& [group, cached] : cache_) {
    usage[group] = cached.get(storage_->durable_index(group));
  }
  co_return usage;
}

Async<> UsageEstimator::measure_all(bool skips_unchanged) {
  const uint64_t began_ns = scope_.now_ns();
  if (measuring_ || (!sizes_ && !key_counts_) || repaid_ns_ > began_ns + kUsageCreditNs) co_return;
  measuring_ = true;
  auto next = groups_.lower_bound(group_of_shard(0));
  while (next != groups_.end() && !scope_.stopping()) {
    std::map<uint32_t, CachedUsage> batch;
    for (; next != groups_.end() && batch.size() < kUsageGroupsPerTask; ++next) {
      batch[*next] = cache_[*next];
    }
    const auto work = [&] {
      for (auto& [group, cached] : batch) {
        const uint64_t durable_index = storage_->durable_index(group);
        Usage usage = cached.get(durable_index);
        measure(group, skips_unchanged, &usage);
        cached.set(usage, durable_index);
      }
    };
    if (!co_await on_worker(scope_.loop(), host_->workers(), work)) break;
    for (const auto& [group, cached] : batch) cache_[group] = cached;
    next = groups_.upper_bound(batch.rbegin()->first);  // the groups may have changed
  }
  measuring_ = false;
  std::erase_if(cache_, [this](const auto& each) { return !groups_.contains(each.first); });
  const uint64_t cost_ns = std::min(scope_.now_ns() - began_ns, kUsageMaxCostNs);
  repaid_ns_ = std::max(repaid_ns_, scope_.now_ns()) + cost_ns * kUsageCostFactor;
  measured_.notify();
}

void UsageEstimator::measure(uint32_t group, bool skips_unchanged, Usage* usage) const {
  if (sizes_) {
    const uint64_t bytes = sizes_->partition_bytes(group);
    if (std::exchange(usage->bytes, bytes) == bytes && skips_unchanged && usage->keys) return;
  }
  if (!key_counts_) return;
  const uint8_t bounds[] = {kDataPrefix, kDataPrefix + 1};
  uint64_t keys = 0;
  const Status status = key_counts_->estimate_keys(group, {&bounds[0], 1}, {&bounds[1], 1}, &keys);
  usage->keys = status.ok() ? std::optional(keys) : std::nullopt;
  if (status.code == StatusCode::not_found) usage->bytes.reset();
}

}  // namespace grey::kv
