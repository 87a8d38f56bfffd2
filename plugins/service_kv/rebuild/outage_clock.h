// Measures on the control leader for how long each member has been down.
//
// Only time between two rounds of reports counts in which this leader had a quorum. Wall clocks are
// not used, so a clock jump or an outage of the whole cluster starts no rebuild.
#ifndef GREY_SERVICE_KV_REBUILD_OUTAGE_CLOCK_H_
#define GREY_SERVICE_KV_REBUILD_OUTAGE_CLOCK_H_

#include <cstdint>
#include <map>
#include <optional>
#include <set>

#include "control/observations.h"
#include "layout/control_state.h"

namespace grey::kv {

// The longest pause between two rounds of reports that keeps a countdown accurate.
uint64_t outage_round_ns(const ControlState& state);

// A new leader needs a new clock, which continues from the control state's records.
class OutageClock {
 public:
  // Once for each round of reports.
  void see(const ControlState& state, const Observations& seen);
  // 0 for a member that has reported in the latest round.
  uint64_t downtime_ms(uint32_t member) const;

 private:
  std::map<uint32_t, uint64_t> downtime_ns_;  // of each active member
  std::set<uint32_t> unheard_;                // in the previous round
  std::optional<uint64_t> previous_ns_;       // of that round, if it had a quorum
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_REBUILD_OUTAGE_CLOCK_H_
