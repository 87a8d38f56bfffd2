#include "cluster/job_view.h"

#include <boost/json.hpp>

#include <algorithm>

#include "cluster/job_blockers.h"
#include "cluster/member_encryption.h"
#include "cluster/split_view.h"
#include "control/membership.h"
#include "rebuild/rebuild_job.h"

namespace grey::kv {
namespace {

namespace json = boost::json;

// How far a member that leaves has been emptied, from 0 to 1; it may have begun with nothing.
double emptied(const Job& job, uint64_t left) {
  if (left == 0) return 1;
  return job.replicas == 0 ? 0
                           : 1 - static_cast<double>(std::min(left, job.replicas)) /
                                     static_cast<double>(job.replicas);
}

uint64_t shards_to_move(const Job& job, const ControlState& state, const Observations& seen) {
  if (job.kind != JobKind::rebuild) return groups_on(state, seen, drained_by(job));
  return shards_to_rebuild(state, seen, job.member).size();
}

// Growing a cluster is what makes a lone founder's configuration unsafe.
json::array warnings_of(const Job& job, const ControlState& state, const ScheduleView* latest) {
  json::array out;
  if (!latest || (job.kind != JobKind::add && job.kind != JobKind::replace)) return out;
  for (const auto& [number, node] : latest->seen.nodes) {
    const Member* member = state.member(number);
    if (!member || !member->belongs() || node.bootstrap_warning.empty()) continue;
    out.emplace_back(member->node_id + ": " + node.bootstrap_warning);
  }
  if (latest->seen.plaintext_members.contains(job.member)) {
    out.emplace_back(state.member(job.member)->node_id + " " + kPlaintextWarning);
  }
  return out;
}

const char* phase_of(const Job& job, const Member* member, uint64_t left) {
  if (job.state == JobState::done) return "done";
  if (job.state == JobState::cancelled) return "cancelled";
  if (job.state == JobState::failed) return "failed";
  if (!member) return "waiting";
  if (member->state == MemberPhase::joining) return "joining";
  return left == 0 && job.kind != JobKind::rebuild ? "leaving" : "moving";
}

void set_blockers(const std::vector<JobBlocker>& blockers, json::object* out) {
  json::array texts;
  json::array kinds;
  for (const auto& [text, kind] : blockers) {
    texts.emplace_back(text);
    kinds.emplace_back(kind == BlockerKind::progress   ? "progress"
                       : kind == BlockerKind::obstacle ? "obstacle"
                                                       : "unclear");
  }
  (*out)["blockers"] = std::move(texts);
  (*out)["blocker_kinds"] = std::move(kinds);
}

}  // namespace

const char* job_name(JobKind kind) {
  switch (kind) {
    case JobKind::add:
      return "add";
    case JobKind::remove:
      return "remove";
    case JobKind::give_up:
      return "give_up";
    case JobKind::replace:
      return "replace";
    case JobKind::finalize:
      return "finalize";
    case JobKind::rotate_key:
      return "rotate_gossip_key";
    case JobKind::split:
      return "split";
    case JobKind::rebuild:
      return "rebuild";
  }
  return "";
}

json::object describe_job(const Job& job, const ControlState& state, const ScheduleView* latest,
                          uint64_t now_ms) {
  const Member* member = state.member(job.member);
  const bool over = job.state != JobState::running;
  const bool empties =
      job.kind == JobKind::remove || job.kind == JobKind::replace || job.kind == JobKind::rebuild;
  const bool moves = empties && member && member->state != MemberPhase::joining && !over;
  const uint64_t left =
      moves && latest ? shards_to_move(job, state, latest->seen) : (moves ? job.replicas : 0);
  double part = job.state == JobState::done ? 1 : moves ? emptied(job, left) : 0;
  json::object out;
  out["job"] = job.id;
  out["kind"] = job_name(job.kind);
  out["member"] = member ? json::value(member->node_id) : json::value(nullptr);
  out["subject"] = job.subject;
  out["phase"] = phase_of(job, member, left);
  if (job.kind == JobKind::split && !over && latest) {
    SplitJobView view = view_split_job(job, {state, latest->seen});
    out["phase"] = view.phase;
    out["split"] = std::move(view.details);
    part = view.part;
  }
  out["percent"] = static_cast<uint64_t>(part * 100);
  out["done"] = over;
  set_blockers(over ? std::vector<JobBlocker>() : job_blockers(job, state, latest), &out);
  out["warnings"] = warnings_of(job, state, latest);
  out["eta_s"] = nullptr;
  const uint64_t spent_ms = now_ms > job.begun_ms ? now_ms - job.begun_ms : 0;
  if (!over && part > 0) {
    out["eta_s"] = static_cast<uint64_t>(static_cast<double>(spent_ms) * (1 - part) / part / 1000);
  }
  out["begun_ms"] = job.begun_ms;
  out["ended_ms"] = over ? json::value(job.ended_ms) : json::value(nullptr);
  if (over && !job.note.empty()) out["note"] = job.note;
  return out;
}

json::object describe_unseen_job(uint64_t id, const std::string& subject) {
  json::object out;
  out["job"] = id == 0 ? json::value(nullptr) : json::value(id);
  out["kind"] = nullptr;
  out["member"] = nullptr;
  out["subject"] = subject;
  out["phase"] = id == 0 ? "done" : "waiting";
  out["percent"] = id == 0 ? 100 : 0;
  out["done"] = id == 0;
  const JobBlocker unseen{"this node has not applied the job's first entry yet"};
  set_blockers(id == 0 ? std::vector<JobBlocker>() : std::vector{unseen}, &out);
  out["warnings"] = json::array();
  out["eta_s"] = nullptr;
  out["begun_ms"] = nullptr;
  out["ended_ms"] = nullptr;
  return out;
}

}  // namespace grey::kv
