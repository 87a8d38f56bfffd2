// The engine behind the SDK's storage interface.
#ifndef GREY_PLUGINS_STORAGE_ROCKSDB_ROCKS_STORAGE_H_
#define GREY_PLUGINS_STORAGE_ROCKSDB_ROCKS_STORAGE_H_

#include "encryption/rocks_encryption.h"
#include "grey/glue/plugin.h"
#include "grey/storage.h"
#include "grey/storage_backlog.h"
#include "grey/storage_integrity.h"
#include "grey/storage_sizes.h"
#include "grey/storage_throttle.h"
#include "grey/storage_verify_runs.h"
#include "rocks_cold_gets.h"
#include "rocks_compactor.h"
#include "rocks_engine.h"
#include "rocks_key_counts.h"
#include "rocks_pace.h"
#include "rocks_scan_batches.h"
#include "rocks_space.h"
#include "rocks_upkeep.h"

namespace grey::rocks {

class RocksStorage final : public PluginBase {
 public:
  explicit RocksStorage(Host* host);

  Object* query(const char* interface_id) noexcept override;
  Status start(ErrorText* error) noexcept override;
  void drain(Completion* done) noexcept override {
    engine_.quarantine().cancel_verification();
    done->complete(ok_status());
  }
  void stop(Completion* done) noexcept override;

 private:
  class Face final : public InterfaceOf<Storage> {
   public:
    Face(Object* owner, Host* host, RocksEngine* engine)
        : InterfaceOf(owner), host_(host), engine_(engine), cold_gets_(host, engine) {}

    void limits(StorageLimits* out) noexcept override;
    Status open_partition(uint32_t partition, PartitionState* state) noexcept override;
    Status try_write(const WriteBatch* batch) noexcept override;
    void submit_write(Loop* loop, const WriteBatch* batch, Completion* done) noexcept override;
    Status try_get(uint32_t partition, ByteView key, ValueSink* sink) noexcept override;
    void submit_get(Loop* loop, uint32_t partition, ByteView key,
                    ValueDone* done) noexcept override;
    void submit_scan(Loop* loop, const ScanRequest* request, ScanDone* done) noexcept override;
    Status open_view(uint32_t partition, StorageView** out) noexcept override;
    Status begin_import(uint32_t partition, uint64_t applied_index, uint64_t applied_term,
                        ByteView label, StorageImport** out) noexcept override;
    ByteView import_label(uint32_t partition) noexcept override {
      return engine_->import_label(partition);
    }
    void submit_flush(Loop* loop, Completion* done) noexcept override;
    uint64_t durable_index(uint32_t partition) noexcept override;
    void submit_drop(Loop* loop, uint32_t partition, Completion* done) noexcept override;
    void statistics(StorageStatistics* out) noexcept override;
    void submit_verify(Loop* loop, ErrorText* error, Completion* done) noexcept override;

   private:
    Host* host_;
    RocksEngine* engine_;
    ColdGets cold_gets_;
    ScanBatches scans_{host_->workers(), host_->loop_count()};
  };

  class Sizes final : public InterfaceOf<StorageSizes> {
   public:
    Sizes(Object* owner, RocksEngine* engine) : InterfaceOf(owner), engine_(engine) {}
    uint64_t partition_bytes(uint32_t partition) noexcept override {
      return engine_->partition_bytes(partition);
    }

   private:
    RocksEngine* engine_;
  };

  class Integrity final : public InterfaceOf<StorageIntegrity> {
   public:
    Integrity(Object* owner, Host* host, RocksEngine* engine)
        : InterfaceOf(owner), host_(host), engine_(engine) {}
    void submit_verify_partition(Loop* loop, uint32_t partition,
                                 Completion* done) noexcept override {
      run_on_worker(host_->workers(), loop, done, [engine = engine_, partition] {
        return engine->quarantine().verify(partition);
      });
    }
    bool is_corrupt(uint32_t partition) noexcept override {
      return engine_->quarantine().is_corrupt(partition);
    }

   private:
    Host* host_;
    RocksEngine* engine_;
  };

  class Runs final : public InterfaceOf<StorageVerifyRuns> {
   public:
    Runs(Object* owner, Host* host, RocksEngine* engine)
        : InterfaceOf(owner), host_(host), engine_(engine) {}
    void submit_verify_step(Loop* loop, uint32_t partition, uint64_t run, uint64_t* bytes_read,
                            Completion* done) noexcept override {
      run_on_worker(host_->workers(), loop, done, [engine = engine_, partition, run, bytes_read] {
        return engine->quarantine().verify_step(partition, run, bytes_read);
      });
    }

   private:
    Host* host_;
    RocksEngine* engine_;
  };

  struct Throttle final : InterfaceOf<StorageThrottle> {
    using InterfaceOf::InterfaceOf;
    uint32_t admit_large_write(uint64_t bytes, uint64_t now_ns) noexcept override {
      return pace->merge_memory().admit_large_write(bytes, now_ns) ? 1 : 0;
    }

    std::shared_ptr<CompactionPace> pace;  // set by start()
  };

  struct Backlog final : InterfaceOf<StorageBacklog> {
    using InterfaceOf::InterfaceOf;
    uint32_t is_behind() noexcept override { return pace->is_behind() ? 1 : 0; }

    std::shared_ptr<CompactionPace> pace;  // set by start()
  };

  std::unique_ptr<DatabaseFiles> files_;  // set by start()
  RocksEngine engine_;
  Throttle throttle_{this};
  Backlog backlog_{this};
  Face face_;
  Sizes sizes_;
  RocksKeyCounts key_counts_{this, &engine_};
  Integrity integrity_{this, host(), &engine_};
  Runs runs_{this, host(), &engine_};
  RocksSpace space_{this, &engine_};
  Compactor compactor_{&engine_};
  RocksEncryption encryption_{this, &engine_};
  RocksUpkeep upkeep_;
};

}  // namespace grey::rocks

#endif  // GREY_PLUGINS_STORAGE_ROCKSDB_ROCKS_STORAGE_H_
