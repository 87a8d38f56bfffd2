// How a cluster of one node goes on without what it has lost: `greyctl repair --accept-loss`. Where
// other nodes have it they bring it back, and nothing of this is asked for.
//
// The service brings the storage engine as far as the log still goes, and lets all groups begin
// anew behind any index that an entry ever had: so no revision is given out twice. Everything here
// blocks, after Maintenance::repair(). Killed half-way, it can be done again.
//
// All interfaces here are optional and are obtained from Plugin::query() of a plugin that has not
// been started. The rules for threads and arguments in grey/maintenance.h apply. Accepting a loss
// requires both LossAcceptance and LogRemains.
#ifndef GREY_ACCEPTED_LOSS_H_
#define GREY_ACCEPTED_LOSS_H_

#include "grey/consensus.h"
#include "grey/maintenance.h"
#include "grey/state_machine.h"

namespace grey {

// What is left of one group's log. Grows at the end only.
struct GroupRemains {
  uint32_t struct_size;
  uint32_t group;
  uint64_t first_index;    // of the entries that are there; those before it are gone
  uint64_t last_index;     // first_index - 1: there are none
  uint64_t reached_index;  // no entry behind it was ever acknowledged
  uint64_t term;           // the highest that is known
  // Of the leader's clock, since 1970: when the last entry that is gone at the beginning was
  // written, and the last one that is there. 0: not known.
  uint64_t begin_ms;
  uint64_t end_ms;
};

// Implemented by the caller of LogRemains::read(), and called on its thread before it returns.
class RemainsReader {
 public:
  // Each group that the log knows. What is not ok ends the reading.
  virtual Status group(const GroupRemains* remains) noexcept = 0;
  // Its entries, in order and without gaps, in as many calls as it takes. Borrowed.
  // They follow the group() call that they belong to. `proposal` is null, and the payload is empty
  // for entries that the consensus plugin wrote for itself. A failure ends the reading.
  virtual Status entries(const CommittedEntry* entries, uint32_t count) noexcept = 0;

 protected:
  ~RemainsReader() = default;
};

// Answered by a consensus plugin.
// The service obtains it from Host::interface_of(), so list it in `provides`.
class LogRemains : public Object {
 public:
  static constexpr char kInterfaceId[] = "grey.log_remains/1";

  // Changes nothing, and may be called before a repair. `failed_precondition` when another node has
  // a replica of one of the groups.
  // It may be the first call on this instance. Returns the reader's failure, if there is one.
  virtual Status read(RemainsReader* reader) noexcept = 0;
  // The groups' logs are empty, count as whole and go on behind `begin_index`, durably.
  // Each element names this node's replica as the group's only one. Its configuration,
  // `begin_index` and `begin_term` replace those of an existing log. The storage engine is already
  // durable at that position. The array's elements always have the SDK 1.1 layout of GroupOptions.
  virtual Status begin_anew(const GroupOptions* groups, uint32_t count) noexcept = 0;

 protected:
  ~LogRemains() = default;
};

// Answered by a storage engine that can keep what is readable of damaged files. Without it, and
// where others have the data, Maintenance::repair() moves them away.
class Salvage : public Object {
 public:
  static constexpr char kInterfaceId[] = "grey.salvage/1";

  // In place of Maintenance::repair().
  // Called only on an engine that also provides Maintenance. Afterwards start() must succeed.
  virtual Status salvage(Examiner* examiner, ErrorText* error) noexcept = 0;

 protected:
  ~Salvage() = default;
};

// Answered by a service.
class LossAcceptance : public Object {
 public:
  static constexpr char kInterfaceId[] = "grey.loss_acceptance/1";

  // Tells `examiner` what may be missing, as findings of the kind `none`. Unless `only_tell`, the
  // node serves what is left from its next start on. `failed_precondition`, and nothing was done,
  // when the cluster has other members.
  // With `only_tell` it is called before any repair, must change nothing, and the storage engine
  // may be unavailable. Otherwise the engine has been started. `error` explains every failure.
  virtual Status accept(bool only_tell, Examiner* examiner, ErrorText* error) noexcept = 0;

 protected:
  ~LossAcceptance() = default;
};

}  // namespace grey

#endif  // GREY_ACCEPTED_LOSS_H_
