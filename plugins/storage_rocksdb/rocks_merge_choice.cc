#include "rocks_merge_choice.h"

#include <algorithm>
#include <span>
#include <utility>

namespace grey::rocks {
namespace {

constexpr uint64_t kAlwaysMergedBytes = 64 << 10;
constexpr uint64_t kTierRatio = 4;
constexpr uint64_t kLeastTombstoneBytes = 256 << 10;
constexpr uint64_t kMostMergedPerTombstoneByte = 4;

// RocksDB orders level 0 by sequence number, and the number of an imported table can lie within
// those of a memtable. Merging such tables would break the order.
bool interleaves(const rocksdb::SstFileMetaData& table, const TableList& level) {
  return std::any_of(level.begin(), level.end(), [&](const auto& other) {
    return &other != &table && other.smallest_seqno <= table.largest_seqno &&
           table.smallest_seqno <= other.largest_seqno;
  });
}

// The counts are 0 until RocksDB has loaded them, which it does for the upper levels first.
uint64_t tombstone_bytes(const rocksdb::SstFileMetaData& table) {
  constexpr uint64_t kLargestTombstoneBytes = 128;  // beside large values, the mean says little
  const uint64_t mean_bytes = table.size / std::max<uint64_t>(table.num_entries, 1);
  return table.num_deletions * std::clamp<uint64_t>(mean_bytes, 1, kLargestTombstoneBytes);
}

// `below` is in key order.
bool pays_for_merge(std::span<const rocksdb::SstFileMetaData> tables, const TableList& below) {
  uint64_t gain = 0;
  uint64_t cost = 0;
  for (const rocksdb::SstFileMetaData& table : tables) {
    if (table.being_compacted) return false;
    gain += tombstone_bytes(table);
    cost += table.size;
  }
  if (gain < kLeastTombstoneBytes) return false;
  using File = rocksdb::SstFileMetaData;
  const std::string& from = std::ranges::min_element(tables, {}, &File::smallestkey)->smallestkey;
  const std::string& to = std::ranges::max_element(tables, {}, &File::largestkey)->largestkey;
  auto table = std::ranges::lower_bound(below, from, {}, &File::largestkey);
  for (; table != below.end() && table->smallestkey <= to; ++table) {
    if (table->being_compacted) return false;
    cost += table->size;
  }
  return gain * kMostMergedPerTombstoneByte >= cost;
}

}  // namespace

std::vector<std::string> longest_mergeable_run(const TableList& level, uint64_t flushed_sequence,
                                               uint64_t max_bytes) {
  std::vector<std::string> longest;
  for (auto first = level.begin(); first != level.end(); ++first) {
    std::vector<std::string> run;
    uint64_t bytes = 0;
    for (auto table = first; table != level.end(); ++table) {
      bytes += table->size;
      if (bytes > max_bytes || table->largest_seqno > flushed_sequence) break;
      if (interleaves(*table, level)) break;
      run.push_back(table->name);
    }
    if (run.size() > longest.size()) longest = std::move(run);
  }
  return longest;
}

std::vector<std::string> newest_mergeable_run(const TableList& level, uint64_t flushed_sequence,
                                              uint64_t max_bytes) {
  std::vector<std::string> run;
  uint64_t bytes = 0;
  for (const rocksdb::SstFileMetaData& table : level) {
    if (table.being_compacted) return {};
    if (run.empty() && table.largest_seqno > flushed_sequence) continue;
    const bool fits = run.empty() || table.size <= std::max(kTierRatio * bytes, kAlwaysMergedBytes);
    bytes += table.size;
    if (!fits || bytes > max_bytes || interleaves(table, level)) break;
    run.push_back(table.name);
  }
  return run;
}

// The tables of level 0 overlap, so they go down together.
Merge merge_for_tombstones(const rocksdb::ColumnFamilyMetaData& all, int base_level) {
  const TableList& newest = all.levels.front().files;
  if (pays_for_merge(newest, all.levels[static_cast<size_t>(base_level)].files)) {
    Merge merge{{}, base_level};
    for (const rocksdb::SstFileMetaData& table : newest) merge.tables.push_back(table.name);
    return merge;
  }
  const TableList none;
  for (size_t level = 1; level < all.levels.size(); ++level) {
    const size_t next = std::min(level + 1, all.levels.size() - 1);
    const TableList& below = next == level ? none : all.levels[next].files;
    for (const rocksdb::SstFileMetaData& table : all.levels[level].files) {
      if (pays_for_merge({&table, 1}, below)) return {{table.name}, static_cast<int>(next)};
    }
  }
  return {};
}

}  // namespace grey::rocks
