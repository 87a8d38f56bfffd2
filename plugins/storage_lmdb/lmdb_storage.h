// The engine behind the SDK's storage interface.
#ifndef GREY_PLUGINS_STORAGE_LMDB_LMDB_STORAGE_H_
#define GREY_PLUGINS_STORAGE_LMDB_LMDB_STORAGE_H_

#include "grey/glue/plugin.h"
#include "grey/storage_integrity.h"
#include "grey/storage_key_counts.h"
#include "grey/storage_sizes.h"
#include "grey/storage_space.h"
#include "lmdb_engine.h"

namespace grey::lmdb {

class LmdbStorage final : public PluginBase {
 public:
  explicit LmdbStorage(Host* host);

  Status start(ErrorText* error) noexcept override;
  void drain(Completion* done) noexcept override {
    engine_.cancel_verification();
    done->complete(ok_status());
  }
  void stop(Completion* done) noexcept override;

 private:
  class Face final : public InterfaceOf<Storage> {
   public:
    Face(Object* owner, Host* host, LmdbEngine* engine)
        : InterfaceOf(owner), host_(host), engine_(engine) {}

    void limits(StorageLimits* out) noexcept override;
    Status open_partition(uint32_t partition, PartitionState* state) noexcept override;
    Status try_write(const WriteBatch* batch) noexcept override {
      return engine_->write(*batch, false);
    }
    void submit_write(Loop* loop, const WriteBatch* batch, Completion* done) noexcept override;
    Status try_get(uint32_t partition, ByteView key, ValueSink* sink) noexcept override {
      return engine_->get(partition, key, true, sink);
    }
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
    uint64_t durable_index(uint32_t partition) noexcept override {
      return engine_->durable_index(partition);
    }
    void submit_drop(Loop* loop, uint32_t partition, Completion* done) noexcept override;
    void statistics(StorageStatistics* out) noexcept override;
    void submit_verify(Loop* loop, ErrorText* error, Completion* done) noexcept override;

   private:
    Host* host_;
    LmdbEngine* engine_;
  };

  class KeyCounts final : public InterfaceOf<StorageKeyCounts> {
   public:
    KeyCounts(Object* owner, LmdbEngine* engine) : InterfaceOf(owner), engine_(engine) {}
    Status estimate_keys(uint32_t partition, ByteView start, ByteView end,
                         uint64_t* count) noexcept override {
      return engine_->estimate_keys(partition, start, end, count);
    }

   private:
    LmdbEngine* engine_;
  };

  class Sizes final : public InterfaceOf<StorageSizes> {
   public:
    Sizes(Object* owner, LmdbEngine* engine) : InterfaceOf(owner), engine_(engine) {}
    uint64_t partition_bytes(uint32_t partition) noexcept override {
      return engine_->partition_bytes(partition);
    }

   private:
    LmdbEngine* engine_;
  };

  class Space final : public InterfaceOf<StorageSpace> {
   public:
    Space(Object* owner, LmdbEngine* engine) : InterfaceOf(owner), engine_(engine) {}
    uint64_t reserved_bytes() noexcept override { return engine_->reserved_bytes(); }
    void reclaim() noexcept override { engine_->reclaim(); }

   private:
    LmdbEngine* engine_;
  };

  class Integrity final : public InterfaceOf<StorageIntegrity> {
   public:
    Integrity(Object* owner, Host* host, LmdbEngine* engine)
        : InterfaceOf(owner), host_(host), engine_(engine) {}
    void submit_verify_partition(Loop* loop, uint32_t partition,
                                 Completion* done) noexcept override {
      run_on_worker(host_->workers(), loop, done,
                    [engine = engine_, partition] { return engine->verify_partition(partition); });
    }
    bool is_corrupt(uint32_t partition) noexcept override { return engine_->is_corrupt(partition); }

   private:
    Host* host_;
    LmdbEngine* engine_;
  };

  LmdbEngine engine_;
  Face face_;
  Sizes sizes_;
  KeyCounts key_counts_{this, &engine_};
  Integrity integrity_{this, host(), &engine_};
  Space space_{this, &engine_};
};

}  // namespace grey::lmdb

#endif  // GREY_PLUGINS_STORAGE_LMDB_LMDB_STORAGE_H_
