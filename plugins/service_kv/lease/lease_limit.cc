#include "lease/lease_limit.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "layout/keyspace_levels.h"
#include "request/router.h"
#include "shard/versioned/keyspace_ops.h"
#include "shard/versioned/keyspace_reply.h"

namespace grey::kv {
namespace {

constexpr uint64_t kCensusTimeoutNs = 1'000'000'000;
constexpr uint64_t kMinCensusPeriodNs = 1'000'000'000;
constexpr uint64_t kCensusPeriodPerShardNs = 10'000'000;

}  // namespace

uint64_t LeaseLimit::of(uint32_t group) {
  if (!uses_census_) return share_of(group);
  if (is_census_due()) router_->calls()->spawn(take_census());
  const auto own = counts_.find(group);
  const uint64_t elsewhere = total_ - (own == counts_.end() ? 0 : own->second);
  return max_leases_ - std::min(max_leases_, elsewhere);
}

void LeaseLimit::count_grant(uint32_t group) {
  if (!uses_census_) return;
  ++counts_[group];
  ++total_;
}

Async<bool> LeaseLimit::reconsider(uint32_t group, uint64_t refused_at) {
  if (is_census_due()) router_->calls()->spawn(take_census());
  if (is_counting_) {
    co_await router_->calls()->wait(&counted_);
  } else {
    uses_census_ = !counts_.empty();
    co_await router_->calls()->yield();
  }
  co_return of(group) > refused_at;
}

// Each split halves the share. It limits only new grants, so inherited leases stay.
uint64_t LeaseLimit::share_of(uint32_t group) const {
  uint64_t parts = router_->current_topology()->control->cluster.shards;
  while ((group = router_->map().parent_of(group)) != 0) parts *= 2;
  return (max_leases_ + parts - 1) / parts;
}

bool LeaseLimit::is_census_due() const {
  return !is_counting_ && router_->own_loop()->now_ns() >= next_census_ns_ &&
         router_->current_topology()->control->cluster.level >= kKeyspaceLimitsLevel;
}

// A stale read leaves a quiescent shard asleep. One that does not respond keeps its last count.
Async<> LeaseLimit::count_leases(uint32_t group) {
  InternalCall call{OperationKind::keyspace_read, group,
                    keyspace_op::encode<keyspace_op::ListKeyspaces>(""),
                    router_->own_loop()->now_ns() + kCensusTimeoutNs};
  call.consistency = KvConsistency::stale;
  const ShardReply read = co_await router_->calls()->ask_shard(std::move(call));
  KeyspaceReply reply;
  if (read->code != KvCode::ok || !reply.decode(read->value) || reply.code != KvCode::ok) co_return;
  total_ -= std::exchange(counts_[group], reply.results.front().count);
  total_ += counts_[group];
}

Async<> LeaseLimit::take_census() {
  is_counting_ = true;
  std::vector<Async<>> reads;
  for (const uint32_t group : router_->map().live()) reads.push_back(count_leases(group));
  co_await when_all(std::move(reads));
  is_counting_ = false;

  std::map<uint32_t, uint64_t> live;
  uses_census_ = counted_.has_waiters();
  total_ = 0;
  for (const uint32_t group : router_->map().live()) {
    total_ += live[group] = counts_[group];
    uses_census_ = uses_census_ || live[group] >= share_of(group);
  }
  counts_ = std::move(live);
  next_census_ns_ = router_->own_loop()->now_ns() +
                    std::max(kMinCensusPeriodNs, counts_.size() * kCensusPeriodPerShardNs);
  counted_.notify();
}

}  // namespace grey::kv
