// Takes a backup through a node and decodes it, as a restore would.
#ifndef GREY_TESTS_SIM_BACKUP_CALL_H_
#define GREY_TESTS_SIM_BACKUP_CALL_H_

#include <functional>
#include <map>
#include <string>

#include "grey/kv_backup_chains.h"
#include "sim_cluster.h"

namespace grey::sim {

using BackupContent = std::map<std::string, std::string>;

// Calls `done` only if the node reports a complete backup. An unreadable one fails the run.
void take_backup(SimCluster* cluster, SimDaemon* daemon,
                 const std::function<void(const BackupContent&)>& done);

struct ChainResponse {
  KvCode code = KvCode::unknown_outcome;
  std::string file = {};
};

// Calls `done` on one of the daemon's loops, unless the daemon crashes.
void request_chain_file(SimDaemon* daemon, const KvChainRequest& request,
                        const std::function<void(const ChainResponse&)>& done);

}  // namespace grey::sim

#endif  // GREY_TESTS_SIM_BACKUP_CALL_H_
