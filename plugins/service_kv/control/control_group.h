// Who votes in the control group. Every member has a replica of it, so that each knows members and
// targets, also without a quorum.
#ifndef GREY_SERVICE_KV_CONTROL_GROUP_H_
#define GREY_SERVICE_KV_CONTROL_GROUP_H_

#include <string>
#include <vector>

#include "control/next_target.h"
#include "control/observations.h"
#include "layout/control_state.h"

namespace grey::kv {

// The largest odd number up to `members` and kMaxControlVoters: one more would tolerate no further
// loss, and would have to be waited for. Of two both vote.
uint32_t control_voters(uint32_t members);

// A seat for each member: voters among the active ones, spread over zones, those that vote already
// first; everybody else learns. Changes as little as possible; a node that is merely away keeps its
// vote. Empty: nobody may vote, so nothing should change.
// With three or more zones, fewer than control_voters() vote if a zone would otherwise hold half of
// the votes.
// A member whose replicas are being rebuilt loses its vote, if enough others can vote.
std::vector<Seat> control_group_seats(const ControlState& state, const Observations& seen);

// Members that are away, whose return `leaving` waits for: it has nothing but its vote any more.
std::vector<std::string> awaited_voters(const ControlState& state, const Observations& seen,
                                        uint32_t leaving);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_CONTROL_GROUP_H_
