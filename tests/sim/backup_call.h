// Takes a backup through a node and decodes it, as a restore would.
#ifndef GREY_TESTS_SIM_BACKUP_CALL_H_
#define GREY_TESTS_SIM_BACKUP_CALL_H_

#include <functional>
#include <map>
#include <string>

#include "sim_cluster.h"

namespace grey::sim {

using BackupContent = std::map<std::string, std::string>;

// Calls `done` only if the node reports a complete backup. An unreadable one fails the run.
void take_backup(SimCluster* cluster, SimDaemon* daemon,
                 const std::function<void(const BackupContent&)>& done);

}  // namespace grey::sim

#endif  // GREY_TESTS_SIM_BACKUP_CALL_H_
