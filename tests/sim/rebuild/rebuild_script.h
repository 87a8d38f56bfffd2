// Keeps members of a cluster of five down until their replicas are rebuilt, or cannot be, and then
// brings them back. See README.md for the stories.
#ifndef GREY_TESTS_SIM_REBUILD_REBUILD_SCRIPT_H_
#define GREY_TESTS_SIM_REBUILD_REBUILD_SCRIPT_H_

#include <cstdint>
#include <functional>
#include <string>

#include "rebuild/rebuild_checker.h"
#include "sim_cluster.h"

namespace grey::sim {

class RebuildScript {
 public:
  // Runs the simulation until `done` or `until_ns`. Returns "" or a violation.
  using Advance = std::function<std::string(uint64_t until_ns, const std::function<bool()>& done)>;

  RebuildScript(SimCluster* cluster, Advance advance);

  // Both return "" or a violation. The first ends shortly before a rebuild is due. It runs before
  // the clients start, because idle time is cheap to simulate.
  std::string count_down();
  // Ends with all nodes running.
  std::string rebuild();

 private:
  // After a violation, these do nothing.
  void pass(uint64_t ms);
  void await(const std::string& goal, const std::function<bool()>& is_reached);
  void set_delay(uint64_t seconds);

  void take_down(uint32_t node);
  void bring_back(uint32_t node);
  void set_disks_full(bool is_full);
  void flap(uint32_t node);
  void lose_control_quorum();
  void disturb();
  void await_job(uint32_t node);
  void await_obstacle(uint32_t node);
  void await_rebuilt(uint32_t node);
  void await_return(uint32_t node);

  // The node's latest rebuild, or null.
  const kv::Job* job_of(uint32_t node) const;
  bool is_running(uint32_t node) const;
  // Whether the node votes in any group.
  bool votes(uint32_t node) const;
  uint32_t any_running_node();

  SimCluster* cluster_;
  const Advance advance_;
  testkit::SimRandom random_;
  RebuildChecker checker_;
  const bool isolates_;  // nodes are cut off instead of losing power
  uint32_t victim_ = 0;
  std::string violation_;
};

}  // namespace grey::sim

#endif  // GREY_TESTS_SIM_REBUILD_REBUILD_SCRIPT_H_
