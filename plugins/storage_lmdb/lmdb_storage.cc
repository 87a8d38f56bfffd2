#include "lmdb_storage.h"

#include "grey/glue/memory_share.h"
#include "grey/glue/sized.h"
#include "grey/offline.h"
#include "lmdb_import.h"

namespace grey::lmdb {
namespace {

constexpr char kFolder[] = "lmdb";

class LmdbView final : public Implements<StorageView> {
 public:
  LmdbView(LmdbEngine* engine, Workers* workers, std::shared_ptr<FrozenContent> content,
           const PositionRecord& position)
      : engine_(engine),
        workers_(workers),
        content_(std::move(content)),
        applied_index_(position.applied_index),
        applied_term_(position.applied_term) {}

  void position(uint64_t* applied_index, uint64_t* applied_term) noexcept override {
    *applied_index = applied_index_;
    *applied_term = applied_term_;
  }
  void submit_scan(Loop* loop, const ScanRequest* request, ScanDone* done) noexcept override {
    scan_on_worker(workers_, loop, done,
                   [engine = engine_, request = *request, content = content_] {
                     return engine->scan_frozen(request, content.get());
                   });
  }

 private:
  LmdbEngine* engine_;
  Workers* workers_;
  const std::shared_ptr<FrozenContent> content_;
  const uint64_t applied_index_;
  const uint64_t applied_term_;
};

}  // namespace

LmdbStorage::LmdbStorage(Host* host)
    : PluginBase(host), face_(this, host, &engine_), sizes_(this, &engine_) {
  expose(Storage::kInterfaceId, &face_);
  expose(StorageSizes::kInterfaceId, &sizes_);
  expose(StorageKeyCounts::kInterfaceId, &key_counts_);
  expose(StorageIntegrity::kInterfaceId, &integrity_);
  expose(StorageSpace::kInterfaceId, &space_);
}

Status LmdbStorage::start(ErrorText* error) noexcept {
  char path[4096];
  const Status status = host()->files()->absolute_path(kFolder, path, sizeof(path));
  if (!status.ok()) return status;
  const auto offline = query_interface<OfflineHost>(host());
  EngineOptions options;
  options.read_only = offline && offline->read_only();
  options.write_buffer = size_or_share(host()->config(), "write_buffer", {16, 4 << 20, 64 << 20});
  log_line(host(), LogLevel::info, "write_buffer is ", size_text(options.write_buffer));
  options.view_timeout_ns = host()->config()->duration_ns("view_timeout", options.view_timeout_ns);
  return engine_.open(path, host(), options, error);
}

void LmdbStorage::stop(Completion* done) noexcept {
  engine_.close();
  done->complete(ok_status());
}

void LmdbStorage::Face::limits(StorageLimits* out) noexcept {
  fill_struct(out, kLimits);
}

Status LmdbStorage::Face::open_partition(uint32_t partition, PartitionState* state) noexcept {
  PartitionState found{};
  const Status status = engine_->open_partition(partition, &found);
  if (status.ok()) fill_struct(state, found);
  return status;
}

void LmdbStorage::Face::submit_write(Loop* loop, const WriteBatch* batch,
                                     Completion* done) noexcept {
  run_on_worker(host_->workers(), loop, done,
                [engine = engine_, batch] { return engine->write(*batch, true); });
}

void LmdbStorage::Face::submit_get(Loop* loop, uint32_t partition, ByteView key,
                                   ValueDone* done) noexcept {
  get_on_worker(host_->workers(), loop, done,
                [engine = engine_, partition, copy = Buffer::copy_of(key)](ValueSink* sink) {
                  return engine->get(partition, copy.view(), false, sink);
                });
}

void LmdbStorage::Face::submit_scan(Loop* loop, const ScanRequest* request,
                                    ScanDone* done) noexcept {
  scan_on_worker(host_->workers(), loop, done,
                 [engine = engine_, request = *request] { return engine->scan(request); });
}

Status LmdbStorage::Face::open_view(uint32_t partition, StorageView** out) noexcept {
  std::shared_ptr<FrozenContent> content;
  PositionRecord position;
  const Status status = engine_->freeze(partition, &content, &position);
  if (status.ok()) *out = new LmdbView(engine_, host_->workers(), std::move(content), position);
  return status;
}

Status LmdbStorage::Face::begin_import(uint32_t partition, uint64_t applied_index,
                                       uint64_t applied_term, ByteView label,
                                       StorageImport** out) noexcept {
  ImportRecord record{0, applied_index, applied_term, string_of(label), ""};
  uint64_t ticket = 0;
  const Status status = engine_->begin_import(partition, &record, &ticket);
  if (status.ok()) {
    *out = new LmdbImport(engine_, host_->workers(), partition, std::move(record), ticket);
  }
  return status;
}

void LmdbStorage::Face::submit_flush(Loop* loop, Completion* done) noexcept {
  engine_->flush(
      [loop, done](Status status) { post(loop, [done, status] { done->complete(status); }); });
}

void LmdbStorage::Face::submit_drop(Loop* loop, uint32_t partition, Completion* done) noexcept {
  run_on_worker(host_->workers(), loop, done,
                [engine = engine_, partition] { return engine->drop(partition); });
}

void LmdbStorage::Face::statistics(StorageStatistics* out) noexcept {
  StorageStatistics now{};
  engine_->statistics(&now);
  fill_struct(out, now);
}

void LmdbStorage::Face::submit_verify(Loop* loop, ErrorText* error, Completion* done) noexcept {
  run_on_worker(host_->workers(), loop, done,
                [engine = engine_, error] { return engine->verify(error); });
}

}  // namespace grey::lmdb
