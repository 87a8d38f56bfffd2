// A storage engine whose flushed state survives a crash. The memory plugin never reports anything
// as durable, so a cluster that uses it never truncates a log.
#ifndef GREY_TESTS_SIM_DURABLE_ENGINE_H_
#define GREY_TESTS_SIM_DURABLE_ENGINE_H_

#include <functional>
#include <map>
#include <memory>
#include <string>

#include "grey/storage.h"
#include "grey/storage_backlog.h"
#include "grey/storage_sizes.h"
#include "grey/testkit/service.h"
#include "grey/testkit/sim_process.h"

namespace grey::sim {

struct EnginePartition {
  using Records = std::map<std::string, std::string>;

  std::shared_ptr<Records> records = std::make_shared<Records>();  // copied on write
  uint64_t applied_index = 0;
  uint64_t applied_term = 0;
  uint64_t generation = 0;
  std::string label;
};
using EnginePartitions = std::map<uint32_t, EnginePartition>;

class DurableEngine final : public testkit::Service<Storage> {
 public:
  // `flushed` belongs to the machine and outlives the process.
  DurableEngine(testkit::SimProcess* process, EnginePartitions* flushed)
      : process_(process), flushed_(flushed), current_(*flushed) {}

  const EnginePartition::Records& records(uint32_t partition) {
    return *current_[partition].records;
  }
  std::function<void(const WriteBatch&)> before_write;  // optional
  uint32_t view_page_keys = UINT32_MAX;  // limits a page of users' keys from open_view()
  uint32_t copy_page_keys = UINT32_MAX;  // the same for the copy of a split

  // Makes it report sizes, and adds these bytes, as if deleted data still took space. By partition.
  std::map<uint32_t, uint64_t> garbage_bytes;

  Object* query(const char* interface_id) noexcept override;
  void limits(StorageLimits* out) noexcept override;
  Status open_partition(uint32_t partition, PartitionState* state) noexcept override;
  Status try_write(const WriteBatch* batch) noexcept override;
  void submit_write(Loop* loop, const WriteBatch* batch, Completion* done) noexcept override;
  Status try_get(uint32_t partition, ByteView key, ValueSink* sink) noexcept override;
  void submit_get(Loop* loop, uint32_t partition, ByteView key, ValueDone* done) noexcept override;
  void submit_scan(Loop* loop, const ScanRequest* request, ScanDone* done) noexcept override;
  Status open_view(uint32_t partition, StorageView** out) noexcept override;
  Status begin_import(uint32_t partition, uint64_t applied_index, uint64_t applied_term,
                      ByteView label, StorageImport** out) noexcept override;
  ByteView import_label(uint32_t partition) noexcept override;
  void submit_flush(Loop* loop, Completion* done) noexcept override;
  uint64_t durable_index(uint32_t partition) noexcept override;
  void submit_drop(Loop* loop, uint32_t partition, Completion* done) noexcept override;
  void statistics(StorageStatistics* out) noexcept override;
  void submit_verify(Loop* loop, ErrorText* error, Completion* done) noexcept override;

 private:
  class Import;
  struct Sizes final : testkit::Service<StorageSizes> {
    explicit Sizes(DurableEngine* owner) : engine(owner) {}
    uint64_t partition_bytes(uint32_t partition) noexcept override;
    DurableEngine* engine;
  };
  struct Backlog final : testkit::Service<StorageBacklog> {
    uint32_t is_behind() noexcept override { return ++calls / 8 % 2; }
    uint32_t calls = 0;
  };

  // Switches the partition to a new generation, durably.
  void replace(uint32_t partition, EnginePartition content);

  testkit::SimProcess* process_;
  EnginePartitions* flushed_;
  EnginePartitions current_;
  Sizes sizes_{this};
  Backlog backlog_;
};

}  // namespace grey::sim

#endif  // GREY_TESTS_SIM_DURABLE_ENGINE_H_
