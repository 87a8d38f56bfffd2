#include "split/auto_split.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "grey/glue/memory_share.h"
#include "split/split_edits.h"
#include "split/split_job.h"

namespace grey::kv {
namespace {

bool is_fit_for_splits(const SplitPlanner& planner, const PlacerPlan& placement) {
  if (!placement.rests.empty()) return false;
  for (const auto& [number, member] : planner.state().members) {
    if (member.belongs() && member.state != MemberPhase::active) return false;
  }
  for (const uint32_t group : planner.map().live()) {
    const ObservedGroup& seen = planner.observed(group);
    if (!seen.known || !seen.problem.empty()) return false;
    if (planner.state().groups[group].replicas.size() < placement.replication_factor) return false;
    for (const ObservedReplica& replica : seen.replicas) {
      const bool votes = replica.placement.role != ReplicaRole::learner;
      if (votes && !(replica.live && replica.up_to_date)) return false;
    }
  }
  return true;
}

std::set<uint32_t> shards_to_leave_alone(const SplitPlanner& planner, uint64_t now_ms) {
  std::set<uint32_t> groups;
  const auto add_failure = [&](uint32_t group, uint64_t bytes, uint64_t failed_ms) {
    const bool has_doubled = planner.observed(group).least_bytes / 2 >= bytes;
    if (!has_doubled && ms_between(now_ms, failed_ms) < kFailedSplitPauseMs) groups.insert(group);
  };
  // By job and parent. The record of a failed job may be dropped before its pause ends.
  std::map<std::pair<uint64_t, uint32_t>, uint32_t> abandoned;
  for (const auto& [children, split] : planner.state().splits) {
    const uint64_t age_ms = ms_between(now_ms, split.changed_ms);
    const bool was_last_plan = split.phase == SplitPhase::abandoned &&
                               ++abandoned[{split.job, split.parent}] >= kMaxSplitPlans;
    if (split.failed || was_last_plan) add_failure(split.parent, split.bytes, split.changed_ms);
    if (split.phase == SplitPhase::committed ||
        (split.phase == SplitPhase::finished && age_ms < kChildSettleMs)) {
      groups.insert({children, children + 1});
    }
    const auto job = planner.state().jobs.find(split.job);
    if (split.phase != SplitPhase::abandoned || job == planner.state().jobs.end()) continue;
    if (job->second.state == JobState::failed) {
      add_failure(split.parent, split.bytes, split.changed_ms);
    } else if (job->second.state == JobState::cancelled &&
               ms_between(now_ms, job->second.ended_ms) < kCancelledSplitPauseMs) {
      groups.insert(split.parent);
    }
  }
  return groups;
}

}  // namespace

void start_automatic_splits(ControlState* state, const Observations& seen,
                            const PlacerPlan& placement, uint64_t now_ms) {
  const uint64_t limit = kSplitSize.value_in(*state);
  if (limit == 0 || state->cluster.level < kSplitLevel) return;
  SplitPlanner planner(*state, seen);
  std::vector<uint32_t> large;
  for (const uint32_t group : planner.map().live()) {
    if (planner.observed(group).least_bytes > limit) large.push_back(group);
  }
  if (large.empty() || running_split_job(*state, kAllShards)) return;
  if (!is_fit_for_splits(planner, placement)) return;
  std::stable_sort(large.begin(), large.end(), [&planner](uint32_t a, uint32_t b) {
    return planner.observed(a).least_bytes > planner.observed(b).least_bytes;
  });
  const std::set<uint32_t> left_alone = shards_to_leave_alone(planner, now_ms);
  for (const uint32_t group : large) {
    if (left_alone.contains(group) || !planner.can_start(group)) continue;
    if (running_split_job(*state, group)) continue;
    const uint64_t job = begin_split_job(state, group, true, now_ms).id;
    plan_split(state, group, job, planner.observed(group).bytes, now_ms, planner.may_fork(0));
    planner.occupy_nodes(group);
  }
}

// Tiny values take several times their size on disk, so only a large difference counts.
std::string why_not_worth_splitting(const ControlState& state, const Split& split,
                                    uint64_t key_bytes) {
  const auto job = state.jobs.find(split.job);
  if (job == state.jobs.end() || !is_automatic_split(job->second)) return "";
  if (key_bytes >= kSplitSize.value_in(state) / 4) return "";
  return "its keys and values take only " + size_text(key_bytes) +
         "; the rest of its size is history, journal or deleted data, which a split does not "
         "divide. Nothing needs to be done";
}

}  // namespace grey::kv
