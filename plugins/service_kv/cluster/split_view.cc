#include "cluster/split_view.h"

#include <algorithm>

#include "cluster/document_values.h"

namespace grey::kv {
namespace {

namespace json = boost::json;

const char* split_step_name(SplitStep step) {
  switch (step) {
    case SplitStep::none:
      return "starting";
    case SplitStep::measuring:
      return "measuring";
    case SplitStep::copying:
      return "copying";
    case SplitStep::catching_up:
      return "catching_up";
    case SplitStep::draining:
      return "draining";
    case SplitStep::sealed:
      return "sealed";
  }
  return "";
}

const char* split_task_step(const SplitTask& task, const SplitPlanner& planner) {
  switch (task.stage) {
    case SplitStage::waiting:
      return "waiting";
    case SplitStage::copying:
      return split_step_name(planner.observed(task.parent).split.step);
    case SplitStage::deleting:
      return "deleting";
    case SplitStage::done:
      return "done";
    case SplitStage::failed:
      return "failed";
  }
  return "";
}

// The leader counts uncompressed bytes, so only its ratio is used.
double copied_part(const SplitTask& task, const SplitPlanner& planner) {
  if (task.stage != SplitStage::copying) return task.stage == SplitStage::waiting ? 0 : 1;
  const SplitReport& report = planner.observed(task.parent).split;
  if (report.total_bytes == 0) return 0;
  return static_cast<double>(std::min(report.copied_bytes, report.total_bytes)) /
         static_cast<double>(report.total_bytes);
}

// Whether a move to this node has begun and is not complete.
bool is_receiving(uint32_t node, uint32_t group, const SplitPlanner& planner) {
  const ReplicaPlacement* wanted = planner.state().groups[group].on(node);
  const ObservedReplica* replica = planner.observed(group).on(node);
  return wanted && (!replica || replica->placement.role != wanted->role);
}

// "", or why a move that the split waits for cannot begin or end until an operator acts.
std::string blocked_move(uint32_t group, const SplitPlanner& planner, const PlacerPlan& placement) {
  for (const Blocker& blocker : placement.blockers) {
    if (blocker.group != group || blocker.kind != BlockerKind::obstacle) continue;
    const Member* member = planner.state().member(blocker.node);
    if (member && member->state == MemberPhase::draining) {
      return "its replica on " + member->node_id + " must move first, but " + blocker.reason;
    }
    if (is_receiving(blocker.node, group, planner)) {
      return "its replicas are moving, but " + blocker.reason;
    }
  }
  return "";
}

JobBlocker waiting_split_blocker(const SplitTask& task, const SplitPlanner& planner,
                                 const PlacerPlan& placement) {
  if (std::string why = planner.why_refused(task.parent); !why.empty()) {
    return {std::move(why), BlockerKind::obstacle};
  }
  if (std::string why = blocked_move(task.parent, planner, placement); !why.empty()) {
    return {std::move(why), BlockerKind::obstacle};
  }
  if (task.attempts != 0)
    return {"it will be tried again; the last attempt ended because " + task.note};
  return {planner.why_later(task.parent),
          planner.observed(task.parent).known ? BlockerKind::progress : BlockerKind::unclear};
}

JobBlocker copying_split_blocker(const SplitTask& task, const SplitPlanner& planner) {
  const ObservedGroup& parent = planner.observed(task.parent);
  if (!parent.known) return {"it has no leader; check greyctl cluster status"};
  const Split& split = planner.state().splits.at(task.children);
  if (split.cancelled) return {"this attempt is being abandoned because " + split.note};
  for (const uint32_t child : {task.children, task.children + 1}) {
    const std::string& problem = planner.observed(child).problem;
    if (!problem.empty()) {
      return {"the new " + shard_list({child}) + " has a problem: " + problem,
              BlockerKind::obstacle};
    }
  }
  if (!parent.split.waits_for.empty()) return {parent.split.waits_for};
  return {"splitting into " + shard_list({task.children, task.children + 1}),
          BlockerKind::progress};
}

JobBlocker deleting_split_blocker(const SplitTask& task, const SplitPlanner& planner) {
  for (const uint32_t node : planner.awaited_nodes(task.children)) {
    if (node == 0) return {"it is deleted once both new shards have a leader"};
    if (!planner.seen().heard.contains(node)) continue;
    return {"it is deleted once the new shards have caught up on " + planner.node_id(node),
            BlockerKind::progress};
  }
  return {};
}

}  // namespace

SplitJobView view_split_job(const Job& job, const SplitPlanner& planner) {
  SplitJobView view;
  json::array shards;
  uint64_t done = 0;
  uint64_t total_bytes = 0;
  uint64_t copied_bytes = 0;
  double weights = 0;
  for (const SplitTask& task : split_tasks(job, planner)) {
    const uint64_t planned = task.children ? planner.state().splits.at(task.children).bytes : 0;
    uint64_t bytes = planned ? planned : planner.observed(task.parent).bytes;
    // The engine's estimate can be 0 for data that is still in memory.
    if (bytes == 0) bytes = planner.observed(task.parent).split.total_bytes;
    const double part = copied_part(task, planner);
    const auto copied = static_cast<uint64_t>(part * static_cast<double>(bytes));
    if (task.stage != SplitStage::failed) {
      constexpr double kFixedCostBytes = 1 << 20;  // an empty shard takes time too
      weights += static_cast<double>(bytes) + kFixedCostBytes;
      view.part += part * (static_cast<double>(bytes) + kFixedCostBytes);
      total_bytes += bytes;
      copied_bytes += copied;
    }
    done += task.stage == SplitStage::done;
    if (task.stage == SplitStage::copying || task.stage == SplitStage::deleting) {
      view.phase = "splitting";
    }
    json::array children;
    if (task.children != 0) children = {task.children - 1, task.children};
    shards.push_back(json::object{{"shard", task.parent - 1},
                                  {"step", split_task_step(task, planner)},
                                  {"estimated_bytes", known(bytes)},
                                  {"new_shards", std::move(children)}});
  }
  view.part = weights == 0 ? 0 : std::min(view.part / weights, 0.99);
  view.details["shards_done"] = done;
  view.details["shards_total"] = shards.size();
  view.details["copied_bytes"] = copied_bytes;
  view.details["total_bytes"] = total_bytes;
  view.details["shards"] = std::move(shards);
  return view;
}

std::vector<JobBlocker> split_blockers(const Job& job, const SplitPlanner& planner,
                                       const PlacerPlan& placement) {
  std::vector<JobBlocker> blockers;
  std::vector<JobBlocker> queued;
  for (const SplitTask& task : split_tasks(job, planner)) {
    if (task.stage >= SplitStage::done) continue;
    JobBlocker blocker =
        task.stage == SplitStage::waiting   ? waiting_split_blocker(task, planner, placement)
        : task.stage == SplitStage::copying ? copying_split_blocker(task, planner)
                                            : deleting_split_blocker(task, planner);
    if (blocker.text.empty()) continue;
    blocker.text = shard_list({task.parent}) + ": " + blocker.text;
    const bool is_queued =
        task.stage == SplitStage::waiting && blocker.kind == BlockerKind::progress;
    (is_queued ? queued : blockers).push_back(std::move(blocker));
  }
  std::stable_sort(blockers.begin(), blockers.end(),
                   [](const JobBlocker& a, const JobBlocker& b) { return a.kind > b.kind; });
  if (blockers.empty() && !queued.empty()) blockers.push_back(queued.front());
  return blockers;
}

json::object describe_split_plan(const SplitPlanner& planner, uint32_t subject) {
  const ShardMap& map = planner.map();
  std::vector<uint32_t> groups = subject == kAllShards ? map.live() : std::vector{subject};
  std::sort(groups.begin(), groups.end());
  json::array shards;
  uint32_t shards_after = map.shards();
  for (const uint32_t group : groups) {
    if (!map.is_live(group)) continue;
    json::array nodes;
    for (const ReplicaPlacement& replica : planner.state().groups[group].replicas) {
      nodes.emplace_back(planner.node_id(replica.node_number));
    }
    std::string reason = planner.why_never(group);
    if (reason.empty()) {
      ++shards_after;
      reason = planner.why_refused(group);
    }
    const uint64_t bytes = planner.observed(group).bytes;
    shards.push_back(json::object{{"shard", group - 1},
                                  {"slots", map.slots(group).size()},
                                  {"estimated_bytes", known(bytes)},
                                  {"nodes", std::move(nodes)},
                                  {"disk_needed_bytes", known(split_disk_bytes(bytes))},
                                  {"reason", known(reason)}});
  }
  const std::string reason = why_not_split(planner, subject);
  return {{"plan", true},
          {"allowed", reason.empty()},
          {"reason", known(reason)},
          {"shards_before", map.shards()},
          {"shards_after", shards_after},
          {"shards", std::move(shards)}};
}

}  // namespace grey::kv
