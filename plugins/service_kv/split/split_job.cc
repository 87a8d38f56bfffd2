#include "split/split_job.h"

#include <algorithm>
#include <charconv>
#include <set>

#include "control/membership.h"
#include "split/split_edits.h"

namespace grey::kv {
namespace {

constexpr std::string_view kAllShardsSubject = "all shards";
constexpr std::string_view kShardSubject = "shard ";
constexpr std::string_view kAutomaticSuffix = " (automatic)";
constexpr uint64_t kReplanPauseMs = 500;  // doubles with each attempt
constexpr size_t kNamedFailures = 5;

bool is_running_split(const Job& job) {
  return job.kind == JobKind::split && job.state == JobState::running;
}

// A job for all shards keeps in `replicas` how many groups there were when it started.
bool has_started(const Job& job) {
  return split_subject(job) != kAllShards || job.replicas != 0;
}

bool start_if_nothing_copies(const ControlState& state, Job* job) {
  if (has_started(*job)) return true;
  for (const auto& [children, split] : state.splits) {
    if (split.phase == SplitPhase::copying) return false;
  }
  job->replicas = state.groups.size();
  return true;
}

std::vector<uint32_t> parents_of(const Job& job, const ShardMap& map) {
  if (const uint32_t subject = split_subject(job); subject != kAllShards) return {subject};
  const uint64_t groups = has_started(job) ? job.replicas : map.groups();
  std::vector<uint32_t> parents;
  for (uint32_t group = 1; group < std::min<uint64_t>(groups, map.groups()); ++group) {
    if (map.is_live(group) || map.children_of(group) >= groups) parents.push_back(group);
  }
  return parents;
}

// Another job may have split the shard, which counts as well.
void set_stage(const SplitPlanner& planner, SplitTask* task) {
  task->children = planner.map().children_of(task->parent);
  if (task->children != 0) {
    const SplitPhase phase = planner.state().splits.at(task->children).phase;
    const bool deletes =
        phase == SplitPhase::committed && !planner.awaits_only_down_nodes(task->children);
    task->stage = phase == SplitPhase::copying ? SplitStage::copying
                  : deletes                    ? SplitStage::deleting
                                               : SplitStage::done;
  } else if (task->stage == SplitStage::failed) {
    return;
  } else if (task->attempts >= kMaxSplitPlans) {
    task->stage = SplitStage::failed;
    task->note =
        std::to_string(task->attempts) + " attempts failed, the last one because " + task->note;
  } else if (std::string why = planner.why_never(task->parent); !why.empty()) {
    task->stage = SplitStage::failed;
    task->note = std::move(why);
  }
}

// "", or why the placement of a copying split no longer holds.
std::string placement_change(const SplitPlanner& planner, uint32_t children, const Split& split) {
  const ControlState& state = planner.state();
  const GroupTarget& parent = state.groups[split.parent];
  bool moves = parent.replicas.size() != state.groups[children].replicas.size();
  for (const ReplicaPlacement& replica : state.groups[children].replicas) {
    const Member* member = state.member(replica.node_number);
    if (!member || member->state != MemberPhase::active) {
      return planner.node_id(replica.node_number) + " was leaving the cluster";
    }
    moves = moves || !parent.on(replica.node_number);
  }
  return moves ? "its replicas had to move" : "";
}

// Whether some node has yet to open the children, as far as the reports show.
bool awaits_forks(const Split& split, const ObservedGroup& parent) {
  return split.forks() && (parent.is_forking || parent.split.step < SplitStep::copying);
}

std::string leaderless_note(const SplitPlanner& planner, uint32_t children) {
  for (const uint32_t child : {children, children + 1}) {
    const std::string& problem = planner.observed(child).problem;
    if (!problem.empty()) return "the new shards could not start: " + problem;
  }
  if (planner.state().splits.at(children).forks()) {
    return "no node could finish its copy, or the new shards elected no leader; see the nodes' "
           "logs";
  }
  return "the new shards elected no leader; check in the nodes' logs that the storage and "
         "consensus plugins can add shards";
}

void finish_or_cancel(ControlState* state, const Observations& seen, LeaderlessSince* leaderless,
                      uint64_t now_ms) {
  const SplitPlanner planner(*state, seen);
  LeaderlessSince still;
  for (const auto& [children, split] : state->splits) {
    if (split.phase == SplitPhase::committed && planner.awaited_nodes(children).empty()) {
      finish_split(state, children, now_ms);
    }
    if (split.phase != SplitPhase::copying) continue;
    if (std::string why = placement_change(planner, children, split); !why.empty()) {
      cancel_split(state, children, std::move(why));
    }
    // An outage that affects the parent too says nothing about the children.
    const ObservedGroup& parent = planner.observed(split.parent);
    if (!parent.known || awaits_forks(split, parent)) continue;
    if (planner.observed(children).has_leader() && planner.observed(children + 1).has_leader())
      continue;
    const uint64_t since_ns = leaderless->emplace(children, seen.at_ns).first->second;
    still[children] = since_ns;
    if (seen.at_ns >= since_ns + kLeaderlessChildNs) {
      cancel_split(state, children, leaderless_note(planner, children));
    }
  }
  *leaderless = std::move(still);
}

std::string pending_deletion_note(const SplitPlanner& planner,
                                  const std::vector<SplitTask>& tasks) {
  std::set<uint32_t> nodes;
  for (const SplitTask& task : tasks) {
    if (task.stage != SplitStage::done) continue;
    if (planner.state().splits.at(task.children).phase != SplitPhase::committed) continue;
    for (const uint32_t node : planner.awaited_nodes(task.children)) nodes.insert(node);
  }
  if (nodes.empty()) return "";
  std::string names;
  for (const uint32_t node : nodes) names += (names.empty() ? "" : ", ") + planner.node_id(node);
  return "; the old data is deleted once " + names + (nodes.size() == 1 ? " is" : " are") +
         " back or removed";
}

void end_split_job(const SplitPlanner& planner, const std::vector<SplitTask>& tasks, Job* job,
                   uint64_t now_ms) {
  size_t failed = 0;
  std::string failures;
  for (const SplitTask& task : tasks) {
    if (task.stage != SplitStage::failed || ++failed > kNamedFailures) continue;
    failures +=
        (failed == 1 ? "" : ". ") + shard_list({task.parent}) + " was not split: " + task.note;
  }
  if (failed > kNamedFailures) {
    failures += ". " + std::to_string(failed - kNamedFailures) + " more were not split";
  }
  std::string note;
  if (split_subject(*job) == kAllShards) {
    note = "split " + std::to_string(tasks.size() - failed) + " of " +
           std::to_string(tasks.size()) + " shards; the cluster has " +
           std::to_string(planner.map().shards());
  } else if (failed == 0) {
    note = "split " + shard_list({tasks[0].parent}) + " into " +
           shard_list({tasks[0].children, tasks[0].children + 1});
  }
  note += pending_deletion_note(planner, tasks);
  if (failed != 0) note += (note.empty() ? "" : ". ") + failures;
  end_job(job, failed == 0 ? JobState::done : JobState::failed, std::move(note), now_ms);
}

void advance_split_job(ControlState* state, const Observations& seen, Job* job, uint64_t now_ms) {
  SplitPlanner planner(*state, seen);
  const std::vector<SplitTask> tasks = split_tasks(*job, planner);
  bool is_over = true;
  for (const SplitTask& task : tasks) {
    is_over = is_over && task.stage >= SplitStage::done;
    if (task.stage != SplitStage::waiting || !planner.can_start(task.parent)) continue;
    const uint64_t pause_ms = task.attempts == 0 ? 0 : kReplanPauseMs << task.attempts;
    if (ms_between(now_ms, task.abandoned_ms) < pause_ms) continue;
    plan_split(state, task.parent, job->id, planner.observed(task.parent).bytes, now_ms,
               planner.may_fork(task.attempts));
    planner.occupy_nodes(task.parent);
  }
  if (is_over) end_split_job(planner, tasks, job, now_ms);
}

}  // namespace

uint32_t split_subject(const Job& job) {
  if (!job.subject.starts_with(kShardSubject)) return kAllShards;
  uint32_t shard = 0;
  std::from_chars(job.subject.data() + kShardSubject.size(),
                  job.subject.data() + job.subject.size(), shard);
  return shard + 1;
}

bool is_automatic_split(const Job& job) {
  return job.kind == JobKind::split && job.subject.ends_with(kAutomaticSuffix);
}

std::vector<SplitTask> split_tasks(const Job& job, const SplitPlanner& planner) {
  std::map<uint32_t, SplitTask> by_parent;
  for (const uint32_t parent : parents_of(job, planner.map())) by_parent[parent].parent = parent;
  for (const auto& [children, split] : planner.state().splits) {
    const auto found = by_parent.find(split.parent);
    if (split.job != job.id || split.phase != SplitPhase::abandoned || found == by_parent.end())
      continue;
    SplitTask& task = found->second;
    ++task.attempts;
    task.abandoned_ms = split.changed_ms;
    task.note = split.note;
    if (split.failed) task.stage = SplitStage::failed;
  }
  std::vector<SplitTask> tasks;
  for (auto& [parent, task] : by_parent) {
    set_stage(planner, &task);
    tasks.push_back(std::move(task));
  }
  return tasks;
}

bool has_running_splits(const ControlState& state) {
  return std::any_of(state.jobs.begin(), state.jobs.end(),
                     [](const auto& each) { return is_running_split(each.second); });
}

const Job* running_split_job(const ControlState& state, uint32_t subject) {
  for (const auto& [id, job] : state.jobs) {
    if (is_running_split(job) && split_subject(job) == subject) return &job;
  }
  return nullptr;
}

std::string why_not_split(const SplitPlanner& planner, uint32_t subject) {
  const ShardMap& map = planner.map();
  if (subject != kAllShards && !map.is_live(subject)) {
    const std::span<const uint32_t> heirs = map.heirs_of(subject);
    const char* fate = map.children_of(subject) != 0 ? " was already split"
                       : map.is_gone(subject)        ? " belonged to an abandoned split"
                                                     : " is still being created by a split";
    return shard_list({subject}) + fate + "; its keys are in " +
           shard_list({heirs.begin(), heirs.end()});
  }
  // Among all shards, those that can never be split are reported when the job ends.
  std::string never;
  bool has_work = false;
  for (const uint32_t group : subject == kAllShards ? map.live() : std::vector{subject}) {
    const std::string prefix = "cannot split " + shard_list({group}) + ": ";
    const bool is_splitting = map.children_of(group) != 0;
    if (const std::string why = planner.why_never(group); !why.empty() && !is_splitting) {
      never = prefix + why;
      continue;
    }
    has_work = true;
    const std::string why = is_splitting ? "" : planner.why_refused(group);
    if (!why.empty()) return prefix + why;
  }
  return has_work ? "" : never;
}

Job& begin_split_job(ControlState* state, uint32_t subject, bool automatic, uint64_t now_ms) {
  std::string text = subject == kAllShards ? std::string(kAllShardsSubject) : shard_list({subject});
  if (automatic) text += kAutomaticSuffix;
  Job& job = begin_job(state, JobKind::split, text, now_ms);
  start_if_nothing_copies(*state, &job);
  return job;
}

void cancel_splits_of(ControlState* state, uint64_t job) {
  for (const auto& [children, split] : state->splits) {
    if (split.job == job) cancel_split(state, children, "its job was cancelled");
  }
}

void advance_splits(ControlState* state, const Observations& seen, LeaderlessSince* leaderless,
                    uint64_t now_ms) {
  if (!state->splits.empty()) finish_or_cancel(state, seen, leaderless, now_ms);
  for (auto& [id, job] : state->jobs) {
    if (!is_running_split(job)) continue;
    if (!start_if_nothing_copies(*state, &job)) return;  // later jobs would starve it
    advance_split_job(state, seen, &job, now_ms);
  }
}

}  // namespace grey::kv
