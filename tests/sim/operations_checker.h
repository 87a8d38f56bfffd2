// Invariants of cluster operations that hold whatever commands the operator issues.
#ifndef GREY_TESTS_SIM_OPERATIONS_CHECKER_H_
#define GREY_TESTS_SIM_OPERATIONS_CHECKER_H_

#include <map>
#include <string>

#include "sim_cluster.h"

namespace grey::sim {

class OperationsChecker {
 public:
  explicit OperationsChecker(SimCluster* cluster);

  // Checks periodically that a job without progress names a blocker, and that no group needs the
  // vote of an expelled member.
  void start();
  // Checks, within the next second, that every member reports the committed member list. The
  // cluster must be idle.
  void check_member_lists();

 private:
  struct Stall {
    std::string progress;
    uint32_t polls = 0;
  };

  void check_quorums();
  void check_jobs(const std::string& listing);

  SimCluster* cluster_;
  testkit::SimRandom random_;
  std::map<int64_t, Stall> stalls_;                    // by job
  std::map<uint32_t, uint32_t> polls_without_quorum_;  // by group
};

}  // namespace grey::sim

#endif  // GREY_TESTS_SIM_OPERATIONS_CHECKER_H_
