// Estimates key counts from a sample of the file's leaf pages and of the buffered changes.
#include <algorithm>
#include <cmath>
#include <optional>

#include "lmdb_engine.h"
#include "lmdb_tree.h"

namespace grey::lmdb {
namespace {

constexpr size_t kSampledLeaves = 512;
constexpr size_t kSampledChanges = 1024;

// The entries below `page` from `from` to `to`, reading about `leaves` leaf pages. Nothing if a
// page is corrupt.
std::optional<double> count_entries(const std::optional<TreePage>& page, std::string_view from,
                                    std::string_view to, size_t leaves) {
  if (!page) return std::nullopt;
  const size_t first = page->search(from);
  const size_t last = std::max(first, page->search(to));
  if (page->is_leaf()) return static_cast<double>(last - first);
  const size_t children = last - first + 1;
  const size_t share = std::max<size_t>(leaves / children, 1);
  double total = 0;
  const auto add = [&](size_t child, double weight) {
    const std::optional<double> entries = count_entries(page->child(child), from, to, share);
    total += weight * entries.value_or(0);
    return entries.has_value();
  };
  // The outer children may be partly out of range, so they do not represent the others.
  if (!add(first, 1) || (children > 1 && !add(last, 1))) return std::nullopt;
  const size_t inner = children - std::min<size_t>(children, 2);
  const size_t sampled = std::min(inner, leaves);
  for (size_t i = 0; i < sampled; ++i) {
    const double weight = static_cast<double>(inner) / static_cast<double>(sampled);
    if (!add(first + 1 + (2 * i + 1) * inner / (2 * sampled), weight)) return std::nullopt;
  }
  return total;
}

struct ChangeSample {
  std::vector<Change> changes;  // each is the newest of its key
  uint64_t stride = 1;          // how many changes each represents
};

// Needs the partition's lock.
ChangeSample sample_changes(const Partition& partition, std::string_view start,
                            std::string_view end) {
  std::vector<const MemTable*> tables;  // oldest first
  for (const ClosedTable& closed : partition.closed) tables.push_back(closed.table.get());
  if (partition.open) tables.push_back(partition.open.get());
  uint64_t total = 0;
  for (const MemTable* table : tables) total += table->size();
  ChangeSample sample{{}, total / kSampledChanges + 1};
  uint64_t seen = 0;
  for (auto table = tables.begin(); table != tables.end(); ++table) {
    (*table)->visit([&](const Change& change) {
      if (seen++ % sample.stride != 0 || change.key() < start || change.key() >= end) return;
      const auto has_key = [&](const MemTable* newer) { return newer->find(change.key()); };
      if (std::none_of(table + 1, tables.end(), has_key)) sample.changes.push_back(change);
    });
  }
  return sample;
}

}  // namespace

// Keys that share their first kPartBytes count as one, and erased ranges count until their flush.
Status LmdbEngine::estimate_keys(uint32_t number, ByteView start, ByteView end, uint64_t* count) {
  const PartitionRef partition = find(number);
  if (!partition) return make_status(StatusCode::not_found, "no such partition");
  std::unique_lock lock(partition->mutex);
  const ChangeSample sample = sample_changes(*partition, text_of(start), text_of(end));
  const uint32_t space = partition->position.space;
  const ReadNow reading(&file_);
  lock.unlock();
  if (reading.code() != 0) return to_status(reading.code());
  const FileState& state = reading.state();
  const std::string prefix = node_prefix(space, 0);
  std::optional<double> keys = 0;
  if (state.meta.data.root != kNoPage) {
    keys = count_entries(TreePage::root(state, state.meta.data), prefix + string_of(start),
                         prefix + string_of(end), kSampledLeaves);
  }
  if (!keys) return to_status(MDB_CORRUPTED);
  PageCursor entries(state, space);
  TreeCursor tree(entries, space);
  for (const Change& change : sample.changes) {
    if (const int code = tree.seek(change.key()); code != 0) return to_status(code);
    const bool stored = tree.valid() && tree.key() == change.key();
    if (stored == change.erased()) *keys += static_cast<double>(sample.stride) * (stored ? -1 : 1);
  }
  *count = static_cast<uint64_t>(std::llround(std::max(*keys, 0.0)));
  return ok_status();
}

}  // namespace grey::lmdb
