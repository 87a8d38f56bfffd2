// What a shard's group replicates: commands in order of the log become records in the engine.
//
// The outcome of a command depends on the commands before it and on nothing else: no clock, no
// local condition. Whatever the engine cannot take now is offered again, in order, until it can.
#ifndef GREY_SERVICE_KV_STATE_MACHINE_H_
#define GREY_SERVICE_KV_STATE_MACHINE_H_

#include <optional>
#include <vector>

#include "grey/consensus.h"
#include "grey/glue/plugin.h"
#include "grey/glue/ref.h"
#include "grey/state_serving.h"
#include "grey/state_size.h"
#include "grey/storage.h"
#include "shard/applied_clock.h"
#include "shard/applied_journal.h"
#include "shard/apply_batch.h"
#include "shard/command.h"
#include "shard/due_scan.h"
#include "shard/fence.h"
#include "shard/machine_observer.h"
#include "shard/prefix_usage.h"
#include "shard/revision.h"
#include "shard/sessions.h"
#include "shard/txn.h"
#include "shard/user_keys.h"
#include "shard/versioned/applied_keyspaces.h"

namespace grey::kv {

// What every proposal to these groups derives from: apply() leaves the command's result here.
class WriteProposal : public Proposal {
 public:
  KvCode code = KvCode::internal;
  uint32_t wanted_allowance = 0;  // in bytes, with kOverAllowance
  uint64_t revision = 0;  // written, or the one that a condition met; 0: the key is missing
                          // `code` is bad_request when the session's serial was another write's.
  Buffer value;           // of a transaction: its result (shard/txn.h)

 protected:
  ~WriteProposal() = default;
};

// Divides entries into batches and runs their handlers (command_handlers.h).
// All calls on the group's loop. Everything passed in outlives it.
class KvMachine final : public StateMachine,
                        private StateSize,
                        private StateServing,
                        private BatchOwner {
 public:
  KvMachine(Loop* loop, Storage* storage, uint32_t partition, AppliedState applied,
            MachineObserver* observer);

  void* extension(const char* interface_id) noexcept override;
  AppliedState applied() noexcept override { return applied_; }
  Status apply(const CommittedEntry* entries, uint32_t count, Completion* later) noexcept override;
  uint64_t durable_index() noexcept override;
  void make_durable(Completion* done) noexcept override;
  Status open_snapshot(SnapshotReader** out) noexcept override;
  Status begin_install(AppliedState state, ByteView label, SnapshotWriter** out) noexcept override;
  ByteView installed_label() noexcept override;
  void group_changed() noexcept override { observer_->machine_changed(); }
  // Of a put without condition and session, unless a lock may refuse it. A leader must not propose
  // a put behind its own unapplied prepare of the same key.
  bool foretell(const CommittedEntry* entry) noexcept override;

  // Whether the entry is a put that is applied without reading its key.
  bool is_blind_put(ByteView payload) const;

  // Call before stopping the group, which waits for the apply in progress: if the engine keeps
  // refusing it, it ends as `cancelled`. Its entries stay in the log.
  void limit_retries();
  // Ends retries after the group has stopped; the machine may be destroyed once `done` came, which
  // waits for what the engine was asked to do. `done` may come inside the call.
  void close(Completion* done) noexcept;

  // Reads the shard's clock and transaction table. machine_changed() follows.
  void load_metadata();
  // Reads the watch history's table when there is no entry to apply, which would load it.
  // machine_history_changed() follows, unless the engine is busy.
  void load_history();
  // The time of the shard, by the entries applied so far. Until it is known, nothing that expires
  // can be read.
  bool knows_time() const { return clock_.known(); }
  ShardTime time() const { return clock_.stored(); }
  // What is probably left of a key that is there, 1 or more: the log has the word.
  uint64_t time_left_ms(ShardTime expires) const { return clock_.time_left_ms(expires); }
  // See scan_due_keys().
  void find_due(ShardTime from, ShardTime now, DueDone done);

  const AppliedClock& clock() const { return clock_; }
  const AppliedTxns& txns() const { return txns_; }
  AppliedHistory& history() { return history_; }
  AppliedKeyspaces& keyspaces() { return keyspaces_; }
  RecentChanges& changes() { return changes_; }
  PrefixUsage& usage() { return usage_; }
  // The revision of the last entry that the engine has. Valid once txns() is known.
  uint64_t position() const { return position_; }
  // Of a view that has just been opened. Nothing while the offset is loading or changing.
  std::optional<uint64_t> revision_of(AppliedState view) const;
  // The cluster's RevisionStart::lead. Call it before the first apply().
  void set_floor_lead(uint64_t lead) { txns_.set_floor_lead(lead); }

  // A split has created the group. Call it before the first apply().
  void set_child() { is_child_ = true; }
  // Valid once txns() is known. It includes the batch that is being applied.
  const SplitState& split() const { return txns_.table().split; }
  bool is_sealed() const { return split().handover.phase == HandoverPhase::sealed; }
  // Whether it is too late for MachineObserver::machine_forks() to report the plan's fork.
  bool has_passed_fork(SplitPlanId plan) const;
  // False for a child until the engine has everything that it inherits.
  bool is_complete() const { return !is_child_ || intake_is_written_; }

  // The engine has no room for what is being applied: nothing is applied until it has.
  bool engine_is_full() const { return batch_.engine_is_full(); }

  // A snapshot replaced the partition: refreshes everything derived from applied entries.
  void installed(AppliedState state) noexcept;
  // Repeats the reads that an engine error has interrupted, the observer's too.
  void retry_reads();

 private:
  // The only list of the MachineParts. The clock precedes the transactions, whose observer may read
  // it.
  template <typename Visit>
  void for_each_part(Visit visit) {
    visit(usage_);
    visit(sessions_);
    visit(clock_);
    visit(txns_);
    visit(history_);
    visit(journal_);
    visit(keys_);
    visit(keyspaces_);
  }

  void begin_batch();
  Status proceed();
  Status apply_next();
  void prefetch();
  void enter_term(const CommittedEntry& entry);
  uint64_t revision(uint64_t term, uint64_t index) const;
  Status write_batch();
  Status finish_batch();
  void split_applied();
  Status open_view();
  Status next_batch();
  void resume(Status status);
  void abort_batch(Status status);
  void report_installed_sessions();
  void txns_loaded(Status status);
  void history_loaded(uint64_t revision, Status status, ByteView value);

  uint64_t state_bytes() noexcept override;
  bool is_serving() noexcept override { return observer_->is_live(); }
  void batch_fetched() override { resume(proceed()); }
  void batch_ended(Status status) override { resume(status.ok() ? finish_batch() : status); }
  void batch_cancelled() override;
  bool may_evaluate(uint64_t bytes) override { return observer_->may_evaluate(bytes); }

  AppliedState applied_;
  uint64_t position_ = revision_at(applied_.term, applied_.index);
  bool is_child_ = false;
  bool intake_is_written_ = false;
  MachineObserver* observer_;
  EngineCalls engine_;
  ApplyBatch batch_{&engine_, this};
  AppliedClock clock_{&engine_, &batch_, observer_, applied_.index == 0};
  AppliedTxns txns_{&engine_, &batch_, observer_, applied_.index == 0,
                    [this](Status status) { txns_loaded(status); }};
  RecentChanges changes_{position()};
  AppliedHistory history_{engine_.loop(), &batch_, applied_.index == 0};
  AppliedJournal journal_{&batch_, applied_.index == 0};
  UserKeys keys_{&batch_, &clock_, &txns_, &changes_, &history_};
  Sessions sessions_{&batch_, applied_.index == 0};
  AppliedKeyspaces keyspaces_;
  PrefixUsage usage_{&engine_, [this] { resume(write_batch()); }};

  bool loading_history_ = false;

  // The apply() in progress. entries_ is null when there is none.
  const CommittedEntry* entries_ = nullptr;
  uint32_t count_ = 0;
  // What goes to the engine in one batch: all of them, or those up to the next fence,
  // or until there is enough to write.
  uint32_t batch_begin_ = 0;
  uint32_t batch_end_ = 0;
  uint32_t next_ = 0;
  uint32_t prefetched_end_ = 0;  // prefetch() has looked at the entries before it
  uint64_t term_ = 0;  // of the last entry that was begun
  Completion* later_ = nullptr;
  bool awaits_txns_ = false;
  std::vector<EntryOutcome> outcomes_;

  // Retries a fence's view while the engine is busy.
  FunctionTask retry_view_{
      [this] { batch_.out_of_retries() ? batch_cancelled() : resume(open_view()); }};
  Ref<Timer> view_timer_;
  uint64_t view_by_ns_ = 0;
  bool awaits_view_ = false;

  bool has_unfinished_install_ = false;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_STATE_MACHINE_H_
