// Checks what the membership plugin on each node reports.
#ifndef GREY_TESTS_SIM_MEMBERSHIP_CHECKER_H_
#define GREY_TESTS_SIM_MEMBERSHIP_CHECKER_H_

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "sim_cluster.h"

namespace grey::sim {

class MembershipChecker {
 public:
  // Runs the cluster until the time or until the condition holds. Returns a violation, or "".
  using Advance = std::function<std::string(uint64_t until_ns, const std::function<bool()>& done)>;

  explicit MembershipChecker(SimCluster* cluster) : cluster_(cluster) {}

  // Fails the run unless every list is well-formed, is sorted and has its own node. This holds
  // under any fault.
  void check_lists();
  // For a cluster without faults: all members must be alive everywhere, one that is shut off must
  // cease to be, and it must be alive again after its restart. Returns a violation, or "".
  std::string check_detection(const Advance& advance);

 private:
  using View = std::map<std::string, MemberHealth>;  // by node id

  View view_at(uint32_t machine);
  // The machines of the members that must know each other.
  std::vector<uint32_t> acquainted_machines();
  std::string find_not_alive(const std::vector<uint32_t>& machines);
  std::string find_alive(const std::vector<uint32_t>& observers, uint32_t machine);
  std::string await_agreement(const Advance& advance, const std::string& event,
                              const std::function<std::string()>& find_dissent);

  SimCluster* const cluster_;
  // A founder has listed a node that is none. A plugin with a static list never does.
  bool discovers_members_ = false;
};

}  // namespace grey::sim

#endif  // GREY_TESTS_SIM_MEMBERSHIP_CHECKER_H_
