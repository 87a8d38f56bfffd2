// Runs plans back to back on one overlay, as far as they fit into one transaction.
#ifndef GREY_PLUGINS_API_RESP_OVERLAY_RUN_H_
#define GREY_PLUGINS_API_RESP_OVERLAY_RUN_H_

#include <cstdint>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "optimistic/optimistic_queue.h"
#include "optimistic/overlay.h"

namespace grey::resp {

struct OverlayRun {
  // Of the first jobs. If there is none, one of the fields below says what the first job needs.
  std::vector<std::string> replies;
  Overlay::Effects effects;
  std::vector<std::string> unread_keys;
  std::set<std::string_view> used_keys;  // borrowed from the snapshot
  std::optional<KeyPattern> unlisted_pattern;
  // After a run on the loop, one of the jobs needs a worker. Otherwise it needs a long run.
  bool needs_higher_limits = false;
};

enum class RunsOn { loop, worker };

// With a script among the jobs it must be called on a worker. It changes none of its arguments.
// Unless `may_merge`, it stops before a job that changes the same key as an earlier one.
OverlayRun run_on_overlay(Context* context, const Snapshot& snapshot, const OptimisticJobs& jobs,
                          bool may_merge, RunsOn thread);

// The transaction that commits the effects if the snapshot is still current.
void append_conditions(const Snapshot& snapshot, std::vector<Condition>* conditions);
// In the order of the commands. A key that was created and deleted again takes two steps, so that
// WATCH notices it, unless that would exceed `max_steps`.
std::vector<Step> steps_of(const Overlay::Effects& effects, const Snapshot& snapshot,
                           uint64_t max_value_bytes, size_t max_steps);

}  // namespace grey::resp

#endif  // GREY_PLUGINS_API_RESP_OVERLAY_RUN_H_
