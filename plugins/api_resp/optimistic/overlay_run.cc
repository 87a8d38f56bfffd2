#include "optimistic/overlay_run.h"

#include <algorithm>
#include <utility>

#include "scripting/script_runner.h"

namespace grey::resp {
namespace {

// Scripts that take longer run again, one at a time, so that they cannot occupy all workers.
constexpr uint64_t kTimeSliceNs = 10'000'000;
// The work of a whole run on an event loop, and of one job on a worker before it counts as long.
constexpr uint64_t kLoopWorkBytes = 1 << 20;
constexpr uint64_t kShortWorkBytes = 128 << 20;

// Other long jobs wait meanwhile. The default is 4 GiB, which takes about a second.
uint64_t long_work_bytes(const Settings& settings) {
  constexpr uint64_t kValuesPerSecond = 512;
  const uint64_t seconds = std::max<uint64_t>(settings.script_timeout_ns / 1'000'000'000, 1);
  return seconds * kValuesPerSecond * std::max(settings.value_bytes, Settings().value_bytes);
}

std::string limit_error_reply(const Settings& settings, const Overlay& overlay) {
  if (!overlay.exceeds_work_limit()) return "-" + overflow_error(settings) + "\r\n";
  return "-ERR a script or transaction may copy or scan at most " +
         std::to_string(long_work_bytes(settings)) + " bytes; split it. Nothing was written\r\n";
}

}  // namespace

OverlayRun run_on_overlay(Context* context, const Snapshot& snapshot, const OptimisticJobs& jobs,
                          bool may_merge, RunsOn thread) {
  const Settings& settings = context->settings;
  Clock* clock = context->host->clock();
  const uint64_t begin_ns = clock->monotonic_ns();
  const bool is_long = jobs.front().is_long;  // then it is the only one
  ScriptRunner scripts(context, is_long ? RunLength::long_run : RunLength::short_run);
  Overlay overlay(&snapshot, settings.value_bytes, clock->wall_ms(), &scripts);
  OverlayRun run;
  uint64_t reply_bytes = 0;
  overlay.set_work_limit(kLoopWorkBytes);
  if (!is_long) overlay.limit_replies(kShortReplyBytes);
  for (const OptimisticJob& job : jobs) {
    if (thread == RunsOn::worker) {
      overlay.set_work_limit(is_long ? long_work_bytes(settings) : kShortWorkBytes);
    }
    scripts.set_time_limit(is_long ? settings.script_timeout_ns : kTimeSliceNs);
    Reply reply(job.work->reply.protocol());
    overlay.run(job.work->plan(), &reply);
    const bool lacks_keys = !overlay.unread_keys().empty() || overlay.unlisted_pattern();
    const bool exceeds_limits = overlay.exceeds_work_limit() || overlay.exceeds_reply_limit() ||
                                scripts.timed_out() || scripts.ran_out_of_memory();
    if (lacks_keys || (exceeds_limits && !is_long)) {
      run.unread_keys = overlay.unread_keys();
      run.used_keys = overlay.used_keys();
      run.unlisted_pattern = overlay.unlisted_pattern();
      run.needs_higher_limits = !lacks_keys;
      break;
    }
    if (overlay.overflows()) {
      if (run.replies.empty()) run.replies.push_back(limit_error_reply(settings, overlay));
      break;
    }
    if (!may_merge && overlay.effects().has_merged) break;
    overlay.end_command();
    reply_bytes += reply.bytes().size();
    run.replies.push_back(std::move(reply.bytes()));
    run.effects = overlay.checkpoint();
    if (reply_bytes > kShortReplyBytes || clock->monotonic_ns() - begin_ns > kTimeSliceNs) break;
  }
  return run;
}

// A missing key that was created and deleted in between has not changed the result.
void append_conditions(const Snapshot& snapshot, std::vector<Condition>* conditions) {
  for (const auto& [name, key] : snapshot.keys) {
    Condition condition{KvCompareKind::missing, Buffer::copy_of(name)};
    if (key.value && key.version.empty()) {
      condition.kind = KvCompareKind::revision_is;
      condition.revision = key.revision;
    } else if (key.value) {
      condition.kind = KvCompareKind{kKvVersionIs};
      condition.value = key.version;
    }
    conditions->push_back(std::move(condition));
  }
}

std::vector<Step> steps_of(const Overlay::Effects& effects, const Snapshot& snapshot,
                           uint64_t max_value_bytes, size_t max_steps) {
  std::vector<const std::pair<const std::string, Overlay::Change>*> ordered;
  ordered.reserve(effects.changes.size());
  for (const auto& each : effects.changes) ordered.push_back(&each);
  std::ranges::stable_sort(ordered, {}, [](const auto* each) { return each->second.command; });
  size_t step_count = ordered.size();
  std::vector<Step> steps;
  for (const auto* each : ordered) {
    const auto& [name, change] = *each;
    const Buffer key = Buffer::copy_of(name);
    if (!change.value && !snapshot.keys.at(name).value && step_count < max_steps) {
      steps.push_back({KvTxnVerb::put, key});
      ++step_count;
    }
    Step& step = steps.emplace_back(Step{KvTxnVerb::erase, key});
    if (change.is_merged) step.flags = kKvIfUnwatched;
    if (!change.value) continue;
    step.ttl_ms = change.sets_ttl ? change.value->ttl_ms : 0;
    // Without versions, only a new revision makes a concurrent script see the new TTL. The store
    // also limits what the touches of one transaction rewrite.
    const bool may_touch = !change.sets_value && !snapshot.keys.at(name).version.empty() &&
                           change.value->bytes.size() * effects.changes.size() <= max_value_bytes;
    step.verb = may_touch ? KvTxnVerb::touch : KvTxnVerb::put;
    if (may_touch) continue;
    step.value = change.value->bytes;
    if (!change.sets_ttl) step.flags |= kKeepTtl;
  }
  return steps;
}

}  // namespace grey::resp
