#include "log/entry_runs.h"

#include <algorithm>
#include <iterator>

namespace grey::raft {

void EntryRuns::append(EntryRun run) {
  truncate(run.first);
  run.before = runs_.empty() ? 0 : runs_.back().before + runs_.back().size;
  runs_.push_back(run);
}

// The first run that begins after `index`.
std::deque<EntryRun>::const_iterator EntryRuns::behind(LogIndex index) const {
  return std::upper_bound(
      runs_.begin(), runs_.end(), index,
      [](LogIndex wanted, const EntryRun& candidate) { return wanted < candidate.first; });
}

const EntryRun* EntryRuns::first_after(uint64_t generation) const {
  const auto found = std::upper_bound(
      runs_.begin(), runs_.end(), generation,
      [](uint64_t wanted, const EntryRun& run) { return wanted < run.generation; });
  return found == runs_.end() ? nullptr : &*found;
}

std::vector<FoundRun> EntryRuns::find(LogIndex first, LogIndex last, uint64_t max_bytes) const {
  std::vector<FoundRun> found;
  auto run = behind(first);
  if (run == runs_.begin()) return found;
  --run;
  uint64_t bytes = 0;
  for (; run != runs_.end() && run->first <= last && (found.empty() || bytes < max_bytes); ++run) {
    const auto next = std::next(run);
    found.push_back({*run, next == runs_.end() ? last : std::min(last, next->first - 1)});
    bytes += run->size;
  }
  return found;
}

uint64_t EntryRuns::bytes_between(LogIndex from, LogIndex last) const {
  const auto begin = behind(from);
  const auto end = behind(last);
  if (begin >= end) return 0;
  const EntryRun& newest = *std::prev(end);
  return newest.before + newest.size - begin->before;
}

LogIndex EntryRuns::start_of_newest(uint64_t bytes, LogIndex last) const {
  if (runs_.empty()) return last;
  const uint64_t end = runs_.back().before + runs_.back().size;
  const auto first = std::partition_point(
      runs_.begin(), runs_.end(), [&](const EntryRun& run) { return end - run.before > bytes; });
  return first == runs_.end() ? last : first->first - 1;
}

}  // namespace grey::raft
