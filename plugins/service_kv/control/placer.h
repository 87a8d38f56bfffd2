// Which nodes should hold each group. The leader of the control group looks every second while
// something moves, else every ten, always at everything, so that nothing hangs on an event that was
// missed. What it decides counts at once, as the next look sees it in the targets; groups follow at
// their own pace (keeper.h).
//
// In this order: (1) replicas leave nodes that are lost or draining, (2) groups get their number of
// replicas, (3) those of one group are spread over zones, (4) nodes hold equally many, within one,
// (5) and about equally many bytes, (6) and lead equally many. 4 to 6 rest while something of 1 to
// 3 is open or a node is away. Step 6 moves no data, so it also runs during an upgrade, and among
// the survivors once an outage has lasted longer than a restart.
//
// Step 1 also empties dead members (rebuild/rebuild_job.h), which afterwards delay no other step.
//
// Only live groups are placed. Steps 3 to 6 skip a shard that is being split; if step 1 or 2 moves
// it, the split is cancelled (split/split_job.h).
//
// A pure function but for `memory`; some 10 ms for 1,000 shards on 50 nodes, so not for a loop.
#ifndef GREY_SERVICE_KV_PLACER_H_
#define GREY_SERVICE_KV_PLACER_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "control/observations.h"
#include "control/placer_memory.h"
#include "layout/control_state.h"

namespace grey::kv {

struct NewTarget {
  uint32_t group = 0;
  GroupTarget target;
  std::string reason;  // for a person
};

// Whether a blocker is a normal step, may be temporary, or needs an operator.
enum class BlockerKind { progress, unclear, obstacle };

// Why something that the placer wants is not so yet, for a person.
struct Blocker {
  std::optional<uint32_t> group;  // none: it concerns a node as a whole
  uint32_t node = 0;              // 0: none in particular
  std::string reason;             // "node-5 is being filled"; does not name the group
  BlockerKind kind = BlockerKind::unclear;
};

struct PlacerPlan {
  // As it should stand in the record `cluster`: it grows with the members where nobody gave it.
  uint32_t replication_factor = 0;
  std::vector<NewTarget> targets;  // to be written now
  std::vector<Blocker> blockers;
  size_t moves_waiting = 0;  // replicas that are to be filled once others are
  std::string rests;         // why replicas are not balanced; empty if they may be
  bool leaders_wait = false;  // for a node that has returned to catch up
};

// `seen` is one full round of reports of this leader's term. With too few groups in it nothing is
// planned.
PlacerPlan plan_targets(const ControlState& state, const Observations& seen, PlacerMemory* memory);

// Whether the group's configuration is the one that its target asks for.
bool has_arrived(const GroupTarget& target, const ObservedGroup& seen);

// How many live groups have not reached their target, or are about to get another.
uint64_t moving_groups(const ControlState& state, const Observations& observed,
                       const PlacerPlan& plan);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_PLACER_H_
