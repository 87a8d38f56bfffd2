#include "rocks_storage.h"

#include "grey/glue/engine.h"
#include "grey/glue/memory_share.h"
#include "grey/glue/sized.h"
#include "grey/offline.h"
#include "rocks_import.h"
#include "rocks_options.h"
#include "rocks_scan.h"

namespace grey::rocks {
RocksStorage::RocksStorage(Host* host)
    : PluginBase(host), face_(this, host, &engine_), sizes_(this, &engine_), upkeep_(this, host) {
  expose(Storage::kInterfaceId, &face_);
  expose(StorageSizes::kInterfaceId, &sizes_);
  expose(StorageKeyCounts::kInterfaceId, &key_counts_);
  expose(StorageIntegrity::kInterfaceId, &integrity_);
  expose(StorageSpace::kInterfaceId, &space_);
  expose(StorageThrottle::kInterfaceId, &throttle_);
  expose(Maintenance::kInterfaceId, &upkeep_);
  expose(Salvage::kInterfaceId, upkeep_.salvage());
}

// expose() has no room for another interface.
Object* RocksStorage::query(const char* interface_id) noexcept {
  Object* found = nullptr;
  if (std::string_view(interface_id) == StorageBacklog::kInterfaceId) found = &backlog_;
  if (std::string_view(interface_id) == StorageEncryption::kInterfaceId) found = &encryption_;
  if (std::string_view(interface_id) == DataKeyUser::kInterfaceId) found = encryption_.key_user();
  if (std::string_view(interface_id) == StorageVerifyRuns::kInterfaceId) found = &runs_;
  if (!found) return PluginBase::query(interface_id);
  retain();
  return found;
}

Status RocksStorage::start(ErrorText* error) noexcept {
  const auto offline = query_interface<OfflineHost>(host());
  const bool read_only = offline && offline->read_only();
  char path[4096];
  Status status = read_only ? ok_status() : host()->files()->make_directory(kDatabaseFolder);
  if (status.ok() && !read_only) status = host()->files()->sync_directory("");
  if (status.ok()) status = host()->files()->absolute_path(kDatabaseFolder, path, sizeof(path));
  if (!status.ok()) {
    set_error(error, "cannot create rocksdb/ in the data directory: " + describe(status));
    return status;
  }
  files_ = std::make_unique<DatabaseFiles>(host(), path);
  status = files_->check_keys(error);
  if (!status.ok()) return status;
  const rocksdb::Options options = files_->options();
  throttle_.pace = std::static_pointer_cast<CompactionPace>(options.rate_limiter);
  backlog_.pace = throttle_.pace;
  log_line(host(), LogLevel::info, "block_cache is ",
           size_text(block_cache_bytes(host()->config())), " and write_buffer is ",
           size_text(options.write_buffer_size), "; background_jobs is ",
           options.max_background_jobs, " and max_open_files is ", options.max_open_files);
  status =
      read_only ? engine_.open_to_read(path, options, error) : engine_.open(path, options, error);
  if (!status.ok()) {
    if (error) set_error(error, files_->printable(error->text));
    return status;
  }
  encryption_.start(files_.get(), read_only);
  if (read_only) return status;
  space_.start();
  compactor_.start(block_cache_bytes(host()->config()));
  return status;
}

void RocksStorage::stop(Completion* done) noexcept {
  encryption_.stop();  // first, because the others may be waiting for its compaction
  compactor_.stop();
  space_.stop();
  engine_.close();
  done->complete(ok_status());
}

void RocksStorage::Face::limits(StorageLimits* out) noexcept {
  fill_struct(out, kLimits);
}

Status RocksStorage::Face::open_partition(uint32_t partition, PartitionState* state) noexcept {
  PartitionState found{};
  const Status status = engine_->open_partition(partition, &found);
  if (status.ok()) fill_struct(state, found);
  return status;
}

Status RocksStorage::Face::try_write(const WriteBatch* batch) noexcept {
  return engine_->write(*batch, false);
}

void RocksStorage::Face::submit_write(Loop* loop, const WriteBatch* batch,
                                      Completion* done) noexcept {
  run_on_worker(host_->workers(), loop, done,
                [engine = engine_, batch] { return engine->write(*batch, true); });
}

Status RocksStorage::Face::try_get(uint32_t partition, ByteView key, ValueSink* sink) noexcept {
  return engine_->get(partition, key, true, sink);
}

void RocksStorage::Face::submit_get(Loop* loop, uint32_t partition, ByteView key,
                                    ValueDone* done) noexcept {
  cold_gets_.submit(loop, partition, key, done);
}

void RocksStorage::Face::submit_scan(Loop* loop, const ScanRequest* request,
                                     ScanDone* done) noexcept {
  PartitionEntry entry;
  if (!engine_->find(request->partition, &entry)) {
    post(loop, [done] {
      done->page(make_status(StatusCode::not_found, "no such partition"), nullptr, 0, false);
    });
    return;
  }
  rocks::submit_scan(engine_, &scans_, loop, *request, request->partition,
                     entry.position.generation, done);
}

Status RocksStorage::Face::open_view(uint32_t partition, StorageView** out) noexcept {
  PartitionEntry before, after;
  if (!engine_->find(partition, &before)) {
    return make_status(StatusCode::not_found, "no such partition");
  }
  auto view = make_ref<RocksView>(engine_, host_->workers(), partition, before.position);
  // A worker may write meanwhile, and the snapshot have more than the position says, or less.
  const bool still = engine_->find(partition, &after) && !before.writing && !after.writing &&
                     before.position.applied_index == after.position.applied_index &&
                     before.position.generation == after.position.generation;
  if (!still) return make_status(StatusCode::busy, "the partition is being written");
  *out = view.detach();
  return ok_status();
}

Status RocksStorage::Face::begin_import(uint32_t partition, uint64_t applied_index,
                                        uint64_t applied_term, ByteView label,
                                        StorageImport** out) noexcept {
  PartitionEntry entry;
  if (!engine_->find(partition, &entry)) {
    return make_status(StatusCode::not_found, "no such partition");
  }
  *out = new RocksImport(engine_, host_->workers(), partition,
                         {applied_index, applied_term, string_of(label), ""});
  return ok_status();
}

void RocksStorage::Face::submit_flush(Loop* loop, Completion* done) noexcept {
  // Requests that wait for a worker share a flush too.
  run_on_worker(host_->workers(), loop, done, [engine = engine_, begun = engine_->flushes_begun()] {
    return engine->flush_since(begun);
  });
}

uint64_t RocksStorage::Face::durable_index(uint32_t partition) noexcept {
  return engine_->durable_index(partition);
}

void RocksStorage::Face::submit_drop(Loop* loop, uint32_t partition, Completion* done) noexcept {
  run_on_worker(host_->workers(), loop, done,
                [engine = engine_, partition] { return engine->drop(partition); });
}

void RocksStorage::Face::statistics(StorageStatistics* out) noexcept {
  StorageStatistics now{};
  engine_->statistics(&now);
  fill_struct(out, now);
}

void RocksStorage::Face::submit_verify(Loop* loop, ErrorText* error, Completion* done) noexcept {
  run_on_worker(host_->workers(), loop, done,
                [engine = engine_, error] { return engine->verify(error); });
}

}  // namespace grey::rocks
