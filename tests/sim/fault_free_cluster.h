// The key-value service with default options and without faults, for counting what requests cost.
#ifndef GREY_TESTS_SIM_FAULT_FREE_CLUSTER_H_
#define GREY_TESTS_SIM_FAULT_FREE_CLUSTER_H_

#include <deque>
#include <string>
#include <vector>

#include "grey/testkit/sim_network.h"
#include "sim_daemon.h"

namespace grey::sim {

// Must not be destroyed, like a started SimDaemon.
class FaultFreeCluster {
 public:
  FaultFreeCluster(const PluginSet& plugins, uint32_t nodes, uint32_t shards, uint32_t loops);

  // Runs until the cluster has formed and is idle. Returns why it has not, or "".
  std::string settle();
  void advance(uint64_t duration_ns) { world_.run_until(world_.now_ns() + duration_ns); }

  testkit::SimWorld& world() { return world_; }
  std::deque<SimDaemon>& daemons() { return daemons_; }
  SimDaemon& any_daemon() { return daemons_[world_.random().below(daemons_.size())]; }
  uint64_t applied_entries() const { return applied_entries_; }  // summed over the replicas
  std::string verdict() { return judge_.verdict(); }

 private:
  std::string startup_problem();

  SimOptions options_;
  testkit::SimWorld world_{1};
  testkit::SimNetwork network_{&world_};
  RaftJudge judge_;
  std::vector<EntryObserver> observers_;
  std::deque<testkit::SimNode> nodes_;
  std::deque<EngineDisk> disks_;
  std::deque<SimDaemon> daemons_;
  uint64_t applied_entries_ = 0;
};

}  // namespace grey::sim

#endif  // GREY_TESTS_SIM_FAULT_FREE_CLUSTER_H_
