#include "events/control_events.h"

#include <algorithm>
#include <utility>

#include "admin/cluster_settings.h"
#include "cluster/document_values.h"
#include "cluster/job_view.h"
#include "cluster/time_text.h"
#include "layout/outages.h"
#include "layout/placement.h"
#include "layout/recovery_reports.h"

namespace grey::kv {
namespace {

class ControlDiff {
 public:
  ControlDiff(const ControlState& before, const ControlState& after, uint64_t now_ms, EventLog* log)
      : before_(before), after_(after), now_ms_(now_ms), log_(log) {}

  void add_started_jobs() {
    for (const auto& [id, job] : after_.jobs) {
      if (before_.jobs.contains(id)) continue;
      add_job_event(job, {time_of(job.begun_ms), "job_started", EventSeverity::info, "started"});
    }
  }

  void add_ended_jobs() {
    for (const auto& [id, job] : after_.jobs) {
      const auto old = before_.jobs.find(id);
      const bool had_ended = old != before_.jobs.end() && old->second.state != JobState::running;
      if (had_ended || job.state == JobState::running) continue;
      ClusterEvent event{time_of(job.ended_ms), "job_ended", EventSeverity::info, "finished"};
      if (job.state == JobState::cancelled) event.message = "was cancelled";
      if (job.state == JobState::failed) {
        event.severity = EventSeverity::warning;
        event.message = "failed";
      }
      if (!job.note.empty()) event.message += ": " + job.note;
      add_job_event(job, std::move(event));
    }
  }

  void add_members() {
    for (const auto& [number, member] : after_.members) {
      const Member* old = before_.member(number);
      const bool was_joining = !old || old->state == MemberPhase::joining;
      const auto add = [this, &member = member](std::string_view type, EventSeverity severity,
                                                const char* what) {
        log_->add(
            {time_of(member.since_ms), type, severity, member.node_id + what, {member.node_id}});
      };
      if (member.state == MemberPhase::active && was_joining) {
        add("member_added", EventSeverity::info, " joined the cluster");
      } else if (member.belongs() || (old && !old->belongs())) {
        continue;
      } else if (member.state == MemberPhase::lost) {
        add("member_removed", EventSeverity::warning, " was force-removed from the cluster");
      } else {
        add("member_removed", EventSeverity::info, " was removed from the cluster");
      }
    }
  }

  void add_rebuilds() {
    const Outages known = outages_of(before_);
    const uint64_t delay_ms = rebuild_after_ms(after_);
    for (const auto& [number, outage] : outages_of(after_)) {
      const Member* member = after_.member(number);
      if (!member || known.contains(number) || outage.job != 0) continue;
      log_->add({time_of(outage.written_ms),
                 "rebuild_scheduled",
                 EventSeverity::warning,
                 "unless " + member->node_id + " returns, the rebuild of its replicas starts in " +
                     elapsed_text(delay_ms - std::min(delay_ms, outage.counted_ms)),
                 {member->node_id}});
    }
    for (const auto& [id, job] : after_.jobs) {
      if (!is_running_rebuild(job) || job.note.empty()) continue;
      const auto old = before_.jobs.find(id);
      if (old != before_.jobs.end() && !old->second.note.empty()) continue;
      add_job_event(
          job, {now_ms_, "rebuild_blocked", EventSeverity::warning, "is blocked: " + job.note});
    }
  }

  void add_settings() {
    const auto text = [](const boost::json::value& value) {
      return value.is_null() ? "default" : boost::json::serialize(value);
    };
    const boost::json::object old = settings_of(before_);
    std::string changes;
    for (const auto& setting : settings_of(after_)) {
      const std::string from = text(old.at(setting.key()));
      const std::string to = text(setting.value());
      if (from == to) continue;
      changes.append(changes.empty() ? "" : ", ").append(setting.key());
      changes.append(" from ").append(from).append(" to ").append(to);
    }
    if (changes.empty()) return;
    log_->add({now_ms_, "settings_changed", EventSeverity::info, "settings changed: " + changes});
  }

  void add_level() {
    if (after_.cluster.level == before_.cluster.level) return;
    log_->add({now_ms_, "feature_level_changed", EventSeverity::info,
               "the feature level changed from " + std::to_string(before_.cluster.level) + " to " +
                   std::to_string(after_.cluster.level)});
  }

  void add_recovery() {
    if (after_.cluster.epoch <= before_.cluster.epoch) return;
    ClusterEvent event{now_ms_, "recovery", EventSeverity::critical,
                       "the cluster was recovered from a lost quorum, which may have lost data"};
    for (uint32_t group = 0; group < after_.groups.size(); ++group) {
      if (recovered_in(after_, group, std::to_string(after_.cluster.epoch))) {
        event.groups.insert(group);
      }
    }
    log_->add(std::move(event));
  }

  // A node that skips control states reports the steps that it has missed.
  void add_splits() {
    for (const auto& [children, split] : after_.splits) {
      const auto old = before_.splits.find(children);
      const bool is_new = old == before_.splits.end() || old->second.epoch != split.epoch;
      const auto add = [this, first = children, &split = split](
                           std::string_view type, EventSeverity severity, const std::string& what) {
        log_->add({time_of(split.changed_ms),
                   type,
                   severity,
                   "the split of " + group_name(split.parent) + " into shards " +
                       std::to_string(shard_of_group(first)) + " and " +
                       std::to_string(shard_of_group(first + 1)) + " " + what,
                   {},
                   {split.parent, first, first + 1}});
      };
      if (is_new) add("split_started", EventSeverity::info, "started");
      if (!is_new && old->second.phase != SplitPhase::copying) continue;
      if (split.is_committed()) add("split_committed", EventSeverity::info, "was committed");
      if (split.phase != SplitPhase::abandoned) continue;
      add("split_abandoned", split.cancelled ? EventSeverity::info : EventSeverity::warning,
          split.note.empty() ? "was abandoned" : "was abandoned: " + split.note);
    }
  }

 private:
  uint64_t time_of(uint64_t recorded_ms) const {
    return recorded_ms == 0 ? now_ms_ : std::min(recorded_ms, now_ms_);
  }

  void add_job_event(const Job& job, ClusterEvent event) {
    std::string title = job.kind == JobKind::give_up ? "force-remove" : job_name(job.kind);
    if (job.kind != JobKind::rotate_key) title += " " + job.subject;
    event.message = "job " + std::to_string(job.id) + " (" + title + ") " + event.message;
    if (const Member* member = after_.member(job.member)) event.nodes = {member->node_id};
    log_->add(std::move(event));
  }

  const ControlState& before_;
  const ControlState& after_;
  const uint64_t now_ms_;
  EventLog* const log_;
};

}  // namespace

void add_control_events(const ControlState& before, const ControlState& after, uint64_t now_ms,
                        EventLog* log) {
  ControlDiff diff(before, after, now_ms, log);
  diff.add_recovery();
  diff.add_started_jobs();
  diff.add_members();
  diff.add_rebuilds();
  diff.add_settings();
  diff.add_level();
  diff.add_splits();
  diff.add_ended_jobs();
}

}  // namespace grey::kv
