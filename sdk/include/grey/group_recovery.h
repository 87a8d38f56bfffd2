// Recovery of a consensus group that has permanently lost its quorum. An optional interface of
// Group: query the group for it. Every method runs on the group's loop.
#ifndef GREY_GROUP_RECOVERY_H_
#define GREY_GROUP_RECOVERY_H_

#include "grey/consensus.h"

namespace grey {

// What recovery needs to know about a replica in addition to GroupStatus. Grows at the end only,
// and is filled like GroupStatus.
struct RecoveryStatus {
  uint32_t struct_size;
  uint32_t intact;    // 1: the log has every entry that this replica acknowledged, so it votes
  uint32_t eligible;  // 1: it may start an election
  uint32_t settling;  // 1: it is starting or installing a snapshot; ask again shortly
  uint64_t last_term;
  uint64_t last_timestamp_ms;   // of the last entry, by its leader's clock; 0: unknown
  uint64_t heard_commit_index;  // the highest that a leader announced; can exceed the last index
};

// Grows at the end only: read no field beyond `struct_size`.
struct ForceOptions {
  uint32_t struct_size;
  uint32_t replica_count;
  // The new configuration: this replica as the only voter, and any number of learners.
  const ReplicaPlacement* replicas;
  uint64_t retired;     // no id up to this one can join later, unless it is in `replicas`
  uint64_t term;        // every entry from now on has at least this term
  uint64_t last_term;   // the log must end with an entry of this term
  uint64_t last_index;  // and this index; both are 0 for an empty replica
};

class GroupRecovery : public Object {
 public:
  static constexpr char kInterfaceId[] = "grey.group.recovery/1";

  virtual void inspect(RecoveryStatus* out) noexcept = 0;

  // Replaces the configuration without a quorum. Once that is durable the replica elects itself
  // and commits its whole log. Entries that only other replicas have are lost. The caller must
  // ensure that the omitted voters never run again, and must force only one replica of a group.
  //
  // Ok: started; Group::status shows the result. Otherwise nothing changed: `failed_precondition`
  // (the log ends elsewhere or is not intact), `busy` (the replica has a leader or is settling),
  // `no_space`, `invalid_argument`. `options` is borrowed until the call returns.
  virtual Status force(const ForceOptions* options) noexcept = 0;

 protected:
  ~GroupRecovery() = default;
};

}  // namespace grey

#endif  // GREY_GROUP_RECOVERY_H_
