// Estimates key counts from a sample of the file's leaf pages and of the buffered changes.
#include <algorithm>
#include <cmath>
#include <optional>
#include <thread>

#include "lmdb_engine.h"
#include "lmdb_tree.h"

namespace grey::lmdb {
namespace {

constexpr size_t kSampledLeaves = 512;
constexpr size_t kSampledChanges = 1024;
constexpr size_t kChangesPerLock = 1024;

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
  uint32_t space = 0;           // that the changes apply to
};

// Visits the changes in the range, releasing the lock between pieces because the event loop needs
// it for every read and write. Stops after about `most`, in case a writer stays ahead.
template <typename Visit>
void visit_in_pieces(Partition* partition, const MemTable& table, std::string_view start,
                     std::string_view end, uint64_t most, Visit visit) {
  std::string from(start);
  for (uint64_t seen = 0; seen < most; seen += kChangesPerLock) {
    std::unique_lock lock(partition->mutex);
    const TablePart piece = table.part(from, end, false, kChangesPerLock);
    lock.unlock();
    for (const Change& change : piece.changes) visit(change);
    if (!piece.cut) return;
    from = std::string(piece.changes.back().key()) + '\0';
    std::this_thread::yield();
  }
}

ChangeSample sample_changes(Partition* partition, std::string_view start, std::string_view end) {
  Tables closed;
  std::unique_lock lock(partition->mutex);
  for (const ClosedTable& each : partition->closed) closed.push_back(each.table);
  const std::shared_ptr<const MemTable> open = partition->open;
  const uint64_t open_size = open ? open->size() : 0;
  const uint32_t space = partition->position.space;
  lock.unlock();

  uint64_t total = open_size;
  for (const auto& table : closed) total += table->size();
  ChangeSample sample{{}, total / kSampledChanges + 1, space};
  uint64_t seen = 0;
  const auto is_in_open = [&](const Change& change) {
    const std::lock_guard guard(partition->mutex);
    return open && open->find(change.key()) != nullptr;
  };
  for (auto table = closed.begin(); table != closed.end(); ++table) {
    (*table)->visit([&](const Change& change) {
      if (seen++ % sample.stride != 0 || change.key() < start || change.key() >= end) return;
      const auto has_key = [&](const auto& newer) { return newer->find(change.key()); };
      if (std::any_of(table + 1, closed.end(), has_key) || is_in_open(change)) return;
      sample.changes.push_back(change);
    });
  }
  if (!open) return sample;
  visit_in_pieces(partition, *open, start, end, 2 * open_size, [&](const Change& change) {
    if (seen++ % sample.stride == 0) sample.changes.push_back(change);
  });
  return sample;
}

}  // namespace

// Keys that share their first kPartBytes count as one, and erased ranges count until their flush.
Status LmdbEngine::estimate_keys(uint32_t number, ByteView start, ByteView end, uint64_t* count) {
  const PartitionRef partition = find(number);
  if (!partition) return make_status(StatusCode::not_found, "no such partition");
  // A change that is flushed meanwhile agrees with the file, so it does not count twice.
  const ChangeSample sample = sample_changes(partition.get(), text_of(start), text_of(end));
  std::unique_lock lock(partition->mutex);
  const uint32_t space = partition->position.space;
  if (space != sample.space) {
    return make_status(StatusCode::busy, "the partition was replaced during the estimate");
  }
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
