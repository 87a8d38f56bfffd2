// Reconnects members that were down while every member they knew was replaced. It follows the
// manual: it adds the address from the node's warning to cluster.bootstrap_peers, and restarts the
// node. A node that logs no such warning stays disconnected, which fails the run.
#ifndef GREY_TESTS_SIM_STRANDED_MEMBERS_H_
#define GREY_TESTS_SIM_STRANDED_MEMBERS_H_

#include "sim_cluster.h"

namespace grey::sim {

// Call it between turns, once the faults have ended.
void reconnect_stranded_members(SimCluster* cluster);

}  // namespace grey::sim

#endif  // GREY_TESTS_SIM_STRANDED_MEMBERS_H_
