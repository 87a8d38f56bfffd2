// What a shard's group replicates: commands in order of the log become records in the engine.
//
// The outcome of a command depends on the commands before it and on nothing else: no clock, no
// local condition. Whatever the engine cannot take now is offered again, in order, until it can.
#ifndef GREY_SERVICE_KV_STATE_MACHINE_H_
#define GREY_SERVICE_KV_STATE_MACHINE_H_

#include <functional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "grey/draft/consensus.h"
#include "grey/glue/ref.h"
#include "grey/storage.h"
#include "shard/arena.h"
#include "shard/command.h"
#include "shard/fence.h"
#include "shard/machine_observer.h"
#include "shard/shard_clock.h"
#include "shard/txn.h"
#include "shard/value_record.h"

namespace grey::kv {

// What every proposal to these groups derives from: apply() leaves the command's result here.
class WriteProposal : public Proposal {
 public:
  KvCode code = KvCode::internal;
  uint64_t revision = 0;  // written, or the one that a condition met; 0: the key is missing
                          // `code` is bad_request when the session's serial was another write's.
  Buffer value;           // of a transaction: its result (shard/txn.h)

 protected:
  ~WriteProposal() = default;
};

// Whether the entry is a put that is applied without reading its key.
bool is_plain_put(ByteView payload);

// All calls on the group's loop. Everything passed in outlives it.
class KvMachine final : public StateMachine, private Task, private Completion {
 public:
  KvMachine(Loop* loop, Storage* storage, uint32_t partition, AppliedState applied,
            MachineObserver* observer);
  ~KvMachine();

  AppliedState applied() noexcept override { return applied_; }
  Status apply(const CommittedEntry* entries, uint32_t count, Completion* later) noexcept override;
  uint64_t durable_index() noexcept override;
  void make_durable(Completion* done) noexcept override;
  Status open_snapshot(SnapshotReader** out) noexcept override;
  Status begin_install(AppliedState state, ByteView label, SnapshotWriter** out) noexcept override;
  ByteView installed_label() noexcept override { return storage_->import_label(partition_); }
  void group_changed() noexcept override { observer_->machine_changed(); }
  // Of a put without condition and session: its entry's index is the revision.
  bool foretell(const CommittedEntry* entry) noexcept override;

  // Call before stopping the group, which waits for the apply in progress: if the engine keeps
  // refusing it, it ends as `cancelled`. Its entries stay in the log.
  void limit_retries() { retry_until_ns_ = loop_->now_ns() + kStopPatienceNs; }
  // Ends retries after the group has stopped; the machine may be destroyed once `done` came, which
  // waits for what the engine was asked to do. `done` may come inside the call.
  void close(Completion* done) noexcept;

  // The time of the shard, by the entries applied so far. Before the engine has told it nothing
  // that expires can be judged: machine_changed() follows learn_time().
  void learn_time();
  bool knows_time() const { return clock_known_; }
  ShardTime time() const { return time_; }
  // What is probably left of a key that is there, 1 or more: the log has the word.
  uint64_t time_left_ms(ShardTime expires) const;
  // The first keys whose time is over between `from` and `now`, both inclusive, and when the next
  // one is due (0: none).
  using DueDone = std::function<void(Status, std::vector<DueKey> due, ShardTime next)>;
  void find_due(ShardTime from, ShardTime now, DueDone done);

  // The engine has no room for what is being applied: nothing is applied until it has.
  bool engine_is_full() const { return engine_is_full_; }

  // A snapshot replaced the partition: refreshes everything derived from applied entries.
  void installed(AppliedState state) noexcept;
  // Repeats the reads that an engine error has interrupted, the observer's too.
  void retry_reads();

 private:
  static constexpr uint64_t kBusyRetryNs = 2'000'000;
  static constexpr uint64_t kStopPatienceNs = 3'000'000'000;

  struct Current {
    bool exists = false;
    uint64_t revision = 0;
    ShardTime timer = 0;  // that the key has; 0: none
  };
  struct Outcome {
    KvCode code = KvCode::ok;
    uint64_t revision = 0;
    Buffer value = {};
  };
  // What stands under an engine key: `least` bytes of it, and as many of `most` as there is room
  // for.
  struct Lookup {
    std::string key;
    uint64_t least = 0;
    uint64_t most = 0;
    bool exists = false;
    uint64_t size = 0;  // of all of it
    std::string value;
  };
  struct Fetch;
  struct ClockRead;
  struct DueScan;
  struct Session {
    SessionRecord record;
    uint64_t generation = 0;  // in which it stands; 0: nowhere
    // Of a new client: the bucket with its name.
    std::string names_key;
    std::string names;
  };

  void begin_batch();
  Status proceed();
  Status step();
  Status open_view();
  Status go_on();
  Status execute(const Command& command);
  Status find_current(const Command& command, Current* current);
  void fetch();
  void carry_out(const Command& command, const Current& current);
  Status execute_txn(ByteView payload);
  Status lookup(std::string key, uint64_t most, Lookup* out) {
    return lookup(std::move(key), most, most, out);
  }
  Status lookup(std::string key, uint64_t least, uint64_t most, Lookup* out);
  Status write();
  Status finish();
  void try_again(StatusCode why);
  void resume(Status status);
  void abort_batch(Status status);
  void put(ByteView key, ByteView value);
  void put_record(ByteView key, const ValueRecord& record);
  void drop_timer(ByteView key, ShardTime expires);
  ByteView keep(ByteView bytes);
  ByteView engine_key(ByteView key);

  // Sessions (state_machine_sessions.cc).
  Status load_sessions();
  void report_installed_sessions();
  void advance_sessions(uint64_t timestamp_ms);
  Status execute_once(const Command& command);
  Status find_session(const ClientId& client, Session* out);
  Status greet(const CommandSession& tag, Session* session);
  void erase_between(const std::string& from, const std::string& to);
  void keep_session(const ClientId& client, Session* session);
  void keep_session_table();

  // Time (state_machine_time.cc).
  void clock_read(uint64_t number, Status status, ShardTime now);
  void know_clock(ShardTime now);
  Status load_clock();
  void advance_clock(ShardTime stamp);
  void keep_clock();
  bool has_expired(ShardTime expires) const { return expires != 0 && expires <= clock_; }
  ShardTime expiry_of(uint64_t ttl_ms) const;
  Status execute_sweep(ByteView payload);

  void run() noexcept override;                    // the retry timer
  void complete(Status status) noexcept override;  // submit_write
  void fetched(Lookup* lookup, Status status, ByteView value);
  bool engine_answered();
  bool operation_ended() { return engine_answered() && entries_; }

  Loop* loop_;
  Storage* storage_;
  const uint32_t partition_;
  AppliedState applied_;
  MachineObserver* observer_;
  Ref<Timer> retry_;

  // The apply() under way. entries_ is null when there is none.
  const CommittedEntry* entries_ = nullptr;
  uint32_t count_ = 0;
  // What goes to the engine in one batch: all of them, or those up to the next fence,
  // or until there is enough to write.
  uint32_t batch_begin_ = 0;
  uint32_t batch_end_ = 0;
  uint32_t next_ = 0;
  Completion* later_ = nullptr;
  uint64_t retry_until_ns_ = UINT64_MAX;
  bool engine_is_full_ = false;  // said of the apply under way
  std::vector<Outcome> outcomes_;
  std::vector<WriteOp> ops_;
  WriteBatch batch_{};
  Arena arena_;  // what ops_ points into
  // What this batch made of keys already, filled only when a command asks for the current state.
  std::unordered_map<std::string_view, uint32_t> overlay_;  // engine key to index in ops_
  uint32_t overlaid_ = 0;                                   // ops_ below it are in overlay_
  // What the engine has to be waited for, for the entry next_, which is begun again afterwards: an
  // entry changes nothing before all that it asks for is there.
  std::vector<Lookup> wanted_;
  uint32_t fetching_ = 0;
  std::unordered_map<std::string, Lookup> fetched_;
  uint64_t fetched_bytes_ = 0;
  uint64_t answer_room_ = 0;  // for what transactions of this apply() answer with
  bool writing_ = false;      // submit_write is under way
  uint64_t view_by_ns_ = 0;
  bool opening_view_ = false;  // the engine was busy when it was asked for a fence's

  SessionTable sessions_;
  bool sessions_loaded_ = false;
  bool sessions_changed_ = false;  // in this batch
  SessionCounts session_counts_;   // of this batch

  ShardTime clock_ = 0;  // as of the entry that is being carried out
  bool clock_known_ = false;
  ShardTime time_ = 0;  // as of what the engine has
  uint64_t time_since_ns_ = 0;
  uint64_t clock_reads_ = 0;   // that the engine was asked for; the latest counts
  bool clock_wanted_ = false;  // and the engine was busy
  bool clock_told_ = false;    // in this batch
  ShardTime soonest_ = 0;      // that this batch has given to a key; 0: none

  uint32_t engine_operations_ = 0;
  bool closed_ = false;
  Completion* close_done_ = nullptr;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_STATE_MACHINE_H_
