// The jobs that rebuild a dead member's replicas on other nodes (docs/operations.md).
//
// A job only marks its member as dead. The placement planner then moves the replicas, as it does
// for a draining node. All progress is in the control state, so any leader can continue.
#ifndef GREY_SERVICE_KV_REBUILD_REBUILD_JOB_H_
#define GREY_SERVICE_KV_REBUILD_REBUILD_JOB_H_

#include <cstdint>
#include <vector>

#include "control/placer.h"
#include "layout/control_state.h"
#include "rebuild/outage_clock.h"

namespace grey::kv {

// Stores the countdowns, and starts and ends the jobs. Call it before the planner, with a clock
// that has seen `seen`.
void advance_rebuilds(ControlState* state, const Observations& seen, const OutageClock& clock,
                      uint64_t now_ms);

// Lets the outages whose job was cancelled have another one. For a change of the delay.
void forget_cancelled_rebuilds(ControlState* state);

// The groups in which the member still votes, or is about to, in ascending order.
std::vector<uint32_t> groups_to_rebuild(const ControlState& state, const Observations& seen,
                                        uint32_t member);
// The same without the control group.
std::vector<uint32_t> shards_to_rebuild(const ControlState& state, const Observations& seen,
                                        uint32_t member);

// Stores in each running job's note what cannot move and why, so that every node can report it.
void note_rebuild_obstacles(ControlState* state, const Observations& seen, const PlacerPlan& plan);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_REBUILD_REBUILD_JOB_H_
