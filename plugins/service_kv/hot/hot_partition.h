// One partition as its replica sees it: pending writes, then the cache, then the engine.
#ifndef GREY_SERVICE_KV_HOT_HOT_PARTITION_H_
#define GREY_SERVICE_KV_HOT_HOT_PARTITION_H_

#include <atomic>
#include <memory>

#include "hot/hot_metrics.h"
#include "hot/pending_writes.h"
#include "runtime/scope.h"

namespace grey::kv {

inline constexpr uint64_t kWriteBackDelayNs = 250'000'000;

// What the partitions of one event loop share.
struct HotResources {
  HotResources(Loop* loop, Storage* storage, uint64_t bytes);

  Storage* const engine;
  StorageLimits limits{};
  Scope scope;
  const uint64_t max_pending_bytes;
  HotUsage usage;
  RecordCache cache;  // always equal to the engine
};

// On the partition's loop. Methods that are named like those of Storage have the same contract.
class HotPartition {
 public:
  HotPartition(HotResources* shared, uint32_t number);

  Status try_write(const WriteBatch& batch);
  void submit_write(const WriteBatch* batch, Completion* done);
  Status try_get(ByteView key, ValueSink* sink);
  void submit_get(ByteView key, ValueDone* done);
  void submit_scan(const ScanRequest* request, ScanDone* done);
  Status open_view(StorageView** out);
  Status begin_import(uint64_t index, uint64_t term, ByteView label, StorageImport** out);
  void submit_drop(Completion* done);
  // Any thread, while the partition is not written.
  Status open_partition(PartitionState* state) const;

  // Passes the pending writes to the engine as one batch. After an error they stay pending, and
  // later writes fail until this has succeeded.
  Status write_back();
  // Counts the position as a record.
  size_t pending_records() const { return pending_ ? pending_->size() + 1 : 0; }
  // Once for each series of failed write-backs, their error, unless the engine is busy or full.
  Status take_fault() { return std::exchange(unreported_fault_, ok_status()); }

 private:
  class Import;

  bool can_hold(const WriteBatch& batch) const;
  Status write_engine(const WriteBatch& batch);
  Async<> write_back_on_worker(std::vector<WriteOp> operations);
  void write_back_ended(Status status);
  WriteBatch pending_batch(const std::vector<WriteOp>& operations) const;
  Status open_overlay(ByteView start, ByteView end, StorageView** out);
  void commit(StorageImport* import, Completion* done);
  Completion* track_change(Completion* done);
  void discard_pending();
  void invalidate_cache();
  uint64_t tag_of(ByteView key) const;
  void refuse(Completion* done, Status status) const;
  Loop* loop() const { return shared_->scope.loop(); }

  HotResources* const shared_;
  const uint32_t number_;
  std::unique_ptr<PendingWrites> pending_;  // null: the engine is current
  std::atomic<uint64_t> pending_index_{0};  // 0 without pending_
  std::atomic<uint64_t> pending_term_{0};
  // Only a write that closely follows a successful one is held.
  uint64_t holds_until_ns_ = 0;
  // Metadata has its own cache tag, because its ranges are erased often.
  uint64_t metadata_tag_ = 0;
  uint64_t data_tag_ = 0;
  uint32_t changes_in_flight_ = 0;  // submitted writes, commits and drops; nothing is cached then
  bool is_committing_ = false;
  // Each open import has a copy.
  const std::shared_ptr<bool> import_token_ = std::make_shared<bool>();
  Status write_back_status_ = ok_status();  // of the last attempt
  Status unreported_fault_ = ok_status();
  // Not ok: the content is unknown, so reads and writes fail until an import, a drop or a restart.
  Status content_status_ = ok_status();
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_HOT_HOT_PARTITION_H_
