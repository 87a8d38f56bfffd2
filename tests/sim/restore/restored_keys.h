// A cluster that is bootstrapped from a backup; see starts_restored().
//
// The restore itself blocks a thread, so the founders get the files and partitions that it leaves.
// From their first start on, everything is the product's code.
#ifndef GREY_TESTS_SIM_RESTORE_RESTORED_KEYS_H_
#define GREY_TESTS_SIM_RESTORE_RESTORED_KEYS_H_

#include <cstdint>
#include <set>
#include <string_view>

#include "sim_cluster.h"

namespace grey::sim {

inline constexpr std::string_view kRestoredKeysPrefix = "restored/";

// A bootstrap shard with the backup's keys, all at `revision`.
EnginePartition restored_partition(uint32_t group, uint64_t revision);
// Before the first start of a founder, whose process has its settings. False if a write fails.
bool restore_founder(testkit::SimProcess* process, EnginePartitions* engine);

// Checks that every node serves each restored key with the revision at which the shards' logs
// begin, and accepts that revision in a condition.
class RestoredKeys {
 public:
  explicit RestoredKeys(SimCluster* cluster);

  // Cuts the power of founders while they bootstrap.
  void disturb_bootstrap();
  void start();
  void stop() { is_stopped_ = true; }

 private:
  void step();
  void read(SimDaemon* daemon, uint32_t number);
  void overwrite(SimDaemon* daemon, uint32_t number);

  SimCluster* const cluster_;
  testkit::SimRandom random_;
  uint64_t first_revision_ = 0;
  std::set<uint32_t> overwritten_;  // perhaps
  bool is_stopped_ = false;
};

}  // namespace grey::sim

#endif  // GREY_TESTS_SIM_RESTORE_RESTORED_KEYS_H_
