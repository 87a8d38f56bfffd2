// Checks the rules for rebuilding a dead member's replicas, against the outages that a script has
// caused.
#ifndef GREY_TESTS_SIM_REBUILD_REBUILD_CHECKER_H_
#define GREY_TESTS_SIM_REBUILD_REBUILD_CHECKER_H_

#include <cstdint>
#include <map>
#include <set>
#include <string>

#include "sim_cluster.h"

namespace grey::sim {

class RebuildChecker {
 public:
  explicit RebuildChecker(SimCluster* cluster) : cluster_(cluster) {}

  // Call it often while the script runs. Reports a violation with SimCluster::fail().
  void check();

  // The script keeps these up to date. Members and machines have the same numbers.
  std::set<uint32_t> down;
  std::set<uint32_t> full;  // their disks have too little space for another replica
  bool is_enabled = false;  // rebuild_after is kSimRebuildAfterS, and not 0

 private:
  void count_downtimes();
  void check_jobs();
  void check_group(uint32_t group);
  void check_new_target(uint32_t group, const std::set<uint32_t>& before,
                        const std::set<uint32_t>& after);
  size_t zone_count(const std::set<uint32_t>& nodes) const;

  SimCluster* cluster_;
  uint64_t checked_ns_ = 0;
  std::map<uint32_t, uint64_t> downtime_ns_;  // while a majority of the control group ran
  std::set<uint64_t> known_jobs_;
  std::map<uint32_t, std::set<uint32_t>> targets_;  // the voters of each group's last target
};

inline constexpr uint64_t kSimRebuildAfterS = 10;

}  // namespace grey::sim

#endif  // GREY_TESTS_SIM_REBUILD_REBUILD_CHECKER_H_
