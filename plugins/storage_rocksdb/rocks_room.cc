// What takes room, what the engine needs room for, and how an import that comes to nothing gives
// its room back.
#include <rocksdb/convenience.h>
#include <rocksdb/sst_file_manager.h>

#include <algorithm>

#include "rocks_engine.h"
#include "rocks_options.h"

namespace grey::rocks {
namespace {

constexpr uint64_t kComplaintUs = 60'000'000;
// A smaller partition counts as this large, so that tiny imports fit on a nearly full disk.
constexpr uint64_t kMinReplacedBytes = 1 << 20;

}  // namespace

// A flush that fails for want of space stops all writes until there is a write buffer's size of
// space: one that cannot succeed is not begun. A disk that cannot say counts as having it. Of the
// room, `soon` may still be trash.
bool RocksEngine::has_room_beside_flush(uint64_t bytes, uint64_t soon) const {
  uint64_t in_memory = 0;
  uint64_t free = 0;
  if (!db_->GetIntProperty(rocksdb::DB::Properties::kCurSizeAllMemTables, &in_memory)) return true;
  if (!db_->GetEnv()->GetFreeSpace(db_->GetName(), &free).ok()) return true;
  // Asked for last: what goes in between is not counted twice.
  const uint64_t trash = soon == 0 ? 0 : trash_bytes();
  return free + std::min(trash, soon) >= in_memory + bytes + soon;
}

// Of files that RocksDB has deleted and that shrink at a bounded rate.
uint64_t RocksEngine::trash_bytes() const {
  return options_.sst_file_manager->GetTotalTrashSize();
}

void RocksEngine::statistics(StorageStatistics* out) {
  const auto property = [this](const char* name) {
    uint64_t value = 0;
    return db_->GetIntProperty(name, &value) ? value : 0;
  };
  // Memtables count too: what is in them is on its way to the disk. Trash is on its way from it.
  out->used_bytes = property("rocksdb.total-sst-files-size") +
                    property("rocksdb.cur-size-all-mem-tables") + table_bytes_->load() +
                    trash_bytes();
  out->live_keys = property("rocksdb.estimate-num-keys");
  out->memory_bytes = property("rocksdb.size-all-mem-tables") +
                      property("rocksdb.block-cache-usage") +
                      property("rocksdb.estimate-table-readers-mem");
  out->pending_compaction_bytes = property("rocksdb.estimate-pending-compaction-bytes");
}

uint64_t RocksEngine::table_list_version() const {
  uint64_t version = 0;
  db_->GetIntProperty(rocksdb::DB::Properties::kCurrentSuperVersionNumber, &version);
  return version;
}

int RocksEngine::base_level() const {
  uint64_t level = 0;
  const bool known = db_->GetIntProperty(rocksdb::DB::Properties::kBaseLevel, &level);
  return known ? static_cast<int>(level) : options_.num_levels - 1;
}

uint64_t RocksEngine::partition_bytes(uint32_t partition) {
  PartitionEntry entry;
  if (!find(partition, &entry)) return 0;
  const uint64_t generation = entry.position.generation;
  return range_bytes(data_prefix(partition, generation), data_prefix(partition, generation + 1),
                     true);
}

uint64_t RocksEngine::unfinished_bytes(uint32_t partition) {
  PartitionEntry entry;
  if (!find(partition, &entry) || entry.unfinished_index == 0) return 0;
  const KeyRange keys = generation_range(partition, entry.position.generation + 1);
  return range_bytes(keys.from, keys.to, false);
}

uint64_t RocksEngine::range_bytes(const std::string& from, const std::string& to, bool in_memory) {
  const rocksdb::Range range(from, to);
  rocksdb::SizeApproximationOptions options;
  options.include_memtables = in_memory;
  options.files_size_error_margin = 0.1;
  uint64_t bytes = 0;
  const rocksdb::Status status =
      db_->GetApproximateSizes(options, db_->DefaultColumnFamily(), &range, 1, &bytes);
  return status.ok() ? bytes : 0;
}

uint64_t RocksEngine::rewrite_reserve() const {
  uint64_t stored = 0;
  db_->GetIntProperty(rocksdb::DB::Properties::kLiveSstFilesSize, &stored);
  return std::min(stored / 4, options_.target_file_size_base);
}

// Writes go on meanwhile, to the log and to memory, and what was taken for an import is given back
// by nothing but its end: so a write buffer's size is left, which is also what RocksDB wants before
// it goes on after a full disk. It is for later, so it may still be trash, which goes faster than a
// write buffer fills. What is written now, and a flush, may not count on that: a refusal costs a
// wait, a full disk stops all writes.
// For a smaller import, that margin is its own size: it may be what frees a full follower's disk.
// The margin is raised to the space for a rewrite, without which deletes free nothing. An import
// that is a fraction of the data it replaces leaves only that fraction of the space for a rewrite,
// so a smaller one still fits later.
// A repair may take that space, because compactions are paused until it ends.
bool RocksEngine::has_room_to_import(uint32_t partition, uint64_t bytes, uint64_t total_bytes) {
  const uint64_t margin = std::min<uint64_t>(total_bytes, options_.write_buffer_size);
  const auto leaves = [&](uint64_t reserve) {
    return has_room_beside_flush(bytes, std::max(margin, reserve));
  };
  const uint64_t reserve = quarantine_.is_corrupt(partition) ? 0 : rewrite_reserve();
  if (leaves(reserve)) return true;
  const uint64_t replaced = std::max(partition_bytes(partition), kMinReplacedBytes);
  const double fraction = static_cast<double>(total_bytes) / static_cast<double>(replaced);
  if (fraction < 1 && leaves(static_cast<uint64_t>(fraction * static_cast<double>(reserve)))) {
    return true;
  }
  const uint64_t now_us = db_->GetEnv()->NowMicros();
  uint64_t last_us = refusal_us_.load();
  if (now_us - last_us >= kComplaintUs && refusal_us_.compare_exchange_strong(last_us, now_us)) {
    rocksdb::Warn(options_.info_log, "rejected an incoming snapshot: not enough disk space");
  }
  return false;
}

// A range deletion would give no room back before it is flushed and compacted down to the tables of
// its range, which on a full disk may be never. So those go as whole files, without being written
// to, and also where there is no room for a flush; but not before it is durable that no record
// speaks of them. Keys without a record, as a crash in between leaves them, are deleted at the
// open.
Status RocksEngine::clear_unfinished(uint32_t partition) {
  quarantine_.prepare_import();
  const std::shared_lock changing(records_);
  PartitionEntry entry;
  if (!find(partition, &entry)) return make_status(StatusCode::not_found, "no such partition");
  const bool unfinished = entry.unfinished_index != 0;
  if (!unfinished && !entry.leftovers) return ok_status();
  const uint64_t generation = entry.position.generation + 1;
  // The deletion of a record that the partition has overtaken may be in memory only.
  const Status durable = unfinished ? forget_unfinished(partition, generation) : flush();
  if (!durable.ok()) return durable;
  bool left = false;
  const rocksdb::Status status = delete_tables(data_prefix(partition, generation),
                                               data_prefix(partition, generation + 1), &left);
  if (!status.ok()) return to_status(status);
  quarantine_.forget(generation_range(partition, generation));
  std::lock_guard lock(mutex_);
  partitions_[partition].leftovers = partitions_[partition].undeleted = left;
  return ok_status();
}

// A compaction under way keeps its tables from being deleted. What it makes of them is hidden by a
// range deletion, and no later compaction may ever come to it.
bool RocksEngine::lacks_room_of_leftovers(uint32_t partition) {
  constexpr uint64_t kAnySize = UINT64_MAX;  // the resumed import may need the largest margin
  PartitionEntry entry;
  return find(partition, &entry) && entry.undeleted &&
         !has_room_to_import(partition, options_.target_file_size_base, kAnySize);
}

// Durably, without a flush.
Status RocksEngine::forget_unfinished(uint32_t partition, uint64_t generation) {
  const std::unique_ptr<RocksTable> note = new_table();
  rocksdb::Status status = note->erase(import_key(partition, generation));
  if (status.ok()) status = note->finish();
  if (!status.ok()) return to_status(status);
  const Status taken = take_in({note->path()});
  if (!taken.ok()) return taken;
  std::lock_guard lock(mutex_);
  PartitionEntry& entry = partitions_[partition];
  entry.unfinished_index = 0;
  entry.leftovers = true;
  unfinished_.erase(partition);
  return ok_status();
}

// The room of a range that was in force. Views may read it yet, whose tables must stay: then it
// comes back through the Compactor, as it does where this fails.
void RocksEngine::give_back(const std::string& from, const std::string& to) {
  bool ignored = false;
  if (views_ == 0) (void)delete_tables(from, to, &ignored);
  unused_since_ = db_->GetLatestSequenceNumber();
}

bool RocksEngine::take_unused_notice() {
  uint64_t since = unused_since_;
  if (since == kNoNotice) return false;
  uint64_t oldest = 0;  // also without snapshots
  db_->GetIntProperty(rocksdb::DB::Properties::kOldestSnapshotSequence, &oldest);
  return (oldest == 0 || oldest >= since) &&
         unused_since_.compare_exchange_strong(since, kNoNotice);
}

// A partition may be created or imported meanwhile, so these ranges may be compacted but not
// deleted.
std::vector<KeyRange> RocksEngine::unused_ranges(uint64_t min_bytes, uint64_t* total_bytes) {
  std::map<std::string, std::string> used{{std::string(1, kDataTag + 1), ""}};
  {
    const std::lock_guard lock(mutex_);
    for (const auto& [partition, entry] : partitions_) {
      const uint64_t generation = entry.position.generation;
      used[data_prefix(partition, generation)] = data_prefix(partition, generation + 2);
    }
    for (const auto& [partition, records] : unopened_)
      used[data_prefix(partition, 0)] = behind_partition(partition);
  }
  std::vector<KeyRange> unused;
  std::string from(1, kDataTag);
  for (const auto& [begin, end] : used) {
    const uint64_t bytes = from < begin ? range_bytes(from, begin, false) : 0;
    if (bytes >= min_bytes) {
      unused.push_back({from, begin});
      *total_bytes += bytes;
    }
    from = std::max(from, end);
  }
  return unused;
}

// Of a range that nobody reads. Whole files are deleted; a range deletion sees to keys in
// those of the youngest level, in one that is being compacted, and in one that is shared with
// another partition. It also sees to keys that an earlier one had hidden, if its file was whole and
// theirs was not.
rocksdb::Status RocksEngine::delete_tables(const std::string& from, const std::string& to,
                                           bool* left) {
  const rocksdb::Slice begin = from;
  const rocksdb::Slice end = to;
  const rocksdb::Status status =
      rocksdb::DeleteFilesInRange(db_.get(), db_->DefaultColumnFamily(), &begin, &end, false);
  if (!status.ok()) return status;
  *left = range_bytes(from, to, false) != 0;
  return clear_range({from, to}, left);
}

}  // namespace grey::rocks
