// What a consensus group replicates: the state machine of a service, and its entries.
#ifndef GREY_STATE_MACHINE_H_
#define GREY_STATE_MACHINE_H_

#include "grey/bytes.h"
#include "grey/loop.h"
#include "grey/object.h"
#include "grey/snapshot.h"
#include "grey/status.h"

namespace grey {

class Proposal;

// One committed entry of the group, to be applied. `timestamp_ms` is the leader's clock, monotone
// per group: the only time a state machine knows. `proposal` is what this node's proposer gave with
// the entry, or null when it was proposed elsewhere or before a restart: put the command's result
// there, Proposal::resolved follows.
//
// `timestamp_ms` is in milliseconds since 1970. It is stored with the entry, and does not decrease
// across restarts, truncation or a change of leader. An entry that the plugin appends for itself,
// such as a new leader's first entry or a configuration, is applied with an empty payload and no
// proposal. Frozen: it is passed in arrays.
struct CommittedEntry {
  uint64_t index;
  uint64_t term;
  uint64_t timestamp_ms;
  BufferRef payload;
  Proposal* proposal;
};

// What a group replicates. Implemented by a service; borrowed from open_group until the group's
// stop() has completed. All calls on the group's loop.
class StateMachine : public Handler {
 public:
  // What the engine held when the group was opened: entries above it are applied again.
  virtual AppliedState applied() noexcept = 0;

  // Applies entries in order of index, without gaps. Ok: done now. `would_block`: `later` completes
  // once when they are applied; no further call before. Anything else (or such a completion): the
  // state machine cannot go on, and the replica stops as `failed`. Entries and payloads are
  // borrowed until the answer, or until `later`. `count` is at least 1, and the first entry is the
  // one after applied().
  virtual Status apply(const CommittedEntry* entries, uint32_t count,
                       Completion* later) noexcept = 0;

  // The highest index whose effects survive a crash. The log is kept above it. It also advances
  // without make_durable() and without notice. With a volatile engine it may never advance.
  virtual uint64_t durable_index() noexcept = 0;
  // Asks for durable_index() to reach what is applied now; completes when it has. This can
  // flush the whole engine, so ask only when the log has to shrink. A failure is not fatal.
  virtual void make_durable(Completion* done) noexcept = 0;

  // Snapshots are for the plugin's use: one that never transfers state need not call these.
  // `out` gets one reference. A view of the state as applied now. `busy`, here and of
  // begin_install: nothing was done, and it is asked again later.
  virtual Status open_snapshot(SnapshotReader** out) noexcept = 0;
  // Begins to replace the state by that of a leader at `state`. No apply() until the writer was
  // committed or released. `label` (copied) is the consensus' own record of the snapshot, kept with
  // the state it was installed with.
  virtual Status begin_install(AppliedState state, ByteView label,
                               SnapshotWriter** out) noexcept = 0;
  // The label of the snapshot that was installed last; empty when none was. Borrowed until the next
  // install. After a crash between SnapshotWriter::commit() and the plugin's next write, applied()
  // is ahead of the log. The label must therefore hold all that the log needs to continue from
  // there, such as the position, its timestamp and the configuration.
  virtual ByteView installed_label() noexcept = 0;

  // The replica's term, leader or condition changed (see Group::status). Due after every change of
  // role, term, leader or configuration, after an install, and when the replica fails or is
  // removed: waiting requests are retried then. Not due when only an index or `current_at_ns`
  // advances. Extra calls are harmless.
  virtual void group_changed() noexcept = 0;

  // `entry` is committed and waits to be applied, like others before it. True: its result depends
  // on none of them, and stands in its proposal now. The proposer is told at once, and apply() gets
  // the entry later, without a proposal. An optimization that the plugin need not use. Only for an
  // entry that has a proposal.
  virtual bool foretell(const CommittedEntry* entry) noexcept {
    (void)entry;
    return false;
  }

 protected:
  ~StateMachine() = default;
};

}  // namespace grey

#endif  // GREY_STATE_MACHINE_H_
