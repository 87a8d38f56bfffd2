#include "rocks_engine.h"

#include <rocksdb/cache.h>
#include <rocksdb/perf_level.h>
#include <rocksdb/table.h>
#if __has_include(<rocksdb/advanced_cache.h>)  // defines Cache from RocksDB 8 on
#include <rocksdb/advanced_cache.h>
#endif

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <filesystem>
#include <memory>
#include <mutex>
#include <numeric>
#include <shared_mutex>
#include <vector>

#include "grey/glue/engine.h"
#include "rocks_open.h"
#include "rocks_open_check.h"
#include "rocks_options.h"

namespace grey::rocks {
namespace {

// Writes a block past the page cache.
rocksdb::Status try_direct_write(rocksdb::Env* env, const std::string& path,
                                 const rocksdb::EnvOptions& files) {
  std::unique_ptr<rocksdb::WritableFile> file;
  const rocksdb::Status opened = env->NewWritableFile(path, &file, files);
  if (!opened.ok()) return opened;
  const size_t size = file->GetRequiredBufferAlignment();
  std::string memory(2 * size, '\0');
  void* block = memory.data();
  size_t room = memory.size();
  std::align(size, size, block, room);
  return file->PositionedAppend({static_cast<const char*>(block), size}, 0);
}

// A table that is taken in is read again when a compaction wants it. Until then the page cache has
// better use for its memory, and what goes past it costs no copy. Not every file system can; a full
// disk does not tell.
rocksdb::EnvOptions table_files(const rocksdb::Options& options, const std::string& folder) {
  rocksdb::EnvOptions files(options);
  files.use_direct_writes = true;
  const std::string probe = folder + "/direct";
  const rocksdb::Status status = try_direct_write(options.env, probe, files);
  (void)options.env->DeleteFile(probe);
  files.use_direct_writes = status.ok() || status.IsNoSpace();
  if (!files.use_direct_writes) {
    rocksdb::Warn(options.info_log, "no direct I/O, so snapshots go through the page cache: %s",
                  status.ToString().c_str());
  }
  return files;
}

Status open_failure(const std::string& path, const rocksdb::Status& status, ErrorText* error) {
  set_error(error, "cannot open RocksDB in " + path + ": " + status.ToString());
  // A file that is missing is an error of the disk to RocksDB. It will not come back.
  const bool missing = status.ToString().find(std::strerror(ENOENT)) != std::string::npos;
  if (missing) return make_status(StatusCode::corruption, "a database file is missing");
  return to_status(status);
}

}  // namespace

Status RocksEngine::open(const std::string& path, const rocksdb::Options& options,
                         ErrorText* error) {
  rocksdb::Status status = check_before_open(options, path);
  if (status.ok()) status = open_database(path, options);
  if (status.ok()) status = load_records();
  if (!status.ok()) {
    db_.reset();
    return open_failure(path, status, error);
  }
  options_ = options;
  flush_marker_.reset(db());
  flushed_sequence_ = db_->GetLatestSequenceNumber();
  quarantine_.start();
  table_folder_ = path + kTableFolder;
  std::error_code fault;
  std::filesystem::remove_all(table_folder_, fault);
  if (!fault) std::filesystem::create_directory(table_folder_, fault);
  if (!fault) {
    table_files_ = table_files(options, table_folder_);
    (void)links();  // a warning belongs to the start
    return ok_status();
  }
  set_error(error, "cannot create empty directory " + table_folder_ + ": " + fault.message());
  return make_status(StatusCode::io_error, "cannot create the import directory");
}

Status RocksEngine::open_to_read(const std::string& path, const rocksdb::Options& options,
                                 ErrorText* error) {
  if (const rocksdb::Status there = options.env->FileExists(path + "/CURRENT"); !there.ok()) {
    const rocksdb::Status checked = check_before_open(options, path);
    if (!checked.ok()) return open_failure(path, checked, error);
    set_error(error, path + " is not a RocksDB database: CURRENT is missing");
    return make_status(StatusCode::not_found, "no database");
  }
  rocksdb::Status status = open_rocksdb(options, path, OpenMode::read_only, &db_);
  if (status.ok()) status = check_manifest_is_complete(db());
  if (!status.ok()) {
    db_.reset();
    return open_failure(path, status, error);
  }
  options_ = options;
  read_only_ = true;
  return ok_status();
}

// Some file systems have no hard links and say so by EPERM, as FAT does, which RocksDB takes for a
// fault of the disk. A full disk says nothing: until it does, a copy is what works on both.
bool RocksEngine::links() {
  if (links_ != Links::unknown) return links_ == Links::there;
  const std::string file = table_folder_ + "/probe" + std::to_string(++tables_);
  const std::string link = file + ".link";
  rocksdb::Env* env = db_->GetEnv();
  rocksdb::Status status = rocksdb::WriteStringToFile(env, "", file);
  const bool written = status.ok();
  if (written) status = env->LinkFile(file, link);
  if (status.ok()) (void)env->DeleteFile(link);
  (void)env->DeleteFile(file);
  if (status.ok()) {
    links_ = Links::there;
  } else if (written && !status.IsNoSpace() && links_.exchange(Links::none) != Links::none) {
    rocksdb::Warn(options_.info_log, "no hard links, so snapshots are written twice: %s",
                  status.ToString().c_str());
  }
  return status.ok();
}

std::unique_ptr<RocksTable> RocksEngine::new_table() {
  return std::make_unique<RocksTable>(options_, table_files_,
                                      table_folder_ + "/" + std::to_string(++tables_) + ".sst",
                                      table_bytes_);
}

void RocksEngine::close() {
  if (!db_) return;
  quarantine_.stop();
  if (!read_only_) (void)flush();  // a failure costs a longer replay of the log, nothing else
  (void)db_->Close();
  db_.reset();
}

Status RocksEngine::open_partition(uint32_t partition, PartitionState* state) {
  const std::shared_lock changing(records_);
  PartitionEntry entry;
  if (!find(partition, &entry)) {
    rocksdb::PinnableSlice stored;
    const rocksdb::Status status = lookup_.get(db(), {}, position_key(partition), &stored);
    quarantine_.report(status);
    if (!status.ok() && !status.IsNotFound()) return to_status(status);
    entry.exists = status.ok();
    if (entry.exists && !decode_position(bytes_of(stored), &entry.position)) {
      return make_status(StatusCode::corruption, "unknown position record format");
    }
    // What a freshly opened database shows stands in its tables.
    entry.durable_index = entry.position.applied_index;
    entry.changed_at = db_->GetLatestSequenceNumber();
    Status ready = find_imports(partition, &entry);
    entry.leftovers = entry.exists;  // what a crash has kept from being deleted cannot be seen
    if (ready.ok() && !read_only_) ready = remove_leftovers(partition, entry.exists, &entry);
    if (!ready.ok()) return ready;
    std::lock_guard lock(mutex_);
    partitions_[partition] = entry;
    unopened_.erase(partition);
  }
  state->exists = entry.exists ? 1 : 0;
  state->generation = entry.exists ? entry.position.generation : 0;
  state->applied_index = entry.position.applied_index;
  state->applied_term = entry.position.applied_term;
  state->durable_index = entry.durable_index;
  return ok_status();
}

// Reads what is noted of imports: of the generation in force, and of one that was cut short, which
// may be gone on with as long as it leads ahead.
Status RocksEngine::find_imports(uint32_t partition, PartitionEntry* entry) {
  for (const bool unfinished : {false, true}) {
    const uint64_t generation = entry->position.generation + (unfinished ? 1 : 0);
    rocksdb::PinnableSlice stored;
    const rocksdb::Status status =
        lookup_.get(db(), {}, import_key(partition, generation), &stored);
    if (status.IsNotFound()) continue;
    if (!status.ok()) return to_status(status);
    ImportRecord record;
    if (!decode_import(bytes_of(stored), &record)) {
      return make_status(StatusCode::corruption, "unknown import record format");
    }
    std::lock_guard lock(mutex_);
    if (!unfinished) {
      imported_[partition] = std::move(record);
    } else if (record.applied_index > entry->position.applied_index) {
      entry->unfinished_index = record.applied_index;
      unfinished_[partition] = std::move(record);
    }
  }
  return ok_status();
}

// An import that a crash interrupted may leave keys under a generation that never came into force,
// and a switch whose deletion was lost leaves those of the old one.
Status RocksEngine::remove_leftovers(uint32_t partition, bool exists, PartitionEntry* entry) {
  const uint64_t generation = entry->position.generation;
  // A partition that is new begins with nothing, also where one of its number was dropped.
  const uint64_t first = generation + (exists ? 0 : 1);
  const uint64_t next = generation + (entry->unfinished_index != 0 ? 2 : 1);
  const auto clear = [&](const std::string& from, const std::string& to) {
    return clear_range({from, to}, &entry->leftovers);
  };
  rocksdb::Status status = clear(data_prefix(partition, 0), data_prefix(partition, first));
  if (status.ok()) status = clear(data_prefix(partition, next), behind_partition(partition));
  if (status.ok()) status = clear(import_key(partition, 0), import_key(partition, generation));
  if (status.ok()) {
    status = clear(import_key(partition, next), import_key(partition, UINT64_MAX));
  }
  return to_status(status);
}

rocksdb::WriteOptions RocksEngine::write_options(bool may_wait) {
  rocksdb::WriteOptions options;
  options.disableWAL = true;
  options.no_slowdown = !may_wait;
  return options;
}

namespace {

// The operations of a batch as the memtable likes them best: ascending, of each key the last one
// only. With a range among them they stay as they are.
std::vector<const WriteOp*> in_order_of_keys(const WriteBatch& batch) {
  std::vector<const WriteOp*> ops(batch.op_count);
  std::iota(ops.begin(), ops.end(), batch.ops);
  const auto is_range = [](const WriteOp* op) { return op->kind == WriteKind::erase_range; };
  if (ops.size() < 2 || std::any_of(ops.begin(), ops.end(), is_range)) return ops;
  std::stable_sort(ops.begin(), ops.end(), [](const WriteOp* a, const WriteOp* b) {
    return text_of(a->key) < text_of(b->key);
  });
  const auto kept = std::unique(ops.rbegin(), ops.rend(), [](const WriteOp* a, const WriteOp* b) {
    return text_of(a->key) == text_of(b->key);
  });
  ops.erase(ops.begin(), kept.base());
  return ops;
}

// Usually enough for RocksDB's copy of the batch and the position record.
size_t encoded_bytes(const WriteBatch& batch) {
  return std::accumulate(batch.ops, batch.ops + batch.op_count, size_t{128},
                         [](size_t sum, const WriteOp& op) {
                           return sum + 2 * kDataPrefixBytes + op.key.size + op.value.size;
                         });
}

// RocksDB holds a batch twice, as a WriteBatch and in a memtable. On a small node, a huge one needs
// the memory of the block cache, which then refills on demand.
void make_room_for_batch(const rocksdb::Options& options, size_t batch_bytes) {
  constexpr size_t kHugeBatchBytes = 32 << 20;
  if (batch_bytes < kHugeBatchBytes) return;
  const auto* table = options.table_factory->GetOptions<rocksdb::BlockBasedTableOptions>();
  if (!table || !table->block_cache) return;
  static std::mutex resizing;
  const std::lock_guard lock(resizing);
  const size_t capacity = table->block_cache->GetCapacity();
  table->block_cache->SetCapacity(capacity - std::min(capacity, 2 * batch_bytes));
  table->block_cache->SetCapacity(capacity);
}

}  // namespace

Status RocksEngine::write_now(const WriteBatch& batch, bool may_wait) {
  PartitionEntry entry;
  if (!find(batch.partition, &entry))
    return make_status(StatusCode::not_found, "no such partition");
  if (!fits(kLimits, batch)) return too_large();
  // RocksDB would count each key comparison in thread-local storage. Scans turn that on again.
  rocksdb::SetPerfLevel(rocksdb::PerfLevel::kDisable);
  const size_t batch_bytes = encoded_bytes(batch);
  make_room_for_batch(options(), batch_bytes);
  rocksdb::WriteBatch ops(batch_bytes);  // growing it would copy large values
  std::string key = data_prefix(batch.partition, entry.position.generation);
  std::string end;
  for (const WriteOp* next : in_order_of_keys(batch)) {
    const WriteOp& op = *next;
    key.resize(kDataPrefixBytes);
    key.append(text_of(op.key));
    rocksdb::Status status;
    switch (op.kind) {
      case WriteKind::put:
        status = ops.Put(key, slice_of(op.value));
        break;
      case WriteKind::erase:
        status = ops.Delete(key);
        break;
      case WriteKind::erase_range:
        // RocksDB takes one that ends before it begins for a fault of its disk.
        if (text_of(op.key) >= text_of(op.value)) break;
        end.assign(key, 0, kDataPrefixBytes);
        end.append(text_of(op.value));
        status = ops.DeleteRange(key, end);
        break;
    }
    if (!status.ok()) return to_status(status);
  }
  entry.position.applied_index = batch.applied_index;
  entry.position.applied_term = batch.applied_term;
  const bool overtakes =
      entry.unfinished_index != 0 && batch.applied_index >= entry.unfinished_index;
  rocksdb::Status status = ops.Put(position_key(batch.partition), encode_position(entry.position));
  if (status.ok() && overtakes) {
    status = put_clear(batch.partition, entry.position.generation + 1, &ops);
  }
  {
    std::shared_lock not_amid(taking_in_, std::defer_lock);
    if (!may_wait && !not_amid.try_lock()) return make_status(StatusCode::busy);
    if (status.ok()) status = apply(&ops, may_wait);
  }
  if (!status.ok()) return to_status(status);
  if (!overtakes) {
    set_position(batch.partition, entry.position);
    return ok_status();
  }
  std::lock_guard lock(mutex_);
  PartitionEntry& stored = partitions_[batch.partition];
  stored.position = entry.position;
  stored.exists = true;
  stored.changed_at = db_->GetLatestSequenceNumber();
  quarantine_.forget(generation_range(batch.partition, entry.position.generation + 1));
  stored.unfinished_index = 0;
  stored.leftovers = true;
  unfinished_.erase(batch.partition);
  return ok_status();
}

Status RocksEngine::drop(uint32_t partition) {
  const std::shared_lock changing(records_);
  {
    std::lock_guard lock(mutex_);
    partitions_.erase(partition);
    unfinished_.erase(partition);
    imported_.erase(partition);
    unopened_.erase(partition);
  }
  rocksdb::WriteBatch ops;
  rocksdb::Status status = ops.Delete(position_key(partition));
  if (status.ok()) status = ops.DeleteRange(data_prefix(partition, 0), behind_partition(partition));
  if (status.ok()) {
    status = ops.DeleteRange(import_key(partition, 0), import_key(partition, UINT64_MAX));
  }
  if (status.ok()) status = apply(&ops, true);
  if (status.ok()) quarantine_.forget({data_prefix(partition, 0), behind_partition(partition)});
  const Status durable = status.ok() ? flush() : to_status(status);
  if (durable.ok()) give_back(data_prefix(partition, 0), behind_partition(partition));
  return durable;
}

uint64_t RocksEngine::durable_index(uint32_t partition) {
  PartitionEntry entry;
  return find(partition, &entry) ? entry.durable_index : 0;
}

ByteView RocksEngine::import_label(uint32_t partition) {
  std::lock_guard lock(mutex_.stripe(partition));
  const auto found = imported_.find(partition);
  return found == imported_.end() ? ByteView{nullptr, 0} : view_of(found->second.label);
}

bool RocksEngine::find_unfinished(uint32_t partition, ImportRecord* record) {
  std::lock_guard lock(mutex_);
  const auto found = unfinished_.find(partition);
  if (found == unfinished_.end()) return false;
  *record = found->second;
  return true;
}

// Data and record go together, so that a record never speaks of keys that are not there.
rocksdb::Status RocksEngine::put_clear(uint32_t partition, uint64_t generation,
                                       rocksdb::WriteBatch* ops) {
  const rocksdb::Status status =
      ops->DeleteRange(data_prefix(partition, generation), data_prefix(partition, generation + 1));
  return status.ok() ? ops->Delete(import_key(partition, generation)) : status;
}

// A record never names keys that are not there; see also kIngestsTablesTogether. Where the table's
// range is empty, as it mostly is, it needs no compaction any more.
Status RocksEngine::ingest(uint32_t partition, uint64_t generation, const ImportRecord& record,
                           const RocksTable& table) {
  quarantine_.prepare_import();
  const std::shared_lock changing(records_);
  PartitionEntry entry;
  if (!find(partition, &entry) || entry.position.generation + 1 != generation) {
    return make_status(StatusCode::failed, "the partition's generation has changed");
  }
  const std::unique_ptr<RocksTable> note = new_table();
  rocksdb::Status status = note->put(import_key(partition, generation), encode_import(record));
  if (status.ok()) status = note->finish();
  if (!status.ok()) return to_status(status);
  std::vector<std::string> files = {table.path(), note->path()};
  if (!kIngestsTablesTogether) {
    if (const Status data = take_in({files.front()}); !data.ok()) return data;
    files.erase(files.begin());
    if (entry.unfinished_index == 0) set_flag(partition, &PartitionEntry::leftovers, true);
  }
  const Status taken = take_in(files);
  if (!taken.ok()) return taken;
  std::lock_guard lock(mutex_);
  partitions_[partition].leftovers = entry.leftovers;
  partitions_[partition].unfinished_index = record.applied_index;
  unfinished_[partition] = record;
  return ok_status();
}

// All of them or none.
Status RocksEngine::take_in(const std::vector<std::string>& tables) {
  rocksdb::IngestExternalFileOptions options;
  options.move_files = links();
  options.write_global_seqno = false;
  // No view reads a generation that is being filled. With a number of its own for the views' sake
  // each table would be written once more as soon as the last of them has ended.
  options.snapshot_consistency = false;
  // RocksDB lets no write pass while it takes files in, and would flush meanwhile where something
  // in memory lies in their range: what another import has left was deleted a moment ago.
  options.allow_blocking_flush = false;
  const auto take = [&] {
    const std::unique_lock alone(taking_in_);
    return db_->IngestExternalFile(tables, options);
  };
  rocksdb::Status status = take();
  if (status.IsInvalidArgument()) {
    const Status flushed = flush();
    if (!flushed.ok()) return flushed;
    status = take();
  }
  quarantine_.report(status);
  return to_status(status);
}

Status RocksEngine::switch_generation(uint32_t partition, ImportRecord record) {
  quarantine_.prepare_import();
  const std::shared_lock changing(records_);
  PartitionEntry old;
  if (!find(partition, &old)) return make_status(StatusCode::not_found, "no such partition");
  if (quarantine_.is_import_corrupt(partition)) {
    return make_status(StatusCode::busy, "the imported data is corrupt");
  }
  if (!has_room_to_flush())
    return make_status(StatusCode::busy, "not enough disk space for a flush");
  const uint64_t generation = old.position.generation + 1;
  const Position position{generation, record.applied_index, record.applied_term};
  record.progress.clear();
  rocksdb::WriteBatch ops;
  rocksdb::Status status = ops.Put(position_key(partition), encode_position(position));
  if (status.ok()) status = ops.Put(import_key(partition, generation), encode_import(record));
  if (status.ok()) status = put_clear(partition, old.position.generation, &ops);
  set_flag(partition, &PartitionEntry::switching, true);
  if (status.ok()) status = apply(&ops, true);
  if (!status.ok()) set_flag(partition, &PartitionEntry::switching, false);
  // The engine has stopped since a flush found no room, and says so before it does anything.
  if (status.IsNoSpace()) return make_status(StatusCode::busy, "the data disk is full");
  if (!status.ok()) return to_status(status);
  {
    std::lock_guard lock(mutex_);
    partitions_[partition] = {
        .position = position, .changed_at = db_->GetLatestSequenceNumber(), .exists = true};
    unfinished_.erase(partition);
    imported_[partition] = std::move(record);
  }
  // The switch has happened, which `busy` would deny, and whatever else is told fails the replica.
  // So the flush is tried even if the room that there was before the switch is gone.
  const Status flushed = flush_now(flushes_begun());
  const uint64_t gone = old.position.generation;
  if (flushed.ok()) give_back(data_prefix(partition, gone), data_prefix(partition, gone + 1));
  quarantine_.forget(generation_range(partition, gone));
  return flushed.code == StatusCode::busy ? make_status(StatusCode::failed, flushed.text) : flushed;
}

}  // namespace grey::rocks
