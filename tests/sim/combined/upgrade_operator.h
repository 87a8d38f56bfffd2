// Upgrades a cluster from the previous feature level while the clients work.
#ifndef GREY_TESTS_SIM_COMBINED_UPGRADE_OPERATOR_H_
#define GREY_TESTS_SIM_COMBINED_UPGRADE_OPERATOR_H_

#include <cstdint>

#include "sim_cluster.h"

namespace grey::sim {

// Restarts the nodes one by one, and then finalizes. An old node runs the current code, and only
// reports a lower highest level.
class UpgradeOperator {
 public:
  // Before any node starts.
  explicit UpgradeOperator(SimCluster* cluster);

  void start();
  void stop() { stopped_ = true; }
  bool is_done() const;

 private:
  void step();

  SimCluster* cluster_;
  testkit::SimRandom random_;
  bool stopped_ = false;
};

}  // namespace grey::sim

#endif  // GREY_TESTS_SIM_COMBINED_UPGRADE_OPERATOR_H_
