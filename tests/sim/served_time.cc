#include "served_time.h"

#include <algorithm>
#include <utility>

namespace grey::sim {
namespace {

constexpr uint64_t kSampleEveryMs = 100;
// A leader counts at most this much of one pause.
constexpr uint64_t kCountedPauseNs = testkit::kSecondNs;

}  // namespace

// A leader applies an entry before it counts time, so even a short leadership is sampled.
ServedTime::ServedTime(SimCluster* cluster) : cluster_(cluster) {
  cluster->observe_entries([this](uint32_t, uint32_t group, const CommittedEntry& entry) {
    if (group == 0) return follow_splits();
    if (entry.payload.size == 0 && shards_.contains(group)) sample(group);
  });
  tick();
}

void ServedTime::tick() {
  for (const uint32_t group : cluster_->map().live()) sample(group);
  cluster_->after_ms(kSampleEveryMs, [this] { tick(); });
}

void ServedTime::follow_splits() {
  const kv::ShardMap& map = cluster_->map();
  for (const uint32_t group : map.live()) {
    if (shards_.contains(group)) continue;
    sample(group);  // discarded, because the child's leader has only been loading
    shards_[group].served_ns = sample(map.parent_of(group));
  }
  std::erase_if(shards_, [&map](const auto& shard) { return !map.is_live(shard.first); });
}

uint64_t ServedTime::sample(uint32_t group) {
  Shard& shard = shards_[group];
  shard.machines.resize(cluster_->size());
  uint64_t most_ns = 0;
  for (uint32_t machine = 1; machine <= cluster_->size(); ++machine) {
    most_ns = std::max(most_ns, advance(machine, group, &shard.machines[machine - 1]));
  }
  return shard.served_ns += most_ns;
}

uint64_t ServedTime::advance(uint32_t machine, uint32_t group, Sample* last) {
  testkit::SimNode& node = cluster_->node(machine);
  const uint64_t clock_ns = node.clock().monotonic_ns();
  const uint64_t elapsed_ns = clock_ns - std::exchange(last->clock_ns, clock_ns);
  const auto status = cluster_->status_of(machine, group);
  const bool led = std::exchange(last->leads, status && status->role == GroupRole::leader);

  const uint64_t until_ns = node.process() ? node.process()->paused_until_ns() : 0;
  const bool stays_paused = std::exchange(last->paused_until_ns, until_ns) == until_ns &&
                            until_ns > cluster_->world().now_ns();
  const bool stalls = stays_paused && last->paused_for_ns >= kCountedPauseNs;
  last->paused_for_ns = stays_paused ? last->paused_for_ns + elapsed_ns : 0;
  return (led || last->leads) && !stalls ? elapsed_ns : 0;
}

}  // namespace grey::sim
