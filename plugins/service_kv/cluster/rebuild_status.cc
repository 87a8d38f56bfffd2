#include "cluster/rebuild_status.h"

#include <algorithm>
#include <optional>
#include <string>

#include "cluster/document_values.h"
#include "cluster/observe.h"
#include "cluster/time_text.h"
#include "layout/outages.h"
#include "layout/placement.h"
#include "rebuild/rebuild_job.h"

namespace grey::kv {
namespace {

struct RebuildStatus {
  const char* phase = "";
  std::string message;
  std::optional<uint64_t> starts_in_s = std::nullopt;
};

std::string rebuild_obstacle_message(const Job& job) {
  return "some replicas of " + job.subject + " cannot be rebuilt (" + job.note + ")";
}

// The record lags by up to one checkpoint, and stays unchanged while there is no quorum.
uint64_t countdown_ms(const ClusterView& view, uint32_t member, const Outage& outage) {
  const ControlState& state = *view.topology->control;
  const uint64_t since_ms =
      outage.written_ms != 0 ? outage.written_ms : view.members.at(member).down_since_ms;
  const uint64_t unrecorded_ms =
      std::min(view.as_of_ms - std::min(view.as_of_ms, since_ms), outage_checkpoint_ms(state));
  const uint64_t delay_ms = rebuild_after_ms(state);
  return delay_ms - std::min(delay_ms, outage.counted_ms + unrecorded_ms);
}

RebuildStatus countdown_status(const ClusterView& view, uint32_t member, const Outage& outage) {
  const std::string name = node_label(view, member);
  if (!summarize(view, kControlGroup).has_quorum) {
    return {"paused", "the countdown to rebuilding the replicas of " + name +
                          " is paused while the control group has no quorum"};
  }
  const ControlState& state = *view.topology->control;
  const uint64_t seconds = (countdown_ms(view, member, outage) + 999) / 1000;
  const bool has_spare = state.active_members() > state.cluster.replication_factor;
  return {"waiting",
          "unless " + name + " returns, its replicas are rebuilt on other nodes in " +
              elapsed_text(seconds * 1000) + (has_spare ? "" : ", provided that a node is added"),
          seconds};
}

// `job` is null if newer jobs have displaced it.
RebuildStatus rebuild_job_status(const std::string& name, const Job* job, uint64_t shards_left) {
  if (job && job->state == JobState::running) {
    if (!job->note.empty()) return {"blocked", rebuild_obstacle_message(*job)};
    const uint64_t total = std::max(job->replicas, shards_left);
    return {"rebuilding", "the replicas of " + name + " are being rebuilt on other nodes: " +
                              std::to_string(total - shards_left) + " of " + std::to_string(total) +
                              " are done (job " + std::to_string(job->id) + ")"};
  }
  if (shards_left != 0) {
    return {"cancelled", "the rebuild of the replicas of " + name +
                             " was cancelled; a change of rebuild_after starts it again"};
  }
  return {
      "done",
      "the replicas of " + name +
          " were rebuilt on other nodes; it stays a member until it is replaced or force-removed"};
}

}  // namespace

boost::json::array describe_rebuilds(const ClusterView& view, boost::json::array* notices) {
  boost::json::array rebuilds;
  if (!view.topology || rebuild_after_ms(*view.topology->control) == 0) return rebuilds;
  const ControlState& state = *view.topology->control;
  Outages outages = outages_of(state);
  std::optional<Observations> seen;
  for (const Member* member : view.topology->members) {
    if (member->state != MemberPhase::active || view.reports.contains(member->number)) continue;
    const Outage& outage = outages[member->number];
    // A member with a link has only responded late.
    if (outage == Outage() && view.members.at(member->number).linked) continue;
    if (!seen) seen = observe(view, 0);
    const auto found = state.jobs.find(outage.job);
    const Job* job = found == state.jobs.end() ? nullptr : &found->second;
    const bool is_done = job && job->state == JobState::done;
    const size_t left = is_done ? 0 : shards_to_rebuild(state, *seen, member->number).size();
    const RebuildStatus status = outage.job == 0 ? countdown_status(view, member->number, outage)
                                                 : rebuild_job_status(member->node_id, job, left);
    boost::json::object rebuild;
    rebuild["node"] = member->node_id;
    rebuild["phase"] = status.phase;
    rebuild["starts_in_s"] = nullptr;
    if (status.starts_in_s) rebuild["starts_in_s"] = *status.starts_in_s;
    rebuild["job"] = known(outage.job);
    rebuild["replicas_left"] = left;
    rebuild["message"] = status.message;
    if (rebuild["phase"] != "blocked") notices->emplace_back(status.message);
    rebuilds.emplace_back(std::move(rebuild));
  }
  return rebuilds;
}

void add_rebuild_problems(const ClusterView& view, std::vector<Problem>* problems) {
  for (const auto& [id, job] : view.topology->control->jobs) {
    if (!is_running_rebuild(job) || job.note.empty() || view.reports.contains(job.member)) continue;
    problems->push_back(
        {ProblemCode::rebuild_blocked, rebuild_obstacle_message(job), {job.member}});
  }
}

}  // namespace grey::kv
