#include "rocks_garbage_survey.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "rocks_table_rewriter.h"

namespace grey::rocks {
namespace {

constexpr uint64_t kLeastGarbageBytes = 128 << 10;
// A rewrite therefore writes at most four times what it frees.
constexpr uint64_t kWastefulDivisor = 5;
constexpr uint64_t kLookupBytes = 8 << 10;  // the pages of one block

// A value that replaces another counts against it: that much was written, and RocksDB's own
// compactions keep pace with writes.
uint64_t garbage_of(const TableSample& sample, uint64_t current_bytes) {
  if (current_bytes >= sample.entry_bytes) return 0;
  const double kept = static_cast<double>(current_bytes) / static_cast<double>(sample.entry_bytes);
  return static_cast<uint64_t>((1 - kept) * static_cast<double>(sample.table_bytes));
}

}  // namespace

// A flush that completes after take() is reported by the next call, so no change is missed.
void GarbageSurvey::advance(uint64_t bytes) {
  const ChangedKeys changed = engine_->flushed_keys().take();
  if (!changed.empty()) mark_changed(changed);
  list_tables();
  bytes_read_ -= std::min(bytes_read_, bytes);
  for (auto& [number, table] : tables_) {
    if (bytes_read_ >= bytes) return;
    if (table.is_due) survey(&table);
  }
}

std::vector<rocksdb::LiveFileMetaData> GarbageSurvey::wasteful_tables() const {
  std::vector<rocksdb::LiveFileMetaData> wasteful;
  for (const auto& [number, table] : tables_) {
    if (table.garbage_bytes >= std::max(table.file.size / kWastefulDivisor, kLeastGarbageBytes)) {
      wasteful.push_back(table.file);
    }
  }
  return wasteful;
}

void GarbageSurvey::list_tables() {
  const uint64_t version = engine_->table_list_version();
  if (std::exchange(listed_version_, version) == version) return;
  std::vector<rocksdb::LiveFileMetaData> files;
  engine_->db()->GetLiveFilesMetaData(&files);
  std::map<uint64_t, Table> known = std::exchange(tables_, {});
  for (rocksdb::LiveFileMetaData& file : files) {
    if (file.size < kLeastGarbageBytes) continue;
    Table& table = tables_[file.file_number] = std::move(known[file.file_number]);
    table.file = std::move(file);  // its level may have changed
    if (!table.is_sampled) table.is_due = true;
  }
}

void GarbageSurvey::mark_changed(const ChangedKeys& keys) {
  for (auto& [number, table] : tables_) {
    for (Probe& probe : table.probes) {
      if (keys.contains(probe.sample.key)) table.is_due = probe.is_due = true;
    }
  }
}

// A table that cannot be opened is tried again when the list of tables changes.
void GarbageSurvey::survey(Table* table) {
  std::vector<KeyRange> unreadable;
  const auto permit = engine_->quarantine().permit_rewrite(table->file, &unreadable);
  if (!permit) return;
  table->is_due = false;
  if (!table->is_sampled) {
    auto samples = read_samples(engine_->options().env, table->file, &bytes_read_);
    if (!samples) return;
    table->is_sampled = true;
    for (TableSample& sample : *samples) {
      if (sample.entry_bytes != 0) table->probes.push_back({std::move(sample)});
    }
  }
  const TableRewriter rewriter(engine_->db(), std::move(unreadable));
  table->garbage_bytes = 0;
  for (Probe& probe : table->probes) {
    if (std::exchange(probe.is_due, false)) {
      const std::optional<uint64_t> current = rewriter.durable_entry_bytes(probe.sample.key);
      probe.garbage_bytes = current ? garbage_of(probe.sample, *current) : 0;
      bytes_read_ += std::max(current.value_or(0), kLookupBytes);
    }
    table->garbage_bytes += probe.garbage_bytes;
  }
}

}  // namespace grey::rocks
