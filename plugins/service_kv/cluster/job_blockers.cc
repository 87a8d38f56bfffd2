#include "cluster/job_blockers.h"

#include <algorithm>

#include "cluster/documents.h"
#include "cluster/split_view.h"
#include "control/control_group.h"
#include "control/gossip_keys.h"
#include "control/levels.h"
#include "control/membership.h"
#include "control/quorum_check.h"
#include "rebuild/rebuild_job.h"

namespace grey::kv {
namespace {

using BlockerList = std::vector<JobBlocker>;

constexpr size_t kShownBlockers = 10;

// Mirrors holds_nothing(): a group without a leader, or in the middle of a change, delays every
// removal, because it may be about to give the leaving member a replica.
bool delays_removal(const GroupTarget& target, const ObservedGroup& seen, uint32_t group,
                    uint32_t leaving) {
  if (!seen.known || seen.joint) return true;
  const ReplicaPlacement* wanted = target.on(leaving);
  const ObservedReplica* held = seen.on(leaving);
  if (group != kControlGroup) return wanted || held;
  return (wanted && wanted->role != ReplicaRole::learner) ||
         (held && held->placement.role != ReplicaRole::learner);
}

// Classifies what the group's leader waits for.
BlockerKind kind_of_wait(const GroupTarget& target, const ObservedGroup& seen) {
  if (seen.joint) return BlockerKind::progress;
  size_t voters = 0;
  size_t live = 0;
  bool catching_up = false;
  for (const ReplicaPlacement& wanted : target.replicas) {
    if (wanted.role != ReplicaRole::voter) continue;
    ++voters;
    const ObservedReplica* replica = seen.on(wanted.node_number);
    if (!replica || !replica->live) continue;
    ++live;
    catching_up = catching_up || !replica->up_to_date;
  }
  if (seen.leader_is_corrupt || live <= voters / 2) return BlockerKind::obstacle;
  return live == voters && catching_up ? BlockerKind::progress : BlockerKind::unclear;
}

// The text is empty if the group only waits for its turn.
JobBlocker group_obstacle(const ScheduleView& latest, uint32_t group) {
  for (const Blocker& blocker : latest.plan.blockers) {
    if (blocker.group == group) return {blocker.reason, blocker.kind};
  }
  const ObservedGroup& seen = latest.seen.groups[group];
  if (!seen.known) return {"has no leader"};
  if (!seen.waits_for.empty()) {
    return {seen.waits_for, kind_of_wait(latest.state->groups[group], seen)};
  }
  return {seen.joint ? "a configuration change is not committed yet" : "", BlockerKind::progress};
}

void add_drain_blockers(const Member& leaving, const ControlState& state,
                        const ScheduleView& latest, BlockerList* out) {
  const std::string outage = check_quorums(state, latest.seen).refusal();
  if (!outage.empty()) return out->push_back({outage, BlockerKind::obstacle});
  for (const std::string& name : awaited_voters(state, latest.seen, leaving.number)) {
    out->push_back({name + " does not respond, and the two remaining voters could not tolerate a "
                           "failure: start it, or remove it with --force",
                    BlockerKind::obstacle});
  }
  for (const Blocker& blocker : latest.plan.blockers) {
    if (!blocker.group) out->push_back({blocker.reason, blocker.kind});
  }
  bool queued = false;
  const size_t groups = std::min(state.groups.size(), latest.seen.groups.size());
  const ShardMap map = state.shard_map();
  for (uint32_t group = 0; group < groups; ++group) {
    if (map.is_gone(group)) continue;
    if (!delays_removal(state.groups[group], latest.seen.groups[group], group, leaving.number)) {
      continue;
    }
    const auto [text, kind] =
        map.is_live(group) || !latest.seen.groups[group].known ? group_obstacle(latest, group)
        : map.has_ended(group)
            ? JobBlocker{"was split, and is deleted once all replicas of the new shards respond"}
            : JobBlocker{"belongs to a split that must end first", BlockerKind::progress};
    if (!text.empty()) out->push_back({group_name(group) + ": " + text, kind});
    queued = true;
  }
  if (!queued || !out->empty()) return;
  out->push_back({"the remaining replicas of " + leaving.node_id + " are queued for moving",
                  BlockerKind::progress});
  for (const Blocker& blocker : latest.plan.blockers) {  // the moves ahead of them
    if (!blocker.group) continue;
    out->push_back({group_name(*blocker.group) + ": " + blocker.reason, blocker.kind});
  }
}

// Obstacles come first, because only a few blockers are shown.
void add_rebuild_blockers(const Job& job, const ScheduleView& latest, BlockerList* out) {
  std::vector<uint32_t> groups = groups_to_rebuild(*latest.state, latest.seen, job.member);
  std::stable_partition(groups.begin(), groups.end(),
                        [](uint32_t group) { return group != kControlGroup; });
  for (const uint32_t group : groups) {
    if (group >= latest.seen.groups.size()) continue;
    const auto [text, kind] = group_obstacle(latest, group);
    if (!text.empty()) out->push_back({group_name(group) + ": " + text, kind});
  }
  std::ranges::stable_sort(*out, std::greater(), &JobBlocker::kind);
  if (groups.empty() || !out->empty()) return;
  out->push_back({"the remaining replicas of " + job.subject + " are queued for rebuilding",
                  BlockerKind::progress});
}

void add_member_blockers(const Job& job, const ControlState& state, const ScheduleView& latest,
                         BlockerList* out) {
  const Member* member = state.member(job.member);
  const Member* leaving = state.member(drained_by(job));
  if (!member) {
    if (job.note.empty()) out->push_back({"waiting for a response from " + job.subject});
  } else if (job.kind == JobKind::give_up) {
    const QuorumCheck quorums = check_quorums(state, latest.seen);
    out->push_back(
        {quorums.safe() ? "the node must be unreachable from all members for 30 s" : quorums.reason,
         BlockerKind::obstacle});
  } else if (member->state == MemberPhase::joining) {
    out->push_back({joining_blocker(*member, state, latest.seen)});
  } else if (leaving) {
    add_drain_blockers(*leaving, state, latest, out);
  } else if (member->state == MemberPhase::draining) {
    out->push_back({member->node_id + " is being removed by another job"});
  }
}

void add_observed_blockers(const Job& job, const ControlState& state, const ScheduleView& latest,
                           BlockerList* out) {
  if (latest.write_failed) {
    out->push_back({"the control group cannot commit changes: check greyctl cluster status",
                    BlockerKind::obstacle});
  }
  if (job.kind == JobKind::finalize) {
    for (const std::string& name : without_next_level(state, latest.seen)) {
      out->push_back({name + " has not prepared for the new level yet"});
    }
  } else if (job.kind == JobKind::rotate_key) {
    // Reports from before the latest step say nothing about it.
    if (latest.state->gossip.generation != state.gossip.generation) return;
    for (const std::string& name : without_gossip_keys(state, latest.seen)) {
      out->push_back({name + " does not have the new key yet"});
    }
  } else if (job.kind == JobKind::split) {
    const BlockerList blockers = split_blockers(job, {state, latest.seen}, latest.plan);
    out->insert(out->end(), blockers.begin(), blockers.end());
  } else if (job.kind == JobKind::rebuild) {
    add_rebuild_blockers(job, latest, out);
  } else {
    add_member_blockers(job, state, latest, out);
  }
}

}  // namespace

std::vector<JobBlocker> job_blockers(const Job& job, const ControlState& state,
                                     const ScheduleView* latest) {
  BlockerList blockers;
  // A rebuild's note only summarizes its observed blockers.
  const bool repeats_note = job.kind == JobKind::rebuild && latest;
  if (!job.note.empty() && !repeats_note) blockers.push_back({job.note});
  if (latest) add_observed_blockers(job, state, *latest, &blockers);
  if (blockers.empty()) {
    blockers.push_back({"waiting for the next reports from the members", BlockerKind::progress});
  }
  blockers.resize(std::min(blockers.size(), kShownBlockers));
  return blockers;
}

std::string joining_blocker(const Member& member, const ControlState& state,
                            const Observations& seen) {
  if (seen.nodes.contains(member.number)) {
    return member.node_id + " is waiting for the control state from the control group's leader";
  }
  std::string text = member.node_id + " has not accepted its invitation: check that it runs at " +
                     member.raft_address +
                     " and that its cluster.bootstrap_peers lists a running member";
  for (const auto& [number, other] : state.members) {
    if (other.state != MemberPhase::active || !seen.heard.contains(number)) continue;
    return text + ", such as " + other.raft_address;
  }
  return text;
}

}  // namespace grey::kv
