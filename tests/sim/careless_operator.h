// An operator who issues any command to any node at any time, and relies on the cluster to refuse
// what is unsafe. Never confirms data loss, and erases only the disks of expelled members.
#ifndef GREY_TESTS_SIM_CARELESS_OPERATOR_H_
#define GREY_TESTS_SIM_CARELESS_OPERATOR_H_

#include <functional>
#include <set>
#include <string>

#include "sim_cluster.h"

namespace grey::sim {

class CarelessOperator {
 public:
  CarelessOperator(SimCluster* cluster, testkit::SimRandom random);

  void issue_command();
  // Powers machines off for longer than a forced removal waits, and tries to get rid of them. They
  // return with intact disks.
  void mishandle_outage();
  // Issues no more commands, except to cancel jobs that wait for a machine that does not exist.
  void finish();

 private:
  // May be one more than the number of machines.
  uint32_t any_machine();
  // Prefers a machine that is not a member, and erases it if it was one.
  uint32_t spare_machine();
  void remove(uint32_t machine, bool force);
  void replace(uint32_t machine);
  void change_setting();
  void transfer_leadership();
  void recover_without_confirmation();
  void choose_outage();
  void end_outage();
  void cancel_hopeless_jobs();
  void send(const std::string& verb, const std::string& arguments);

  SimCluster* cluster_;
  testkit::SimRandom random_;
  std::set<uint32_t> powered_off_;
  bool finished_ = false;
};

}  // namespace grey::sim

#endif  // GREY_TESTS_SIM_CARELESS_OPERATOR_H_
