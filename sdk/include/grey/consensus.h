// Kind "consensus": replicated logs. One group is one log with one state machine on each replica; a
// group lives on one loop, and every method and callback of it runs there.
//
// Raft (Ongaro, "Consensus: Bridging Theory and Practice", 2014) is the reference for the terms.
// The algorithm is the plugin's choice, within these rules:
//
// - Indexes. A log begins at index 1, or at GroupOptions::begin_index + 1, and has no gaps. The
//   index of a committed entry is never reused: clients see it as a revision.
// - Terms. Terms are at least 1 (and GroupOptions::begin_term) and never decrease along a log. A
//   term has at most one leader, and a replica that becomes leader, also after a restart, has a
//   greater term than every earlier leader. Terms from 3 * 2^30 on are reserved for GroupRecovery.
// - Durability. An entry is committed only when it is synced on a write quorum, so that it survives
//   a power failure. Only committed entries are applied or reported as committed.
// - Replay. The state machine may lose whatever is above its durable_index(). The plugin keeps
//   those entries, and after a restart applies them again with the same content.
// - Corruption. A plugin may discard a torn write that it never acknowledged. If it has lost
//   anything else, or if StateMachine::applied() is beyond the end of the log or before its
//   beginning, the replica must not serve or vote until other replicas have repaired it.
//   A power failure can cause this if an entry is applied before the local log has synced it. It is
//   not corruption right after an install: see StateMachine::installed_label().
// - Files. A plugin keeps them in the directory that has its name, below the data directory.
// - Configurations. A plugin may support only some, such as a single replica. It refuses the others
//   with `unsupported`, in open_group() and Group::reconfigure(). If it supports no change of
//   members at all, it should also implement FixedMembership (fixed_membership.h).
// - Splits. Even with fixed membership, a shard split needs empty replicas. A node that was down
//   may open one of a new group's first replicas without `replicas`; it must learn the
//   configuration from its group, and no reconfigure() adds it. To delete the old group, each node
//   stops its replica, opens an empty one in its place, stops that and calls drop_group().
// - Timing. The election timeout in these headers is the setting `consensus.election_timeout`.
//
// These interfaces are optional:
//
//   Interface (header)                Of      Without it
//   GroupLog (group_log.h)            Group   a stale backup fails while entries are unapplied
//   GroupRebuild (group_rebuild.h)    Group   a corrupt state is not rebuilt online
//   GroupRecovery (group_recovery.h)  Group   `greyctl recover` cannot restore a lost quorum
//   Maintenance (maintenance.h)       Plugin  `greyctl fsck` and `repair` skip the log
//   LogRecord (maintenance.h)         Plugin  `greyctl fsck` does not compare log and engine
//   LogRemains (accepted_loss.h)      Plugin  `greyctl repair --accept-loss` is unavailable
#ifndef GREY_CONSENSUS_H_
#define GREY_CONSENSUS_H_

#include "grey/bytes.h"
#include "grey/group.h"
#include "grey/loop.h"
#include "grey/plugin.h"
#include "grey/state_machine.h"
#include "grey/status.h"

namespace grey {

inline constexpr uint32_t kControlGroup = 0;  // shard s is group s + 1

// A flag in GroupOptions::flags, which a plugin may ignore. The group was created after this
// process had started, so a log that was corrupt before then never held a vote or an entry of it.
inline constexpr uint32_t kGroupIsNew = 1;

// Frozen despite `struct_size`, because LogRemains::begin_anew() takes an array of it. Borrowed,
// like `replicas`, until open_group() returns.
struct GroupOptions {
  uint32_t struct_size;
  uint32_t group;       // kControlGroup, or shard + 1
  uint64_t replica_id;  // of this node's replica
  // The first configuration of the group, the same at each of its first replicas; ignored where the
  // replica has a log. None: an empty replica that waits until a leader adds it (reconfigure).
  const ReplicaPlacement* replicas;
  uint32_t replica_count;
  uint32_t write_quorum;  // commit needs max(majority, min(write_quorum, voters))
  uint32_t read_quorum;   // likewise for the round that confirms a read
  union {
    uint32_t flags;     // 0 or kGroupIsNew; ignore unknown bits
    uint32_t reserved;  // its name before SDK 1.2
  };
  // The group begins with a state that its first replicas hold already, in place of an empty one:
  // as if it had been applied up to here. Zeros: it does not. Ignored where the replica has a log.
  uint64_t begin_index;
  uint64_t begin_term;
};

// What is left of a replica in its node's log.
enum class ReplicaLog : uint32_t {
  none = 0,     // there never was one
  kept = 1,     // it belongs to its group, waits to be added, or has not heard of its removal
  removed = 2,  // its group has removed it for good, and its log has gone. Its state may be there
  dropped = 3,  // nothing but its id, by drop_group
};

class Consensus : public Object {
 public:
  static constexpr char kInterfaceId[] = "grey.consensus/1";

  // The loop that owns a group: fixed for the life of the process. Any thread, after start.
  virtual uint32_t loop_of(uint32_t group) noexcept = 0;

  // The id of the replica that this node's log knows for the group; 0: of none, or the log cannot
  // be read, and then open_group() fails. `left`, if not null, tells what is left of it. Also
  // before the group is opened, so that a node opens what it has, whatever others believe. Any
  // thread, after start.
  virtual uint64_t replica_of(uint32_t group, ReplicaLog* left) noexcept = 0;

  // Opens this node's replica, restored from the log where there is one. On loop_of(group). `out`
  // gets one reference. A stopped replica opens again only in a later process, one that was dropped
  // never (`failed_precondition`). But another may be opened in its place at once, with a greater
  // id, no `replicas` and a state machine that holds nothing: the earlier one's log is dropped for
  // good before the new one says anything. Do so only when the earlier one was removed, by its own
  // status or by a change that completed, or when its whole group has ended. The plugin cannot
  // verify that, and must trust the caller.
  //
  // Must not block. Of `machine` it may call only applied(), durable_index() and installed_label():
  // replay begins after it has returned. `unsupported`: the plugin cannot run the first
  // configuration, and nothing was stored. On every failure `error` tells the operator what to do.
  virtual Status open_group(const GroupOptions* options, StateMachine* machine, Group** out,
                            ErrorText* error) noexcept = 0;

  // Forgets a replica that is not open (stop() has completed, or it was never opened): nothing of
  // its log stays but the id, which is never opened again. On loop_of(group); `done` completes
  // once, later, on that loop. Ok: durable, also where it was so before or a later replica has
  // taken its place. `not_found`: the log does not know of it. `failed_precondition`: it is open,
  // or its group has not removed it and its log holds something: only a group gives up its members.
  // `failed`, `cancelled`, `unknown_outcome`: ask again after the next start.
  //
  // What the state machine holds is the caller's, and is to go first: until the log is dropped,
  // replica_of() tells that some of it may be left. Where damage took the log, an empty one says
  // nothing about it: StateMachine::applied() does.
  virtual void drop_group(uint32_t group, uint64_t replica_id, Completion* done) noexcept = 0;

 protected:
  ~Consensus() = default;
};

}  // namespace grey

#endif  // GREY_CONSENSUS_H_
