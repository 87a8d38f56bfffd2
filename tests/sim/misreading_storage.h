// Wraps a storage engine, makes some of its reads fail and stalls some of its writes.
#ifndef GREY_TESTS_SIM_MISREADING_STORAGE_H_
#define GREY_TESTS_SIM_MISREADING_STORAGE_H_

#include <map>
#include <set>

#include "grey/storage.h"
#include "grey/testkit/service.h"

namespace grey::sim {

// Unreadable keys of one partition. A scan fails if its page would include one of them.
struct ReadFault {
  StatusCode code = StatusCode::corruption;
  uint64_t one_key_in = 1;
};

// By partition. Belongs to the machine, so it survives restarts. Dropping or replacing a partition
// removes its fault.
using ReadFaults = std::map<uint32_t, ReadFault>;

struct EngineOperations {
  uint64_t reads = 0;   // gets, scans and views
  uint64_t writes = 0;  // puts and erases
};

class MisreadingStorage final : public testkit::Service<Storage> {
 public:
  MisreadingStorage(Storage* engine, ReadFaults* faults, const std::set<uint32_t>* stalled)
      : engine_(engine), faults_(faults), stalled_(stalled) {}

  const EngineOperations& operations() const { return operations_; }

  Object* query(const char* interface_id) noexcept override;
  Status try_get(uint32_t partition, ByteView key, ValueSink* sink) noexcept override;
  void submit_get(Loop* loop, uint32_t partition, ByteView key, ValueDone* done) noexcept override;
  void submit_scan(Loop* loop, const ScanRequest* request, ScanDone* done) noexcept override;
  Status open_view(uint32_t partition, StorageView** out) noexcept override;
  Status begin_import(uint32_t partition, uint64_t applied_index, uint64_t applied_term,
                      ByteView label, StorageImport** out) noexcept override;
  void submit_drop(Loop* loop, uint32_t partition, Completion* done) noexcept override;
  void submit_verify(Loop* loop, ErrorText* error, Completion* done) noexcept override;

  void limits(StorageLimits* out) noexcept override { engine_->limits(out); }
  Status open_partition(uint32_t partition, PartitionState* state) noexcept override {
    return engine_->open_partition(partition, state);
  }
  Status try_write(const WriteBatch* batch) noexcept override;
  void submit_write(Loop* loop, const WriteBatch* batch, Completion* done) noexcept override {
    operations_.writes += batch->op_count;
    engine_->submit_write(loop, batch, done);
  }
  ByteView import_label(uint32_t partition) noexcept override {
    return engine_->import_label(partition);
  }
  void submit_flush(Loop* loop, Completion* done) noexcept override {
    engine_->submit_flush(loop, done);
  }
  uint64_t durable_index(uint32_t partition) noexcept override {
    return engine_->durable_index(partition);
  }
  void statistics(StorageStatistics* out) noexcept override { engine_->statistics(out); }

  bool refuses_some_writes = false;

 private:
  Storage* engine_;
  ReadFaults* faults_;
  const std::set<uint32_t>* stalled_;  // partitions
  EngineOperations operations_;
  uint64_t writes_ = 0;
};

}  // namespace grey::sim

#endif  // GREY_TESTS_SIM_MISREADING_STORAGE_H_
