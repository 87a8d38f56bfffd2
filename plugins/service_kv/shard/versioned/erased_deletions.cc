#include "shard/versioned/erased_deletions.h"

#include <algorithm>
#include <utility>

#include "grey/glue/bytes.h"
#include "grey/glue/wire.h"

namespace grey::kv {
namespace {

constexpr uint8_t kErasedDeletionsVersion = 1;

size_t shared_prefix_bytes(std::string_view left, std::string_view right) {
  return static_cast<size_t>(std::ranges::mismatch(left, right).in1 - left.begin());
}

}  // namespace

template <typename KeepsGap>
void ErasedDeletions::join(KeepsGap keeps_gap) {
  std::vector<Interval> joined;
  for (size_t position = 0; position < intervals_.size(); ++position) {
    Interval& next = intervals_[position];
    if (joined.empty() || keeps_gap(position, joined.back())) {
      joined.push_back(std::move(next));
      continue;
    }
    Interval& previous = joined.back();
    if (next.last > previous.last) previous.last = std::move(next.last);
    previous.revision = std::max(previous.revision, next.revision);
  }
  intervals_ = std::move(joined);
}

void ErasedDeletions::add(const std::vector<ErasedDeletion>& deletions) {
  for (const ErasedDeletion& deletion : deletions) {
    const std::string head = deletion.key.substr(0, kKeyHeadBytes);
    intervals_.push_back({head, head, deletion.revision});
  }
  std::ranges::sort(intervals_, {}, &Interval::first);
  join([this](size_t position, const Interval& previous) {
    return previous.last < intervals_[position].first;
  });
  if (intervals_.size() > kMaxIntervals) reduce();
}

void ErasedDeletions::reduce() {
  // The common prefix across each gap, and the position after it, which makes the order total.
  std::vector<std::pair<size_t, size_t>> gaps;
  for (size_t position = 1; position < intervals_.size(); ++position) {
    gaps.emplace_back(
        shared_prefix_bytes(intervals_[position - 1].last, intervals_[position].first), position);
  }
  std::ranges::sort(gaps);
  std::vector<bool> is_kept(intervals_.size());
  for (size_t rank = 0; rank + 1 < kMaxIntervals; ++rank) is_kept[gaps[rank].second] = true;
  join([&is_kept](size_t position, const Interval& /*previous*/) -> bool {
    return is_kept[position];
  });
}

bool ErasedDeletions::may_have(std::string_view start, std::string_view end,
                               int64_t revision) const {
  const std::string_view start_head = start.substr(0, kKeyHeadBytes);
  const auto overlaps = [&](const Interval& interval) {
    return interval.revision >= revision && start_head <= interval.last &&
           (end.empty() || interval.first < end);
  };
  return revision < since || std::ranges::any_of(intervals_, overlaps);
}

std::string ErasedDeletions::encode() const {
  std::string bytes;
  WireWriter writer(&bytes);
  writer.number(kErasedDeletionsVersion);
  writer.number(keyspace_id);
  writer.number(static_cast<uint64_t>(since));
  writer.number(static_cast<uint64_t>(compacted));
  for (const Interval& interval : intervals_) {
    writer.text(interval.first);
    writer.text(interval.last);
    writer.number(static_cast<uint64_t>(interval.revision));
  }
  return bytes;
}

bool ErasedDeletions::decode(std::string_view bytes) {
  WireReader reader(view_of(bytes));
  if (reader.number<uint8_t>() != kErasedDeletionsVersion) return false;
  keyspace_id = reader.number<uint64_t>();
  since = static_cast<int64_t>(reader.number<uint64_t>());
  compacted = static_cast<int64_t>(reader.number<uint64_t>());
  intervals_.clear();
  while (reader.ok() && reader.remaining() != 0 && intervals_.size() < kMaxIntervals) {
    intervals_.push_back({std::string(reader.text()), std::string(reader.text()),
                          static_cast<int64_t>(reader.number<uint64_t>())});
  }
  return reader.done();
}

}  // namespace grey::kv
