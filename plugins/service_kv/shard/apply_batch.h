// The engine I/O of one batch of log entries. It collects their writes, serves their reads from
// those writes or from the engine, and retries whatever the engine cannot take yet.
#ifndef GREY_SERVICE_KV_APPLY_BATCH_H_
#define GREY_SERVICE_KV_APPLY_BATCH_H_

#include <algorithm>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "grey/glue/bytes.h"
#include "grey/glue/ref.h"
#include "grey/state_machine.h"
#include "shard/arena.h"
#include "shard/engine_calls.h"
#include "shard/scanned_records.h"

namespace grey::kv {

class MachineObserver;

// The record of an engine key: at least `least` bytes of it, and up to `most` if memory allows.
struct Lookup {
  std::string key;
  uint64_t least = 0;
  uint64_t most = 0;
  bool exists = false;
  uint64_t size = 0;  // of the whole record
  Buffer value;       // shared, because an entry looks a large value up again after its fetch
};

// Combines the results of an entry's lookups: the first error, or else would_block if any gave it.
class Reads {
 public:
  // Returns whether this one has succeeded.
  bool add(Status status) {
    if (!status.ok() && (status_.ok() || status_.code == StatusCode::would_block)) status_ = status;
    return status.ok();
  }
  Status status() const { return status_; }

 private:
  Status status_ = ok_status();
};

// Continues the work after a would_block. Exactly one method is called for each.
class BatchOwner {
 public:
  // The reads have arrived: apply the current entry again.
  virtual void batch_fetched() = 0;
  // False postpones batch_fetched() for these large values to a later loop iteration.
  virtual bool may_evaluate(uint64_t /*bytes*/) { return true; }
  // The batch was written, or a read or the write failed.
  virtual void batch_ended(Status status) = 0;
  // See ApplyBatch::limit_retries().
  virtual void batch_cancelled() = 0;

 protected:
  ~BatchOwner() = default;
};

// On the group's loop.
class ApplyBatch final : private Task, private Completion {
 public:
  ApplyBatch(EngineCalls* engine, BatchOwner* owner);

  // Starts an empty batch.
  void begin(uint64_t expected_bytes);

  // Sees the batch's puts and erases, but not its range erases. would_block: the entry must change
  // nothing, look up the rest of its keys and return that status; then call fetch().
  Status lookup(std::string key, uint64_t least, uint64_t most, Lookup* out);
  Status lookup(std::string key, uint64_t most, Lookup* out) {
    return lookup(std::move(key), most, most, out);
  }
  // The current entry's lookups are probably for adjacent records, so they first share one scan.
  void expect_neighbours() {
    if (neighbours_ == Neighbours::none) neighbours_ = Neighbours::expected;
  }
  // The first page of a span, with the same view as lookup(). After would_block, call fetch(), and
  // then this again with the same span.
  Status scan(const ScanSpan& span, ScannedRecords* out);
  void fetch();
  // After fetch(): also reads a key that a later entry will look up, and the owner waits for both.
  // Errors are left to that lookup. False if `slots` has none free, or enough has been read.
  bool prefetch(std::string key, MachineObserver* slots);
  void forget_prefetched() { prefetched_.clear(); }
  // Lowers the limit on what the lookups of one entry keep beyond their `least`.
  void limit_fetches(uint64_t bytes) { max_fetched_bytes_ = std::min(max_fetched_bytes_, bytes); }
  // Drops what was fetched for the entry that has just been applied.
  void end_entry();

  // Memory that stays valid until the next begin().
  uint8_t* allocate(uint64_t size) { return arena_.take(size); }
  ByteView copy(ByteView bytes);
  uint64_t bytes() const { return arena_.used(); }
  // Bytes of values that the entries write without containing them.
  void add_rewritten(uint64_t bytes) { rewritten_bytes_ += bytes; }
  uint64_t rewritten_bytes() const { return rewritten_bytes_; }

  // The arguments must come from allocate() or copy().
  void put(ByteView key, ByteView value) { ops_.push_back({WriteKind::put, 0, key, value}); }
  void erase(ByteView key) { ops_.push_back({WriteKind::erase, 0, key, {nullptr, 0}}); }
  void erase_range(ByteView from, ByteView to) {
    ops_.push_back({WriteKind::erase_range, 0, from, to});
  }
  std::span<const WriteOp> operations() const { return ops_; }

  // Writes the batch atomically with its position. Committed entries must be applied, so a busy or
  // full engine gives would_block and is retried.
  Status write(AppliedState position);

  // Cancels the batch if the engine still refuses it at `deadline_ns`.
  void limit_retries(uint64_t deadline_ns) { retry_until_ns_ = deadline_ns; }
  bool out_of_retries() const { return engine_->loop()->now_ns() >= retry_until_ns_; }
  void close() { retry_->cancel(); }

  // Also true for the reads of a batch that has failed.
  bool has_reads_in_flight() const { return fetching_ != 0; }
  // The last write was refused for lack of disk space.
  bool engine_is_full() const { return engine_is_full_; }
  void forget_full_engine() { engine_is_full_ = false; }

 private:
  enum class Wait { nothing, reads, write, write_retry };
  struct Fetch;
  enum class Neighbours { none, expected, scanned };
  struct PageFetch;

  void fetched(Fetch* fetch, Status status, ByteView value);
  void page_fetched(PageFetch* fetch, Status status, std::span<const ScanItem> items, bool more);
  void scan_neighbours();
  void neighbours_fetched(PageFetch* fetch, Status status, std::span<const ScanItem> items,
                          bool more);
  void continue_reads();
  void keep_fetched(Lookup lookup, bool exists, ByteView value);
  void submit(Fetch* fetch);
  void submit(PageFetch* fetch);
  bool find_prefetched(Lookup* out) const;
  Status read_engine(Lookup* out);
  void remember_head(const Lookup& lookup);
  Status try_write();
  Status after_write(Status status);
  void run() noexcept override;                    // the retry timer
  void complete(Status status) noexcept override;  // of submit_write

  EngineCalls* const engine_;
  BatchOwner* const owner_;
  Ref<Timer> retry_;
  uint64_t retry_until_ns_ = UINT64_MAX;
  uint64_t generation_ = 0;  // counts begin(), so that late reads of a failed batch are ignored
  Wait wait_ = Wait::nothing;
  bool engine_is_full_ = false;

  std::vector<WriteOp> ops_;
  WriteBatch batch_{};
  Arena arena_;
  uint64_t rewritten_bytes_ = 0;
  // From engine key to index in ops_. Built on demand, because plain puts read nothing.
  std::unordered_map<std::string_view, uint32_t> overlay_;
  uint32_t overlaid_ = 0;  // the ops below it are in overlay_

  std::vector<Lookup> wanted_;
  Neighbours neighbours_ = Neighbours::none;
  std::vector<Lookup> unscanned_;  // sorted; they wait for the scan of the neighbours
  std::optional<ScanSpan> wanted_page_;
  std::optional<ScannedRecords> fetched_page_;
  uint32_t fetching_ = 0;
  std::unordered_map<std::string, Lookup> fetched_;
  uint64_t fetched_bytes_ = 0;  // beyond each lookup's `least`
  uint64_t max_fetched_bytes_ = 16 << 20;

  // The engine reads a whole record even for its header, and does not change during a batch.
  std::unordered_map<std::string, Lookup> large_heads_;
  std::unordered_map<std::string, Lookup> prefetched_;
  uint64_t unyielded_bytes_ = 0;  // read on the loop since the batch began or last waited
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_APPLY_BATCH_H_
