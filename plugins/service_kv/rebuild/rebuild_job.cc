#include "rebuild/rebuild_job.h"

#include <algorithm>
#include <map>
#include <set>
#include <string>

#include "control/membership.h"
#include "control/next_target.h"
#include "layout/outages.h"
#include "layout/placement.h"
#include "split/split_plan.h"

namespace grey::kv {
namespace {

bool votes_in(const ObservedGroup& group, uint32_t node) {
  const ObservedReplica* replica = group.on(node);
  return replica && replica->placement.role != ReplicaRole::learner;
}

// Gives the member back its seat in each shard whose new replica does not vote yet.
void undo_unfinished_moves(ControlState* state, const Observations& seen, const Member& member) {
  const ShardMap map = state->shard_map();
  for (const uint32_t group : map.live()) {
    GroupTarget& target = state->groups[group];
    const ObservedGroup& now = seen.groups[group];
    if (!now.known || now.joint || target.on(member.number) || !votes_in(now, member.number)) {
      continue;
    }
    std::vector<Seat> seats;
    seats.reserve(target.replicas.size());
    for (const ReplicaPlacement& replica : target.replicas) seats.push_back({replica.node_number});
    const auto successor = std::ranges::min_element(seats, {}, [&](const Seat& seat) {
      return std::pair(votes_in(now, seat.node), state->member(seat.node)->zone != member.zone);
    });
    if (votes_in(now, successor->node)) continue;
    successor->node = member.number;
    target = next_target(target, now, seats).value_or(target);
  }
}

void end_rebuild_if_over(ControlState* state, const Observations& seen, Job* job, uint64_t now_ms) {
  const Member& member = state->members.at(job->member);
  if (member.state != MemberPhase::active) {
    end_job(job, JobState::cancelled, member.node_id + " is leaving the cluster", now_ms);
  } else if (seen.nodes.contains(member.number)) {
    undo_unfinished_moves(state, seen, member);
    end_job(job, JobState::cancelled, member.node_id + " has returned", now_ms);
  } else if (rebuild_after_ms(*state) == 0) {
    end_job(job, JobState::cancelled, "rebuild_after was set to 0", now_ms);
  } else if (groups_to_rebuild(*state, seen, member.number).empty()) {
    end_job(job, JobState::done, "", now_ms);
  }
}

uint64_t begin_rebuild(ControlState* state, const Observations& seen, const Member& member,
                       uint64_t now_ms) {
  Job& job = begin_job(state, JobKind::rebuild, member.node_id, now_ms);
  job.member = member.number;
  for (const uint32_t group : shards_to_rebuild(*state, seen, member.number)) {
    ++job.replicas;
    job.bytes += seen.groups[group].bytes;
  }
  return job.id;
}

// Whether the member's rebuild is running or done, and the member is still down.
bool is_rebuilt_outage(const ControlState& state, const Observations& seen, const Member& member,
                       const Outage& outage) {
  const auto job = state.jobs.find(outage.job);
  return job != state.jobs.end() && job->second.state <= JobState::done &&
         member.state == MemberPhase::active && !seen.nodes.contains(member.number);
}

// An outage keeps its record until the member reports again, so a job is not repeated.
Outages next_outages(ControlState* state, const Observations& seen, const OutageClock& clock,
                     uint64_t now_ms) {
  Outages stored = outages_of(*state);
  Outages outages;
  const uint64_t delay_ms = rebuild_after_ms(*state);
  for (const auto& [number, member] : state->members) {
    const uint64_t downtime_ms = clock.downtime_ms(number);
    Outage outage = stored[number];
    if (downtime_ms < outage.counted_ms && !is_rebuilt_outage(*state, seen, member, outage)) {
      outage = {};
    }
    if (outage.job == 0 && downtime_ms != 0) {
      if (downtime_ms >= delay_ms) {
        outage = {downtime_ms, now_ms, begin_rebuild(state, seen, member, now_ms)};
      } else if (downtime_ms >= outage.counted_ms + outage_checkpoint_ms(*state)) {
        outage = {downtime_ms, now_ms, 0};
      }
    }
    if (outage != Outage()) outages[number] = outage;
  }
  return outages;
}

std::string rebuild_obstacles(const ControlState& state, const Observations& seen,
                              const PlacerPlan& plan, uint32_t member) {
  const std::vector<uint32_t> pending = groups_to_rebuild(state, seen, member);
  std::map<std::string, std::set<uint32_t>> shards_by_reason;
  std::string control_reason;
  for (const Blocker& blocker : plan.blockers) {
    if (blocker.kind != BlockerKind::obstacle || !blocker.group) continue;
    if (!std::ranges::binary_search(pending, *blocker.group)) continue;
    if (*blocker.group != kControlGroup) {
      shards_by_reason[blocker.reason].insert(*blocker.group);
    } else if (blocker.node == member) {
      control_reason = group_name(kControlGroup) + ": " + blocker.reason;
    }
  }
  std::string text;
  for (const auto& [reason, groups] : shards_by_reason) {
    text += (text.empty() ? "" : "; ") + shard_list({groups.begin(), groups.end()}) + ": " + reason;
  }
  return text.empty() ? control_reason : text;
}

}  // namespace

void advance_rebuilds(ControlState* state, const Observations& seen, const OutageClock& clock,
                      uint64_t now_ms) {
  if (seen.groups.size() != state->groups.size()) return;
  for (auto& [id, job] : state->jobs) {
    if (is_running_rebuild(job)) end_rebuild_if_over(state, seen, &job, now_ms);
  }
  set_outages(next_outages(state, seen, clock, now_ms), state);
}

void forget_cancelled_rebuilds(ControlState* state) {
  Outages outages = outages_of(*state);
  for (auto& [number, outage] : outages) {
    const auto job = state->jobs.find(outage.job);
    if (job == state->jobs.end() || job->second.state == JobState::cancelled) outage.job = 0;
  }
  set_outages(outages, state);
}

std::vector<uint32_t> groups_to_rebuild(const ControlState& state, const Observations& seen,
                                        uint32_t member) {
  const ShardMap map = state.shard_map();
  std::vector<uint32_t> groups;
  for (uint32_t group = 0; group < state.groups.size(); ++group) {
    // The children of a running split start on their parent's nodes, and move once they are live.
    if (map.has_ended(group)) continue;
    const GroupTarget& target = state.groups[group];
    const ReplicaPlacement* wanted = target.on(member);
    const bool is_known = group < seen.groups.size() && seen.groups[group].known;
    const bool may_vote = is_known ? votes_in(seen.groups[group], member)
                                   : wanted || std::ranges::count(target.former, member) != 0;
    if (may_vote || (wanted && wanted->role == ReplicaRole::voter)) groups.push_back(group);
  }
  return groups;
}

std::vector<uint32_t> shards_to_rebuild(const ControlState& state, const Observations& seen,
                                        uint32_t member) {
  std::vector<uint32_t> groups = groups_to_rebuild(state, seen, member);
  std::erase(groups, kControlGroup);
  return groups;
}

void note_rebuild_obstacles(ControlState* state, const Observations& seen, const PlacerPlan& plan) {
  for (auto& [id, job] : state->jobs) {
    if (is_running_rebuild(job)) job.note = rebuild_obstacles(*state, seen, plan, job.member);
  }
}

}  // namespace grey::kv
