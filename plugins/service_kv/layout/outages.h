// The control state's records of members that are down, and the setting that says when their
// replicas are rebuilt on other nodes (docs/formats/control-state.md).
#ifndef GREY_SERVICE_KV_LAYOUT_OUTAGES_H_
#define GREY_SERVICE_KV_LAYOUT_OUTAGES_H_

#include <cstdint>
#include <map>
#include <set>

#include "layout/control_state.h"
#include "layout/move_settings.h"

namespace grey::kv {

inline constexpr uint32_t kRebuildLevel = 6;  // the feature level

// In seconds. Without the record, no replica is rebuilt.
inline constexpr MoveSetting kRebuildAfter = {"rebuild_after", 10, uint64_t{365} * 24 * 3600, 0,
                                              " seconds (10s to 365d), or 0 for no rebuilds"};
inline constexpr uint64_t kNewClusterRebuildAfterS = uint64_t{30} * 60;

// 0 if rebuilds are off, or the feature level is too low.
uint64_t rebuild_after_ms(const ControlState& state);
// How often the progress of a countdown is stored. A change of leader loses at most this much.
uint64_t outage_checkpoint_ms(const ControlState& state);

// Record `outage/NUMBER`.
struct Outage {
  uint64_t counted_ms = 0;  // for how long control leaders with a quorum have missed the member
  uint64_t written_ms = 0;  // wall time, only for display
  uint64_t job = 0;         // of the rebuild; 0 during the countdown

  bool operator==(const Outage&) const = default;
};
using Outages = std::map<uint32_t, Outage>;  // by member number

// Skips malformed records.
Outages outages_of(const ControlState& state);
// Replaces all records.
void set_outages(const Outages& outages, ControlState* state);

bool is_running_rebuild(const Job& job);
// The members whose replicas are being rebuilt elsewhere.
std::set<uint32_t> dead_members(const ControlState& state);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_LAYOUT_OUTAGES_H_
