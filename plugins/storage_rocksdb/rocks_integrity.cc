// The engine's part in detecting wrong reads and in recovering from corrupt tables.
#include <algorithm>
#include <utility>

#include "rocks_engine.h"
#include "rocks_iterator.h"
#include "rocks_open.h"
#include "rocks_options.h"

namespace grey::rocks {

// RocksDB opens all but a few tables at their first read. A table with corrupt metadata then cannot
// be opened, and thus never be removed. Opening all tables now lets such a start fail and name
// repair, and lets them survive later corruption.
rocksdb::Status RocksEngine::open_database(const std::string& path,
                                           const rocksdb::Options& options) {
  std::vector<std::string> names;
  options.env->GetChildren(path, &names).PermitUncheckedError();  // a new database has no directory
  const auto is_table = [](const std::string& name) { return name.ends_with(".sst"); };
  traced_env_ = rocksdb::NewCompositeEnv(with_lookup_trace(options.env->GetFileSystem(), layouts_));
  rocksdb::Options opening = options;
  opening.env = traced_env_.get();
  opening.listeners.push_back(layouts_);
  opening = quarantine_.attach(opening);
  opening.table_properties_collector_factories.push_back(flushed_keys_);
  opening.listeners.push_back(flushed_keys_);
  // These tables are never evicted, so leave half of the cache for later ones.
  if (std::ranges::count_if(names, is_table) <= options.max_open_files / 2) {
    opening.max_open_files = -1;
  }
  rocksdb::Status status = open_rocksdb(opening, path, OpenMode::read_write, &db_);
  if (!status.ok() || opening.max_open_files == options.max_open_files) return status;
  return db_->SetDBOptions({{"max_open_files", std::to_string(options.max_open_files)}});
}

rocksdb::Status RocksEngine::apply(rocksdb::WriteBatch* ops, bool may_wait) {
  const bool has_tombstone = ops->HasDeleteRange();
  if (has_tombstone) ++tombstones_begun_;
  rocksdb::Status status = slowdown_.write(db_.get(), write_options(may_wait), ops);
  if (has_tombstone) ++tombstones_written_;
  return status;
}

// A range that cannot be read, or is read through a mask, may hold keys.
rocksdb::Status RocksEngine::clear_range(const KeyRange& keys, bool* had_keys) {
  const rocksdb::Slice from = keys.from;
  const rocksdb::Slice to = keys.to;
  rocksdb::ReadOptions options;
  options.iterate_upper_bound = &to;
  options.ignore_range_deletions = true;  // see CheckedIterator; a second tombstone is harmless
  const bool masking = quarantine_.is_masking();
  const std::unique_ptr<rocksdb::Iterator> entry(db_->NewIterator(options));
  entry->Seek(from);
  if (!masking && !entry->Valid() && entry->status().ok()) return rocksdb::Status::OK();
  quarantine_.report(entry->status());
  // Keys that are already deleted do not count: a view may still read their tables.
  options.ignore_range_deletions = false;
  const std::unique_ptr<rocksdb::Iterator> visible(db_->NewIterator(options));
  visible->Seek(from);
  if (visible->Valid()) *had_keys = true;
  rocksdb::WriteBatch ops;
  const rocksdb::Status status = ops.DeleteRange(from, to);
  return status.ok() ? apply(&ops, true) : status;
}

bool RocksEngine::is_current(uint32_t partition, uint64_t generation) {
  PartitionEntry entry;
  return find(partition, &entry) && !entry.switching && entry.position.generation == generation;
}

Status RocksEngine::read_status(const rocksdb::Status& status, const KeyRange& keys) {
  quarantine_.report(status);
  return to_status(quarantine_.hides(keys) ? rocksdb::Status::Corruption() : status);
}

std::shared_ptr<const rocksdb::Snapshot> RocksEngine::view_snapshot() {
  ++views_;
  return {db_->GetSnapshot(), [this](const rocksdb::Snapshot* snapshot) {
            db_->ReleaseSnapshot(snapshot);
            --views_;
          }};
}

// Runs while the records are still readable, so that rewrite_records() can restore those of
// partitions that are never opened.
rocksdb::Status RocksEngine::load_records() {
  rocksdb::ManagedSnapshot snapshot(db_.get());
  for (const char tag : {kPositionTag, kImportTag}) {
    const char next_tag = static_cast<char>(tag + 1);
    const rocksdb::Slice from(&tag, 1);
    const rocksdb::Slice to(&next_tag, 1);
    rocksdb::ReadOptions options;
    options.snapshot = snapshot.snapshot();
    options.iterate_lower_bound = &from;
    options.iterate_upper_bound = &to;
    CheckedIterator entry(this, options, false);
    for (; entry.valid(); entry.advance()) {
      unopened_[partition_in(entry.key())][entry.key().ToString()] = entry.value().ToString();
    }
    if (!entry.status().ok()) return entry.status();
  }
  return rocksdb::Status::OK();
}

void RocksEngine::visit_live_generations(const std::function<void(const KeyRange&)>& visit) {
  const std::unique_lock stable(records_);
  const std::lock_guard lock(mutex_);
  for (const auto& [partition, entry] : partitions_) {
    const uint64_t generation = entry.position.generation;
    if (entry.exists) visit(generation_range(partition, generation));
    if (entry.unfinished_index != 0) visit(generation_range(partition, generation + 1));
  }
  for (const auto& [partition, records] : unopened_) {
    Position position;
    const auto stored = records.find(position_key(partition));
    if (stored != records.end() && decode_position(view_of(stored->second), &position)) {
      visit(generation_range(partition, position.generation));
    }
    const uint64_t next = position.generation + 1;
    if (records.contains(import_key(partition, next))) visit(generation_range(partition, next));
  }
}

// The range tombstones keep deleted records from reappearing when a block is dropped.
rocksdb::Status RocksEngine::rewrite_records() {
  const std::unique_lock stable(records_);
  std::map<std::string, std::string> all;
  {
    const std::lock_guard lock(mutex_);
    for (const auto& [partition, records] : unopened_) all.insert(records.begin(), records.end());
    for (const auto& [partition, entry] : partitions_) {
      const uint64_t generation = entry.position.generation;
      if (entry.exists) all[position_key(partition)] = encode_position(entry.position);
      if (const auto done = imported_.find(partition); done != imported_.end()) {
        all[import_key(partition, generation)] = encode_import(done->second);
      }
      if (const auto begun = unfinished_.find(partition); begun != unfinished_.end()) {
        all[import_key(partition, generation + 1)] = encode_import(begun->second);
      }
    }
  }
  rocksdb::WriteBatch ops;
  rocksdb::Status status = ops.DeleteRange(std::string(1, kPositionTag), std::string(1, kDataTag));
  if (status.ok()) {
    status = ops.DeleteRange(std::string(1, kImportTag), std::string(1, kImportTag + 1));
  }
  for (const auto& [key, value] : all) {
    if (status.ok()) status = ops.Put(key, value);
  }
  return status.ok() ? apply(&ops, false) : status;
}

Status RocksEngine::verify(ErrorText* error) {
  const rocksdb::Status status = db_->VerifyChecksum();
  if (!status.ok()) set_error(error, status.ToString());
  return to_status(status);
}

}  // namespace grey::rocks
