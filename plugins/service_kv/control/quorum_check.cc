#include "control/quorum_check.h"

#include <algorithm>

#include "control/what_if.h"
#include "layout/placement.h"

namespace grey::kv {
namespace {

// A joint configuration needs a majority of the old voters and one of the new.
template <typename Predicate>
bool majority_is(const std::vector<ObservedReplica>& replicas, Predicate counts) {
  for (const ReplicaRole other_half : {ReplicaRole::incoming, ReplicaRole::outgoing}) {
    uint32_t voters = 0;
    uint32_t counted = 0;
    for (const ObservedReplica& replica : replicas) {
      const ReplicaRole role = replica.placement.role;
      if (role == ReplicaRole::learner || role == other_half) continue;
      ++voters;
      if (counts(replica)) ++counted;
    }
    if (counted <= voters / 2) return false;
  }
  return true;
}

// Without a leader's report the target is the best estimate, and no replica is known to be live.
std::vector<ObservedReplica> presumed_replicas(const ControlState& state, const Observations& seen,
                                               uint32_t group) {
  if (group < seen.groups.size() && seen.groups[group].known) return seen.groups[group].replicas;
  std::vector<ObservedReplica> replicas;
  for (const ReplicaPlacement& placement : state.groups[group].replicas) {
    replicas.push_back({.placement = placement});
  }
  return replicas;
}

std::string abridged_group_list(const std::vector<uint32_t>& groups) {
  std::string text;
  const size_t named = std::min(groups.size(), kNamedGroups);
  for (size_t i = 0; i < named; ++i) {
    if (i != 0) text += ", ";
    text +=
        groups[i] == kControlGroup ? "the control group" : "shard " + std::to_string(groups[i] - 1);
  }
  if (groups.size() > named) text += " and " + std::to_string(groups.size() - named) + " more";
  return text;
}

std::string quorum_remedy(const ControlState& state, const Observations& seen) {
  std::string down;
  for (const auto& [number, member] : state.members) {
    if (!member.belongs() || seen.heard.contains(number)) continue;
    if (!down.empty()) down += ",";
    down += member.node_id;
  }
  if (down.empty()) return "Check greyctl cluster status; for a lost quorum, see greyctl recover";
  return "Start the nodes that are down (" + down +
         ") with their data or, if they are permanently lost, run greyctl recover plan --lost " +
         down + " --output FILE";
}

}  // namespace

QuorumCheck check_quorums(const ControlState& state, const Observations& seen) {
  const auto running = [&](const ObservedReplica& replica) {
    const Member* member = state.member(replica.placement.node_number);
    return member && member->belongs() && seen.heard.contains(member->number);
  };
  const auto caught_up = [&](const ObservedReplica& replica) {
    return running(replica) && replica.live && replica.up_to_date;
  };
  QuorumCheck check;
  const ShardMap map = state.shard_map();
  for (uint32_t group = 0; group < state.groups.size(); ++group) {
    if (map.is_gone(group)) continue;
    const std::vector<ObservedReplica> replicas = presumed_replicas(state, seen, group);
    if (!majority_is(replicas, running)) {
      check.lost.push_back(group);
    } else if (!majority_is(replicas, caught_up)) {
      check.unconfirmed.push_back(group);
    }
  }
  if (check.safe()) return check;
  check.reason = check.lost.empty()
                     ? "no quorum is confirmed for " + abridged_group_list(check.unconfirmed)
                     : "there is no quorum for " + abridged_group_list(check.lost);
  check.reason +=
      "; removing a member now could make that permanent. " + quorum_remedy(state, seen);
  return check;
}

}  // namespace grey::kv
