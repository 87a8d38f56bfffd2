// Keeps the shards' short-lived and hot records out of the storage engine.
#ifndef GREY_SERVICE_KV_HOT_HOT_STORAGE_H_
#define GREY_SERVICE_KV_HOT_HOT_STORAGE_H_

#include <functional>
#include <memory>
#include <vector>

#include "grey/glue/ref.h"
#include "grey/host.h"
#include "grey/storage.h"
#include "hot/hot_metrics.h"
#include "runtime/async.h"

namespace grey::kv {

class HotPartition;

// Has the contract of Storage, except that a shard's partition is also read only on its own loop,
// which saves all locks. Another loop may drop it only before its first use. The control group
// bypasses it. Statistics and the optional interfaces are the engine's, and omit pending writes.
// A flush skips the pending writes of a faulty partition, whose durable index stays behind.
class HotStorage final : public Implements<Storage> {
 public:
  using LoopOf = std::function<uint32_t(uint32_t partition)>;
  // A delayed write has failed. Called on the partition's loop, until stop() has ended.
  using Failed = std::function<void(uint32_t partition, Status)>;

  HotStorage(Host* host, Storage* engine, uint64_t max_bytes, LoopOf loop_of, Failed failed);

  // After the last write. What the engine does not take now is replayed from the log.
  Async<> stop(Loop* home);
  void refresh_metrics() { metrics_.refresh(); }

  Object* query(const char* interface_id) noexcept override;
  Status open_partition(uint32_t partition, PartitionState* state) noexcept override;
  Status try_write(const WriteBatch* batch) noexcept override;
  void submit_write(Loop* loop, const WriteBatch* batch, Completion* done) noexcept override;
  Status try_get(uint32_t partition, ByteView key, ValueSink* sink) noexcept override;
  void submit_get(Loop* loop, uint32_t partition, ByteView key, ValueDone* done) noexcept override;
  void submit_scan(Loop* loop, const ScanRequest* request, ScanDone* done) noexcept override;
  Status open_view(uint32_t partition, StorageView** out) noexcept override;
  Status begin_import(uint32_t partition, uint64_t applied_index, uint64_t applied_term,
                      ByteView label, StorageImport** out) noexcept override;
  void submit_flush(Loop* loop, Completion* done) noexcept override;
  void submit_drop(Loop* loop, uint32_t partition, Completion* done) noexcept override;
  uint64_t durable_index(uint32_t partition) noexcept override;

  void limits(StorageLimits* out) noexcept override { engine_->limits(out); }
  ByteView import_label(uint32_t partition) noexcept override {
    return engine_->import_label(partition);
  }
  void statistics(StorageStatistics* out) noexcept override { engine_->statistics(out); }
  void submit_verify(Loop* loop, ErrorText* error, Completion* done) noexcept override {
    engine_->submit_verify(loop, error, done);
  }

 private:
  class LoopPartitions;

  ~HotStorage() override;
  HotPartition* find(uint32_t partition);
  Async<> flush(Loop* home, Completion* done);

  Storage* const engine_;
  const LoopOf loop_of_;
  const Failed failed_;
  std::vector<std::unique_ptr<LoopPartitions>> loops_;
  HotMetrics metrics_;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_HOT_HOT_STORAGE_H_
