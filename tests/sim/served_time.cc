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
  for (Shard& shard : shards_) shard.machines.resize(cluster->size());
  cluster->observe_entries([this](uint32_t, uint32_t group, const CommittedEntry& entry) {
    if (group != 0 && entry.payload.size == 0) now_ns(group - 1);
  });
  tick();
}

void ServedTime::tick() {
  for (uint32_t shard = 0; shard < kShards; ++shard) now_ns(shard);
  cluster_->after_ms(kSampleEveryMs, [this] { tick(); });
}

uint64_t ServedTime::now_ns(uint32_t shard) {
  uint64_t most_ns = 0;
  for (uint32_t machine = 1; machine <= cluster_->size(); ++machine) {
    most_ns = std::max(most_ns, advance(machine, shard, &shards_[shard].machines[machine - 1]));
  }
  return shards_[shard].served_ns += most_ns;
}

uint64_t ServedTime::advance(uint32_t machine, uint32_t shard, Sample* last) {
  testkit::SimNode& node = cluster_->node(machine);
  const uint64_t clock_ns = node.clock().monotonic_ns();
  const uint64_t elapsed_ns = clock_ns - std::exchange(last->clock_ns, clock_ns);
  const auto status = cluster_->status_of(machine, shard + 1);
  const bool led = std::exchange(last->leads, status && status->role == GroupRole::leader);

  const uint64_t until_ns = node.process() ? node.process()->paused_until_ns() : 0;
  const bool stays_paused = std::exchange(last->paused_until_ns, until_ns) == until_ns &&
                            until_ns > cluster_->world().now_ns();
  const bool stalls = stays_paused && last->paused_for_ns >= kCountedPauseNs;
  last->paused_for_ns = stays_paused ? last->paused_for_ns + elapsed_ns : 0;
  return (led || last->leads) && !stalls ? elapsed_ns : 0;
}

}  // namespace grey::sim
