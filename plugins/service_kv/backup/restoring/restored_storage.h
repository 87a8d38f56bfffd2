// Gives restored records the cluster's first revision when they are read.
//
// The nodes agree on that revision only when they bootstrap, so a restore stores a provisional one.
// Replacing it on disk would write all data a second time. Nothing above this wrapper sees it, so
// snapshots, splits and backups carry the real revision.
#ifndef GREY_SERVICE_KV_BACKUP_RESTORING_RESTORED_STORAGE_H_
#define GREY_SERVICE_KV_BACKUP_RESTORING_RESTORED_STORAGE_H_

#include <atomic>
#include <cstdint>
#include <string_view>

#include "grey/glue/plugin.h"
#include "grey/glue/ref.h"
#include "grey/storage.h"
#include "layout/genesis_record.h"

namespace grey::kv {

// No cluster with a first revision issues this one, because that is higher.
inline constexpr uint64_t kProvisionalRevision = kRevisionJump;
// A data directory of a lower level may be opened by a version without this wrapper.
inline constexpr uint32_t kProvisionalRecordsLevel = 6;

// Of a restore's imports. It shows that a partition may have provisional records.
inline constexpr std::string_view kRestoreLabel = "provisional";

// Has the contract of Storage. The optional interfaces are the engine's.
class RestoredStorage final : public Implements<Storage> {
 public:
  explicit RestoredStorage(Storage* engine) : engine_(engine) {}

  // Before the first read of a shard.
  void set_cluster(const GenesisRecord& record) { first_revision_ = record.revisions.first; }

  // Whether the node's bootstrap record is that of a later member, which lacks the first revision
  // that this node needs. Blocks.
  bool lacks_first_revision(const GenesisRecord& record, uint32_t own_number);

  Object* query(const char* interface_id) noexcept override;
  Status try_get(uint32_t partition, ByteView key, ValueSink* sink) noexcept override;
  void submit_get(Loop* loop, uint32_t partition, ByteView key, ValueDone* done) noexcept override;
  void submit_scan(Loop* loop, const ScanRequest* request, ScanDone* done) noexcept override;
  Status open_view(uint32_t partition, StorageView** out) noexcept override;

  void limits(StorageLimits* out) noexcept override { engine_->limits(out); }
  Status open_partition(uint32_t partition, PartitionState* state) noexcept override {
    return engine_->open_partition(partition, state);
  }
  Status try_write(const WriteBatch* batch) noexcept override { return engine_->try_write(batch); }
  void submit_write(Loop* loop, const WriteBatch* batch, Completion* done) noexcept override {
    engine_->submit_write(loop, batch, done);
  }
  Status begin_import(uint32_t partition, uint64_t applied_index, uint64_t applied_term,
                      ByteView label, StorageImport** out) noexcept override {
    return engine_->begin_import(partition, applied_index, applied_term, label, out);
  }
  ByteView import_label(uint32_t partition) noexcept override;
  void submit_flush(Loop* loop, Completion* done) noexcept override {
    engine_->submit_flush(loop, done);
  }
  uint64_t durable_index(uint32_t partition) noexcept override {
    return engine_->durable_index(partition);
  }
  void submit_drop(Loop* loop, uint32_t partition, Completion* done) noexcept override {
    engine_->submit_drop(loop, partition, done);
  }
  void statistics(StorageStatistics* out) noexcept override { engine_->statistics(out); }
  void submit_verify(Loop* loop, ErrorText* error, Completion* done) noexcept override {
    engine_->submit_verify(loop, error, done);
  }

 private:
  // 0: the partition has no provisional records.
  uint64_t revision_for(uint32_t partition) const;

  Storage* const engine_;
  std::atomic<uint64_t> first_revision_{0};
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_BACKUP_RESTORING_RESTORED_STORAGE_H_
