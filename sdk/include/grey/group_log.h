// Read access to a replica's log, uncommitted entries included. An optional interface of Group:
// query the group for it. Every method runs on the group's loop.
#ifndef GREY_GROUP_LOG_H_
#define GREY_GROUP_LOG_H_

#include "grey/consensus.h"

namespace grey {

class LogEntriesDone {
 public:
  // The entries are in the form that StateMachine::apply takes, but may be uncommitted. They are
  // borrowed until the call returns. A `count` of 0 with an ok status is the end of the log.
  virtual void entries(Status status, const CommittedEntry* entries, uint32_t count) noexcept = 0;

 protected:
  ~LogEntriesDone() = default;
};

class GroupLog : public Object {
 public:
  static constexpr char kInterfaceId[] = "grey.group.log/1";

  // Reads a bounded batch of the entries that follow the one with this index and term. Calls `done`
  // once, never inside the call. `not_found`: the log was compacted or overwritten at that
  // position. `cancelled`: the replica has stopped.
  virtual void read_after(uint64_t index, uint64_t term, LogEntriesDone* done) noexcept = 0;

  // When the newest entry was written, by its leader's wall clock; 0: unknown.
  virtual uint64_t last_timestamp_ms() noexcept = 0;

 protected:
  ~GroupLog() = default;
};

}  // namespace grey

#endif  // GREY_GROUP_LOG_H_
