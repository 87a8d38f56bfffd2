// How a group comes to stand where the control state wants it: its leader takes one step from the
// configuration in force towards the target, looks again, and takes the next. Every step may be cut
// short by a crash or a new leader; whoever leads then goes on from what is in force.
//
// A pure function. The caller, on the group's loop, owes it one thing that no argument shows:
// **target and members were read after a read_index on the control group that was asked for in the
// term of `now`.** What an earlier leader of the group has acted on was read before this term
// began, so no step ever goes back to an older target. A copy that is merely at hand may be older,
// and the group would return to nodes that have dropped their data.
#ifndef GREY_SERVICE_KV_KEEPER_H_
#define GREY_SERVICE_KV_KEEPER_H_

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "grey/consensus.h"
#include "layout/control_state.h"

namespace grey::kv {

// How many entries a replica may lack and still get a vote: it has them within moments.
inline constexpr uint64_t kMaxLagOfNewVoter = 1000;

// A group as its leader sees it.
struct KeptGroup {
  GroupStatus status{};
  std::vector<ReplicaStatus> replicas;  // of the configuration in force
};

// A replica that the target wants as a voter and that cannot be one yet.
struct LateReplica {
  uint64_t replica_id = 0;
  uint32_t node = 0;
  bool away = false;    // it does not answer
  bool filled = false;  // by a snapshot; else it lacks `entries`
  uint64_t entries = 0;
};

struct KeeperStep {
  // To ask Group::reconfigure for, which answers `busy` where the term has just begun: look again
  // then. Empty: nothing can be done now.
  std::vector<ReplicaPlacement> replicas;
  // They are all that the target wants. Who leads first cannot be seen in `now`, so this step is
  // also returned when it was taken: ask for it once a term and generation, until it has completed.
  bool last = false;
  std::string waits_for;          // for a person, where `replicas` is empty
  std::vector<LateReplica> late;  // those it waits for, if it is that
};

// `members`: by number.
KeeperStep next_step(const KeptGroup& now, const GroupTarget& target,
                     const std::map<uint32_t, Member>& members);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_KEEPER_H_
