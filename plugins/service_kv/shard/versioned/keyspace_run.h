// What the steps of one keyspace command share: its reads, its budget and its outcome.
#ifndef GREY_SERVICE_KV_SHARD_VERSIONED_KEYSPACE_RUN_H_
#define GREY_SERVICE_KV_SHARD_VERSIONED_KEYSPACE_RUN_H_

#include <algorithm>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

#include "runtime/async.h"
#include "shard/apply_batch.h"
#include "shard/txn_table.h"
#include "shard/versioned/keyspace_keys.h"
#include "shard/versioned/keyspace_ops.h"
#include "shard/versioned/keyspace_reply.h"

namespace grey::kv {

// What visiting a key costs of an allowance. Part of the log's meaning: never change it.
inline constexpr uint64_t kVisitedKeyBytes = 64;
// What an entry with the whole allowance may read. The same applies.
inline constexpr uint64_t kMaxEntryReadBytes = 256 << 20;

// A run is either part of a log entry, where all replicas must reach the same outcome however
// their engines divide a scan into pages, or *live*: a read beside which entries are applied.
//
// After the first refusal or fault, reads return nothing, and the steps must change nothing more.
class KeyspaceRun {
 public:
  struct Setting {
    ApplyBatch* batch;
    const TxnTable* txns;
    bool is_live;
    bool wants_reply = true;
    uint64_t allowance_bytes = UINT64_MAX;  // of a live run; see request/result_memory.h
  };

  KeyspaceRun(const Setting& setting, KeyspaceCommand decoded);

  // Takes the coroutine that evaluates the command. These two return would_block if the batch must
  // fetch, ok when the outcome is known, or the engine's fault.
  Status start(Async<> steps);
  Status resume();

  // Calls `read` until it does not return would_block.
  template <typename Read>
  Async<> repeat(const Read& read) {
    while (!is_stopped()) {
      fault_ = read();
      if (fault_.code != StatusCode::would_block) break;
      fault_ = ok_status();
      Fetched fetched{{}, this};
      co_await fetched;
    }
    setting_.batch->end_entry();
  }
  // Empty if there is no such record.
  Async<> get(const std::string& engine_key, uint32_t value_bytes, std::string* out);
  Async<> scan_page(const ScanSpan& span, ScannedRecords* out);
  // Exactly the first `limit` records, if there are so many. `out->end` is then below the span's.
  Async<> scan(const ScanSpan& span, ScannedRecords* out);
  Async<> load_state(KeyspaceState* out);
  // For a live run after a read at `revision`: sets `latest`, or refuses if that is compacted.
  Async<> check_latest(int64_t revision, int64_t* latest);

  // The arguments of the command, which has the verb of this type from keyspace_ops.h.
  template <typename Command>
  Command arguments() const {
    return keyspace_op::as<Command>(command.first());
  }

  // Refuses if the revision is compacted.
  void require_history(int64_t revision);
  // Refuses if the bytes are malformed.
  Version version_of(std::string_view bytes);
  // A user's key as the client knows it.
  ByteView client_key(std::string_view key) const {
    return view_of(key.substr(command.root.size() + 1));
  }

  // What an entry may still read within its allowance; UINT64_MAX if it has none.
  uint64_t unspent_bytes() const {
    return has_allowance() ? readable_bytes_ - std::min(readable_bytes_, spent_bytes_) : UINT64_MAX;
  }
  bool has_allowance() const { return readable_bytes_ != UINT64_MAX; }
  bool has_whole_allowance() const { return has_allowance() && allowance_bytes_ == UINT64_MAX; }

  // These four refuse a run that exceeds its budget. Their totals must not depend on the pages.
  void spend(uint64_t bytes);
  void visit_keys(uint64_t count);
  void visit_bytes(uint64_t bytes);
  void hold(uint64_t bytes);
  void release(uint64_t bytes) { held_bytes_ -= bytes; }
  bool can_hold(uint64_t bytes) const { return held_bytes_ + bytes <= byte_limit(); }

  void refuse(KvCode code) {
    if (!is_stopped()) code_ = code;
  }
  bool is_stopped() const { return code_ != KvCode::ok || !fault_.ok(); }
  bool is_live() const { return setting_.is_live; }
  const TxnTable& shard() const { return *setting_.txns; }
  uint64_t intact_since() const { return setting_.txns->intact_since; }
  KvCode code() const { return code_; }
  // Not 0: the run exceeds its allowance, and another attempt should have this one.
  uint64_t wanted_bytes() const { return wanted_bytes_; }
  uint64_t read_bytes() const { return read_bytes_; }

  const KeyspaceCommand command;
  KeyspaceState state;
  KeyspaceReplyWriter reply;

 private:
  struct Fetched : std::suspend_always {
    KeyspaceRun* run;
    void await_suspend(std::coroutine_handle<> own) const noexcept { run->waiting_ = own; }
  };

  uint64_t byte_limit() const { return is_live() ? command.result_bytes : kMaxEntryBytes; }
  Status progress() const;
  void exceed_allowance(uint64_t bytes);

  const Setting setting_;
  uint64_t allowance_bytes_;
  uint64_t readable_bytes_ = UINT64_MAX;
  KvCode code_ = KvCode::ok;
  Status fault_ = ok_status();
  uint64_t visited_keys_ = 0;
  uint64_t visited_bytes_ = 0;
  uint64_t held_bytes_ = 0;
  uint64_t spent_bytes_ = 0;
  uint64_t wanted_bytes_ = 0;
  uint64_t read_bytes_ = 0;
  std::coroutine_handle<> waiting_;
  Async<> steps_;  // last, because its frames refer to the other members
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_SHARD_VERSIONED_KEYSPACE_RUN_H_
