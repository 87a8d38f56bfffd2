#include "rocks_space.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "rocks_merge_choice.h"
#include "rocks_pace.h"

namespace grey::rocks {
namespace {

constexpr std::chrono::seconds kSpaceCheckInterval{1};
constexpr std::chrono::seconds kReclaimRequestLifetime{2};
constexpr std::chrono::seconds kFlushIntervalInPass{5};
constexpr std::chrono::seconds kLongestPauseAfterPass{30};
constexpr uint64_t kRewriteMarginBytes = 4 << 20;  // for the manifest, and for sampling error
// A table is rewritten if garbage is at least 1/N of it.
constexpr uint64_t kGarbageDivisorWhenLow = 32;
constexpr uint64_t kGarbageDivisor = 4;
constexpr uint64_t kSurveyedBytesPerCheck = 16 << 20;
// Level 0 is merged within itself while the next level is at least N times as large.
constexpr uint64_t kLevelZeroDivisor = 8;

TableList level_zero_tables(rocksdb::DB* db) {
  rocksdb::ColumnFamilyMetaData all;
  db->GetColumnFamilyMetaData(&all);
  return all.levels.front().files;
}

}  // namespace

void RocksSpace::start() {
  const std::lock_guard lock(mutex_);
  running_ = true;
  thread_ = std::thread([this] { run(); });
}

void RocksSpace::stop() {
  {
    const std::lock_guard lock(mutex_);
    if (!running_.exchange(false)) return;
  }
  stopped_.notify_all();
  engine_->db()->DisableManualCompaction();
  thread_.join();
}

// The memtables, and one table for a rewrite.
uint64_t RocksSpace::reserved_bytes() noexcept {
  const std::lock_guard lock(mutex_);
  if (!running_) return 0;
  uint64_t buffered = 0;
  engine_->db()->GetIntProperty(rocksdb::DB::Properties::kCurSizeAllMemTables, &buffered);
  return buffered + engine_->rewrite_reserve();
}

void RocksSpace::reclaim() noexcept {
  low_until_ = SteadyClock::now() + kReclaimRequestLifetime;
}

void RocksSpace::run() {
  const TableRewriter rewriter(engine_->db());
  while (running_) {
    rewriter.limit_compactions();
    if (space_is_low() && SteadyClock::now() >= next_pass_) collect_garbage(rewriter);
    merge_recent_tables(rewriter);
    merge_small_tables(rewriter);
    survey_.advance(kSurveyedBytesPerCheck);
    if (SteadyClock::now() >= next_rewrite_) collect_wasteful_tables();
    std::unique_lock lock(mutex_);
    stopped_.wait_for(lock, kSpaceCheckInterval, [this] { return !running_; });
  }
}

// One pass over all tables. A pass that had to skip something is repeated.
void RocksSpace::collect_garbage(const TableRewriter& rewriter) {
  const uint64_t sequence = engine_->db()->GetLatestSequenceNumber();
  if (sequence == collected_sequence_) return;
  bool complete = engine_->flush().ok();
  const auto began = SteadyClock::now();
  auto flushed = began;
  std::vector<rocksdb::LiveFileMetaData> tables;
  engine_->db()->GetLiveFilesMetaData(&tables);
  for (const rocksdb::LiveFileMetaData& table : tables) {
    if (!running_) return;
    if (!collect_table(table)) complete = false;
    if (SteadyClock::now() - flushed < kFlushIntervalInPass) continue;
    // A pass over a large database takes long, and deletes count only once they are flushed.
    if (space_is_low() && !engine_->flush().ok()) complete = false;
    rewriter.limit_compactions();
    merge_small_tables(rewriter);
    flushed = SteadyClock::now();
  }
  if (complete) collected_sequence_ = sequence;
  const auto ended = SteadyClock::now();
  next_pass_ = ended + std::min<SteadyClock::duration>(ended - began, kLongestPauseAfterPass);
}

// False if the table may still hold garbage that is worth collecting on a full disk.
bool RocksSpace::collect_table(const rocksdb::LiveFileMetaData& table) {
  std::vector<KeyRange> unreadable;
  const auto permit = engine_->quarantine().permit_rewrite(table, &unreadable);
  const TableRewriter rewriter(engine_->db(), std::move(unreadable));
  if (!permit || table.being_compacted || rewriter.blocked_by_view()) return false;
  const std::optional<uint64_t> garbage = rewriter.garbage_bytes(table);
  if (!garbage) return false;
  if (*garbage <= table.size / kGarbageDivisorWhenLow) return true;
  if (*garbage <= table.size / kGarbageDivisor && !space_is_low()) return false;
  if (table.size - *garbage + kRewriteMarginBytes > rewriter.free_bytes()) return false;
  return rewriter.rewrite({table.name}, table.level).ok() && !rewriter.blocked_by_view();
}

// Works for at most half of the time. The estimate is rough, so the whole table must fit on the
// disk twice; collect_garbage() takes over when space is low.
void RocksSpace::collect_wasteful_tables() {
  const auto began = SteadyClock::now();
  for (const rocksdb::LiveFileMetaData& table : survey_.wasteful_tables()) {
    if (!running_ || SteadyClock::now() - began >= kSpaceCheckInterval) break;
    std::vector<KeyRange> unreadable;
    const auto permit = engine_->quarantine().permit_rewrite(table, &unreadable);
    const TableRewriter rewriter(engine_->db(), std::move(unreadable));
    if (rewriter.blocked_by_view()) break;
    if (!permit || 2 * table.size + kRewriteMarginBytes > rewriter.free_bytes()) continue;
    // RocksDB refuses a table that is being compacted, or has moved since the survey.
    engine_->quarantine().report(rewriter.rewrite({table.name}, table.level));
  }
  const auto ended = SteadyClock::now();
  next_rewrite_ = ended + (ended - began);
}

// RocksDB merges level 0 by its number of tables, however small they are. Each of them spans the
// position records and the shards that were written, so that would rewrite most of the next level.
void RocksSpace::merge_recent_tables(const TableRewriter& rewriter) {
  rocksdb::DB* db = engine_->db();
  const uint64_t version = engine_->table_list_version();
  if (version == merged_version_) return;
  const auto permit = engine_->quarantine().permit_compaction();
  if (!permit) return;
  merged_version_ = version;
  const uint64_t sequence = engine_->flushed_sequence();
  rocksdb::ColumnFamilyMetaData all;
  db->GetColumnFamilyMetaData(&all);
  const TableList& level = all.levels.front().files;
  const uint64_t next_bytes = all.levels[static_cast<size_t>(engine_->base_level())].size;
  if (level.size() < kTablesToMerge / 2) return;
  if (all.levels.front().size > next_bytes / kLevelZeroDivisor) return;
  const auto run = newest_mergeable_run(level, sequence, rewriter.free_bytes() / 2);
  if (run.size() > 1) engine_->quarantine().report(rewriter.rewrite(run, 0));
}

// While its compaction is postponed, level 0 would grow until RocksDB stalls writes and deletes.
void RocksSpace::merge_small_tables(const TableRewriter& rewriter) {
  rocksdb::DB* db = engine_->db();
  std::string count;
  db->GetProperty(rocksdb::DB::Properties::kNumFilesAtLevelPrefix + "0", &count);
  if (std::strtoull(count.c_str(), nullptr, 10) <= kTablesToMerge) return;
  std::vector<rocksdb::LiveFileMetaData> all;
  db->GetLiveFilesMetaData(&all);
  if (std::any_of(all.begin(), all.end(), [](const auto& one) { return one.being_compacted; })) {
    return;
  }
  const uint64_t sequence = db->GetLatestSequenceNumber();
  const uint64_t max_bytes =
      std::min(rewriter.free_bytes() / 2, engine_->options().target_file_size_base);
  const auto choose = [&] {
    return longest_mergeable_run(level_zero_tables(db), sequence, max_bytes);
  };
  const auto permit = engine_->quarantine().permit_compaction();
  // The flush adds a table, so merging only two would gain nothing.
  if (!permit || choose().size() <= 2 || !engine_->flush().ok()) return;
  // A failure leaves the tables as they are, and the next check tries again.
  if (const auto run = choose(); run.size() > 1) (void)rewriter.rewrite(run, 0);
}

}  // namespace grey::rocks
