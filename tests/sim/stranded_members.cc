#include "stranded_members.h"

#include <string>

#include "grey/glue/mark.h"

namespace grey::sim {
namespace {

// A node that still knows a member must catch up unaided. Restarting it could hide a bug.
bool is_stranded(SimCluster* cluster, uint32_t machine) {
  const kv::Member* member = cluster->member_at(machine);
  if (!member || !member->belongs()) return false;
  const MembersJudge& judge = cluster->members_judge();
  return judge.all_have_left(judge.known_to(member->number));
}

// The machine whose address the warning names, or 0.
uint32_t named_machine(const SimCluster& cluster, const std::string& warning) {
  for (uint32_t machine = 1; machine <= cluster.size(); ++machine) {
    if (warning.contains(address_of(machine))) return machine;
  }
  return 0;
}

}  // namespace

void reconnect_stranded_members(SimCluster* cluster) {
  for (uint32_t machine = 1; machine <= cluster->size(); ++machine) {
    const SimDaemon* daemon = cluster->daemon(machine);
    if (!daemon || daemon->outdated_list_warning().empty()) continue;
    const uint32_t caller = named_machine(*cluster, daemon->outdated_list_warning());
    if (caller == 0 || !is_stranded(cluster, machine)) continue;
    if (!cluster->add_bootstrap_peer(machine, caller)) continue;  // it is still stopping
    GREY_MARK("sim: a stranded member is reconnected");
    cluster->trace("operator: adds " + address_of(caller) + " to the bootstrap_peers of " +
                   cluster->node(machine).name());
    cluster->restart_orderly(machine);
  }
}

}  // namespace grey::sim
