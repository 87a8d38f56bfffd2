// The feature level of a cluster rises only when a person says so, and in two phases
// (docs/formats/levels.md): first every node's data directory names the new one, so that no build
// that cannot read it will touch it; then it is in force.
#ifndef GREY_SERVICE_KV_CONTROL_LEVELS_H_
#define GREY_SERVICE_KV_CONTROL_LEVELS_H_

#include <cstdint>
#include <string>
#include <vector>

#include "control/observations.h"
#include "layout/control_state.h"

namespace grey::kv {

// The highest level that all members can write; 0 while one of them has not been seen.
uint32_t common_level(const ControlState& state, const Observations& seen);

// "" or which members stand in the way of a higher level, and what to do.
std::string why_not_finalize(const ControlState& state, const Observations& seen);

// The second phase, once every node has taken the first; ends its job.
void advance_level(ControlState* state, const Observations& seen, uint64_t now_ms);

// Adopts short keyspace revisions if the level allows them, and no shard has ever jumped.
void advance_keyspace_revisions(ControlState* state, const Observations& seen);

// While a higher level is being prepared: the names of those that have not done so.
std::vector<std::string> without_next_level(const ControlState& state, const Observations& seen);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_CONTROL_LEVELS_H_
