#include "combined/upgrade_operator.h"

#include "grey/glue/mark.h"
#include "levels.h"

namespace grey::sim {

UpgradeOperator::UpgradeOperator(SimCluster* cluster)
    : cluster_(cluster), random_(cluster->world().random().branch()) {
  for (uint32_t machine = 1; machine <= cluster->size(); ++machine) {
    cluster->install(machine, greyd::kLevels.highest - 1U);
  }
}

void UpgradeOperator::start() {
  cluster_->after_ms(random_.between(500, 3'000), [this] { step(); });
}

bool UpgradeOperator::is_done() const {
  return cluster_->members_judge().state().cluster.level == greyd::kLevels.highest;
}

// It continues after the upgrade, because a recovery can lose the finalization.
void UpgradeOperator::step() {
  if (is_done() && stopped_) return;
  cluster_->after_ms(random_.between(100, 700), [this] { step(); });
  if (is_done()) {
    GREY_MARK("sim: combined: clients continue after an upgrade");
    return;
  }
  for (uint32_t machine = 1; machine <= cluster_->size(); ++machine) {
    cluster_->install(machine, greyd::kLevels.highest);
    if (cluster_->daemon(machine) &&
        cluster_->node(machine).identity().highest_level != greyd::kLevels.highest) {
      cluster_->trace("operator: upgrades " + cluster_->node(machine).name());
      return cluster_->restart_orderly(machine);
    }
  }
  cluster_->command(cluster_->any_daemon(&random_), "finalize", "{}");
}

}  // namespace grey::sim
