// A person who changes the cluster while it is in trouble: adds and removes members, gives up dead
// ones, takes things back, and starts machines that do not belong any more.
#ifndef GREY_TESTS_SIM_CLUSTER_OPERATOR_H_
#define GREY_TESTS_SIM_CLUSTER_OPERATOR_H_

#include <functional>
#include <optional>
#include <string>

#include "sim_cluster.h"

namespace grey::sim {

class ClusterOperator {
 public:
  ClusterOperator(SimCluster* cluster, testkit::SimRandom random);

  // Some machine may lose what it has: every shard keeps three replicas, and nobody is given up
  // whose copies could be the last good ones.
  void keep_copies() { keeps_copies_ = true; }

  // Asks for one thing or another.
  void change();
  // The faults are over: whatever was begun may end.
  void finish();

 private:
  void add();
  void remove();
  void give_up();
  void ask_to_give_up(uint32_t machine, const std::string& name, uint32_t attempts);
  void cancel();
  void set_factor();
  void bring_back();
  // Through any node that runs, and again where that one knows no better.
  void ask(const std::string& verb, const std::string& arguments, uint32_t attempts = 4);
  void restart(uint32_t machine);
  void later(uint64_t low_ms, uint64_t high_ms, std::function<void()> action);
  const kv::ControlState& state() { return cluster_->members_judge().state(); }
  // A machine for which `fits` holds, or 0.
  uint32_t any_machine(const std::function<bool(uint32_t)>& fits);

  SimCluster* cluster_;
  testkit::SimRandom random_;
  bool keeps_copies_ = false;
  uint32_t given_up_ = 0;  // the machine that is held down to be given up, or 0
  // Of a member that has gone, and where its data directory was.
  uint32_t former_machine_ = 0;
  std::optional<NodeImage> former_;
  std::optional<NodeImage> current_;  // while the machine runs with that one again
  bool finished_ = false;
};

}  // namespace grey::sim

#endif  // GREY_TESTS_SIM_CLUSTER_OPERATOR_H_
