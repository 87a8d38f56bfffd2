#include "rocks_compactor.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "rocks_merge_choice.h"
#include "rocks_options.h"
#include "rocks_partitioner.h"
#include "rocks_table_rewriter.h"

namespace grey::rocks {
namespace {

constexpr std::chrono::milliseconds kShortestCompactorPause{500};
constexpr uint64_t kLeastUnusedBytes = 1 << 20;
constexpr uint64_t kMostRewrittenPerFreed = 16;

std::vector<rocksdb::LiveFileMetaData> live_tables(rocksdb::DB* db) {
  std::vector<rocksdb::LiveFileMetaData> tables;
  db->GetLiveFilesMetaData(&tables);
  return tables;
}

// Removes the tables that any compaction of recent writes rewrites, and returns their size: level 0
// spans all shards, and so takes the next level with it.
uint64_t take_upper_levels(std::vector<rocksdb::LiveFileMetaData>* tables, rocksdb::DB* db) {
  uint64_t base_level = 0;
  db->GetIntProperty(rocksdb::DB::Properties::kBaseLevel, &base_level);
  uint64_t bytes = 0;
  std::erase_if(*tables, [&](const rocksdb::LiveFileMetaData& table) {
    const bool upper = static_cast<uint64_t>(table.level) <= base_level;
    if (upper) bytes += table.size;
    return upper;
  });
  return bytes;
}

// Splits `keys` at every fourth table of the last level. `tables` are in key order within a level.
std::vector<KeyRange> slices_of(const KeyRange& keys,
                                const std::vector<rocksdb::LiveFileMetaData>& tables) {
  std::vector<KeyRange> slices{keys};
  size_t count = 0;
  for (const rocksdb::LiveFileMetaData& table : tables) {
    const bool inside = table.smallestkey > slices.back().from && table.smallestkey < keys.to;
    if (table.level != tables.back().level || !inside || ++count % 4 != 0) continue;
    slices.back().to = table.smallestkey;
    slices.push_back({table.smallestkey, keys.to});
  }
  return slices;
}

// The longest run of neighbours that fit into one table of `max_bytes`.
std::vector<std::string> longest_small_run(const std::vector<rocksdb::SstFileMetaData>& level,
                                           uint64_t max_bytes) {
  std::vector<std::string> longest;
  std::vector<std::string> run;
  uint64_t bytes = 0;
  const rocksdb::SstFileMetaData* previous = nullptr;
  for (const rocksdb::SstFileMetaData& table : level) {
    // Tables of different partitions would be split again, and so may those that end at a long key.
    const bool follows = previous && previous->largestkey.size() < kLongKeyBytes &&
                         previous->smallestkey.compare(0, kDataPrefixBytes, table.largestkey, 0,
                                                       kDataPrefixBytes) == 0;
    if (!follows || bytes + table.size > max_bytes) {
      run.clear();
      bytes = 0;
    }
    previous = &table;
    bytes += table.size;
    run.push_back(table.name);
    if (run.size() > longest.size()) longest = run;
  }
  return longest;
}

}  // namespace

void Compactor::start(uint64_t block_cache_bytes) {
  running_ = true;
  thread_ = std::thread([this, block_cache_bytes] { run(block_cache_bytes); });
}

void Compactor::stop() {
  {
    const std::lock_guard lock(mutex_);
    if (!std::exchange(running_, false)) return;
  }
  stopped_.notify_all();
  engine_->db()->DisableManualCompaction();
  thread_.join();
}

// Pauses for as long as it has worked, which leaves the disk to RocksDB's own compactions.
void Compactor::run(uint64_t block_cache_bytes) {
  using Clock = std::chrono::steady_clock;
  read_table_properties(block_cache_bytes);
  Clock::duration pause = kShortestCompactorPause;
  std::unique_lock lock(mutex_);
  while (!stopped_.wait_for(lock, pause, [this] { return !running_; })) {
    lock.unlock();
    const auto began = Clock::now();
    choose_filters(block_cache_bytes);
    drop_unused_data();
    drop_tombstones();
    merge_tombstones();
    partition_next_table();
    merge_small_tables();
    pause = std::max<Clock::duration>(Clock::now() - began, kShortestCompactorPause);
    lock.lock();
  }
}

void Compactor::read_table_properties(uint64_t block_cache_bytes) {
  rocksdb::TablePropertiesCollection all;
  if (!engine_->db()->GetPropertiesOfAllTables(&all).ok()) return;  // the next start tries again
  for (const auto& [path, table] : all) engine_->layouts().add(path, *table);
  choose_filters(block_cache_bytes);
  find_unpartitioned_tables(all, block_cache_bytes);
}

void Compactor::choose_filters(uint64_t block_cache_bytes) {
  const uint64_t version = engine_->table_list_version();
  if (std::exchange(filters_version_, version) == version) return;
  const double metadata_bytes = static_cast<double>(block_cache_bytes) * kMetadataShareOfCache;
  engine_->layouts().choose_filters(live_tables(engine_->db()), engine_->options().num_levels - 1,
                                    static_cast<uint64_t>(metadata_bytes));
}

// Chooses those with the most metadata, until the rest fit into a quarter of the cache.
void Compactor::find_unpartitioned_tables(const rocksdb::TablePropertiesCollection& all,
                                          uint64_t block_cache_bytes) {
  std::vector<std::pair<uint64_t, std::string>> by_metadata;
  for (const auto& [path, table] : all) {
    if (table->index_partitions != 0) continue;
    by_metadata.emplace_back(table->index_size + table->filter_size, path.substr(path.rfind('/')));
  }
  std::ranges::sort(by_metadata);
  uint64_t total = 0;
  for (auto& [bytes, name] : by_metadata) {
    total += bytes;
    if (total > block_cache_bytes / 4) unpartitioned_.push_back(std::move(name));
  }
  if (unpartitioned_.empty()) return;
  rocksdb::Warn(engine_->options().info_log,
                "rewriting %zu tables of an earlier release in the background, because their "
                "indexes and filters crowd block_cache; reads are slower until that is done",
                unpartitioned_.size());
}

// On a nearly full disk RocksSpace must not wait for us. CompactRange may also start a flush, and
// one that fails stops all writes.
bool Compactor::has_space() const {
  const rocksdb::Options& options = engine_->options();
  uint64_t stored = 0;
  engine_->db()->GetIntProperty(rocksdb::DB::Properties::kLiveSstFilesSize, &stored);
  return TableRewriter(engine_->db()).free_bytes() >
         std::min(2 * stored, 8 * options.target_file_size_base) + options.write_buffer_size;
}

// Dropping a partition deletes its tables, except while a view is open, and except for those that
// are in level 0, shared or being compacted. A range that fails is left until the next drop.
void Compactor::drop_unused_data() {
  if (!has_unused_data_) has_unused_data_ = engine_->take_unused_notice();
  if (!has_unused_data_ || !has_space()) return;
  has_unused_data_ = false;
  uint64_t unused_bytes = 0;
  const auto ranges = engine_->unused_ranges(kLeastUnusedBytes, &unused_bytes);
  auto lower = live_tables(engine_->db());
  if (unused_bytes * kMostRewrittenPerFreed < take_upper_levels(&lower, engine_->db())) return;
  for (const KeyRange& keys : ranges) {
    for (const KeyRange& slice : slices_of(keys, lower)) {
      // A view may have kept the data while its tombstone reached the last level.
      if (!compact(slice, rocksdb::BottommostLevelCompaction::kForceOptimized)) return;
    }
  }
}

// An open view would keep the tombstones. A range that fails is forgotten until scans report it.
void Compactor::drop_tombstones() {
  if (!engine_->tombstones().has_news() || engine_->has_views()) return;
  rocksdb::DB* db = engine_->db();
  uint64_t buffered = 0;
  db->GetIntProperty(rocksdb::DB::Properties::kCurSizeAllMemTables, &buffered);
  auto lower = live_tables(db);
  const uint64_t upper_bytes = take_upper_levels(&lower, db);
  const auto ranges = engine_->tombstones().take_worthwhile(lower, buffered + upper_bytes);
  if (ranges.empty() || !has_space() || !engine_->flush().ok()) return;
  for (const KeyRange& keys : ranges) {
    for (const KeyRange& slice : slices_of(keys, lower)) {
      // RocksDB itself drops the tombstones that reach the last level.
      if (!compact(slice, rocksdb::BottommostLevelCompaction::kSkip)) return;
    }
  }
}

// RocksSpace frees the deleted values, but a tombstone can go only in the last level.
void Compactor::merge_tombstones() {
  const uint64_t version = engine_->table_list_version();
  if (version == merged_version_ || engine_->has_views() || !has_space()) return;
  rocksdb::ColumnFamilyMetaData all;
  engine_->db()->GetColumnFamilyMetaData(&all);
  const Merge merge = merge_for_tombstones(all, engine_->base_level());
  if (merge.tables.empty()) {
    merged_version_ = version;
  } else {
    rewrite(merge.tables, merge.output_level, engine_->options().target_file_size_base);
  }
}

// Holds up the quarantine meanwhile, so the range must be small.
bool Compactor::compact(const KeyRange& keys, rocksdb::BottommostLevelCompaction last_level) {
  const auto permit = engine_->quarantine().permit_compaction();
  if (!permit || !has_space()) return false;
  rocksdb::CompactRangeOptions options;
  options.exclusive_manual_compaction = false;
  options.allow_write_stall = true;  // the wait for no stall cannot be cancelled
  options.bottommost_level_compaction = last_level;
  const rocksdb::Slice from = keys.from;
  const rocksdb::Slice to = keys.to;
  return engine_->db()->CompactRange(options, &from, &to).ok();
}

void Compactor::partition_next_table() {
  if (unpartitioned_.empty() || !has_space()) return;
  const auto tables = live_tables(engine_->db());
  const auto table =
      std::ranges::find(tables, unpartitioned_.back(), &rocksdb::LiveFileMetaData::name);
  // Level 0 is pinned in the cache, and is compacted soon anyway.
  if (table == tables.end() || table->level == 0 || rewrite({table->name}, table->level)) {
    unpartitioned_.pop_back();
  } else {
    std::rotate(unpartitioned_.begin(), unpartitioned_.end() - 1, unpartitioned_.end());
  }
}

// At startup the engine opens all tables only if they are at most half of max_open_files.
void Compactor::merge_small_tables() {
  const rocksdb::Options& options = engine_->options();
  const int last_level = options.num_levels - 1;
  std::string count;
  engine_->db()->GetProperty(
      rocksdb::DB::Properties::kNumFilesAtLevelPrefix + std::to_string(last_level), &count);
  if (std::strtoll(count.c_str(), nullptr, 10) <= options.max_open_files / 4) return;
  if (count == unmergeable_count_) return;
  rocksdb::ColumnFamilyMetaData all;
  engine_->db()->GetColumnFamilyMetaData(&all);
  const auto run = longest_small_run(all.levels.back().files, options.target_file_size_base);
  // Merging pairs would rewrite the same data again and again.
  if (run.size() > 2) {
    rewrite(run, last_level);
  } else {
    unmergeable_count_ = count;
  }
}

// RocksDB refuses tables that are being compacted, and an input that exceeds the free space.
bool Compactor::rewrite(const std::vector<std::string>& tables, int level,
                        uint64_t max_table_bytes) {
  const auto permit = engine_->quarantine().permit_compaction();
  if (!permit || !has_space()) return false;
  rocksdb::CompactionOptions options;
  options.compression = rocksdb::kDisableCompressionOption;  // as configured for the level
  options.output_file_size_limit = max_table_bytes;
  const rocksdb::Status status = engine_->db()->CompactFiles(options, tables, level);
  engine_->quarantine().report(status);
  return status.ok();
}

}  // namespace grey::rocks
