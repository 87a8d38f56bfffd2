#include "point_reads/table_layouts.h"

#include <algorithm>
#include <mutex>
#include <shared_mutex>
#include <utility>

namespace grey::rocks {
namespace {

// Skipping filters then adds at most a third to the reads of data blocks.
constexpr float kMostMissingShare = 0.25;
// Sampling keeps the threads from competing for one cache line. The interval is a prime, so that
// it does not fall into step with a client's pattern.
constexpr uint32_t kLookupsPerSample = 17;
constexpr float kSampleWeight = 1.0F / 64;

std::string table_name_of(const std::string& path) {
  return path.substr(path.rfind('/') + 1);
}

}  // namespace

void TableLayouts::add(const std::string& path, const rocksdb::TableProperties& properties) {
  const std::lock_guard lock(mutex_);
  tables_[table_name_of(path)] = {.data_bytes = properties.data_size,
                                  .filter_bytes = properties.filter_size,
                                  .index_bytes = properties.index_size,
                                  .has_range_tombstones = properties.num_range_deletions != 0};
}

// Older tables come first, so that a compaction changes the choice for few others.
void TableLayouts::choose_filters(std::vector<rocksdb::LiveFileMetaData> tables, int last_level,
                                  uint64_t metadata_bytes) {
  std::ranges::sort(tables, {}, &rocksdb::LiveFileMetaData::file_number);
  const std::lock_guard lock(mutex_);
  uint64_t needed_bytes = 0;
  std::vector<Layout*> last;
  for (const rocksdb::LiveFileMetaData& table : tables) {
    const auto found = tables_.find(table.relative_filename);
    if (found == tables_.end()) continue;
    Layout& layout = found->second;
    needed_bytes += layout.index_bytes;
    if (table.level == last_level) {
      last.push_back(&layout);
    } else {
      needed_bytes += layout.filter_bytes;
      layout.may_skip_filter = false;
    }
  }
  for (Layout* layout : last) {
    needed_bytes += layout->filter_bytes;
    layout->may_skip_filter = needed_bytes > metadata_bytes;
  }
}

void TableLayouts::count_lookup(bool found_key) {
  thread_local uint32_t lookups = 0;
  if (++lookups % kLookupsPerSample != 0) return;
  const float share = missing_share_.load(std::memory_order_relaxed);
  const float sample = found_key ? 0 : 1;
  missing_share_.store(share + (sample - share) * kSampleWeight, std::memory_order_relaxed);
}

BlockUse TableLayouts::use_of(const std::string& table, uint64_t offset) const {
  const std::shared_lock lock(mutex_, std::try_to_lock);  // an event loop must not wait
  if (!lock) return BlockUse::other;
  const auto found = tables_.find(table);
  if (found == tables_.end()) return BlockUse::other;
  const Layout& layout = found->second;
  if (offset < layout.data_bytes) {
    return layout.has_range_tombstones ? BlockUse::other : BlockUse::plain_data;
  }
  const bool is_skipped = layout.may_skip_filter &&
                          offset < layout.data_bytes + layout.filter_bytes &&
                          missing_share_.load(std::memory_order_relaxed) <= kMostMissingShare;
  return is_skipped ? BlockUse::skipped_filter : BlockUse::other;
}

void TableLayouts::OnTableFileCreated(const rocksdb::TableFileCreationInfo& info) {
  if (info.status.ok() && info.file_size != 0) add(info.file_path, info.table_properties);
}

void TableLayouts::OnExternalFileIngested(rocksdb::DB* /*db*/,
                                          const rocksdb::ExternalFileIngestionInfo& info) {
  add(info.internal_file_path, info.table_properties);
}

void TableLayouts::OnTableFileDeleted(const rocksdb::TableFileDeletionInfo& info) {
  const std::lock_guard lock(mutex_);
  tables_.erase(table_name_of(info.file_path));
}

}  // namespace grey::rocks
