#include "cluster/bootstrap_warning.h"

#include <algorithm>

namespace grey::kv {

std::string bootstrap_warning(const std::vector<std::string>& peers, const Topology& topology) {
  const Member* own = topology.control->member(topology.own_number);
  if (!own || topology.members.size() < 2) return "";
  const auto is_own = [own](const std::string& peer) { return peer == own->raft_address; };
  if (std::all_of(peers.begin(), peers.end(), is_own)) {
    return "cluster.bootstrap_peers lists no other member, so with an empty data directory this "
           "node would bootstrap a second cluster alone unless a member reaches it first; list "
           "the other members there";
  }
  const auto leads_to_no_member = [&](const std::string& peer) {
    bool recognized = false;
    for (const auto& [number, member] : topology.control->members) {
      if (member.raft_address != peer) continue;
      if (member.belongs() && number != topology.own_number) return false;
      recognized = true;
    }
    return recognized;
  };
  if (!std::all_of(peers.begin(), peers.end(), leads_to_no_member)) return "";
  return "the peers in cluster.bootstrap_peers have all left the cluster, so this node could not "
         "rejoin with an empty data directory; list current members there";
}

}  // namespace grey::kv
