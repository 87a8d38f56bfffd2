#include "backup/restore_points.h"

#include <algorithm>
#include <ranges>

namespace greyctl::backups {
namespace {

// The newest two bases up to `at_ms`, newest first. The newest may be on an abandoned fork.
std::vector<const Full*> recent_bases(const History& history, uint64_t at_ms) {
  std::vector<const Full*> bases;
  for (auto full = history.fulls.rbegin(); full != history.fulls.rend(); ++full) {
    if (full->anchor && full->stamp.time_ms <= at_ms && bases.size() < 2) bases.push_back(&*full);
  }
  return bases;
}

// The increments after the anchor, up to records[last], which must be reachable.
Records path_to(const Anchor& anchor, const Records& records, size_t last) {
  Records path{records[last]};
  for (size_t i = last; i-- > 0 && records[i].sequence > anchor.sequence;) {
    if (records[i].is_increment() && records[i].stamp.id == path.back().parent) {
      path.push_back(records[i]);
    }
  }
  std::ranges::reverse(path);
  return path;
}

bool has_increment(const Records& records, uint64_t sequence, uint64_t id) {
  return std::any_of(std::ranges::lower_bound(records, sequence, {}, &Record::sequence),
                     std::ranges::upper_bound(records, sequence, {}, &Record::sequence),
                     [id](const Record& record) { return record.stamp.id == id; });
}

// Whether a note or a base names a missing increment of the base's chain in (after, until].
bool lacks_named_increment(const History& history, const Full& base, uint64_t after,
                           uint64_t until) {
  const Records& records = history.records_of(base);
  const auto lacks = [&](uint64_t sequence, uint64_t id) {
    return sequence > after && sequence <= until && !has_increment(records, sequence, id);
  };
  const auto note_lacks = [&](const Record& record) {
    return !record.is_increment() && lacks(record.sequence, record.parent);
  };
  const auto base_lacks = [&](const Full& full) {
    const auto& anchor = full.anchor;
    return anchor && anchor->chain == base.anchor->chain && lacks(anchor->sequence, anchor->id);
  };
  return std::ranges::any_of(records, note_lacks) || std::ranges::any_of(history.fulls, base_lacks);
}

RestorePoint last_point_of(const History& history, const Full& full, uint64_t at_ms) {
  const Records& records = history.records_of(full);
  RestorePoint point{full, {}, full.stamp.time_ms, full.stamp.time_ms};
  if (!full.anchor) return point;
  const std::vector<bool> reachable = reachable_from(*full.anchor, records);
  std::optional<size_t> last;
  for (size_t i = 0; i < records.size(); ++i) {
    const uint64_t time_ms = records[i].stamp.time_ms;
    // An increment from before the base, on a fork, cannot be applied to it.
    const bool is_in_range = time_ms >= full.stamp.time_ms && time_ms <= at_ms;
    if (reachable[i] && records[i].is_increment() && is_in_range) last = i;
  }
  uint64_t id = full.anchor->id;
  uint64_t sequence = full.anchor->sequence;
  if (last) {
    point.increments = path_to(*full.anchor, records, *last);
    point.time_ms = point.unchanged_until_ms = records[*last].stamp.time_ms;
    id = records[*last].stamp.id;
    sequence = records[*last].sequence;
  }
  for (size_t i = 0; i < records.size(); ++i) {
    const Record& record = records[i];
    const uint64_t time_ms = record.stamp.time_ms;
    if (record.is_increment()) {
      const bool is_better = record.sequence > sequence && time_ms > point.time_ms;
      if (!reachable[i] && is_better && time_ms <= at_ms) point.cut_off_ms = time_ms;
      if (record.parent == id && time_ms > at_ms) point.has_next = true;
    } else if (record.parent == id && record.kind == Record::Kind::ended) {
      point.ends_chain = true;
    } else if (record.parent == id) {
      point.unchanged_until_ms = std::max(point.unchanged_until_ms, time_ms);
    }
  }
  point.lost_next = !point.has_next && lacks_named_increment(history, full, sequence, kLatest);
  return point;
}

// The next base in the chain of fulls[index], or null.
const Full* next_base(const std::vector<Full>& fulls, size_t index) {
  for (size_t i = index + 1; i < fulls.size(); ++i) {
    if (fulls[i].anchor && fulls[i].anchor->chain == fulls[index].anchor->chain) return &fulls[i];
  }
  return nullptr;
}

}  // namespace

std::optional<RestorePoint> last_point(const History& history, uint64_t at_ms) {
  std::vector<const Full*> candidates = recent_bases(history, at_ms);
  const auto later = std::ranges::upper_bound(history.fulls, at_ms, {},
                                              [](const Full& full) { return full.stamp.time_ms; });
  if (later == history.fulls.begin()) return std::nullopt;
  if (!later[-1].anchor) candidates.push_back(&later[-1]);
  std::optional<RestorePoint> best;
  uint64_t cut_off_ms = 0;
  for (const Full* full : candidates) {
    RestorePoint point = last_point_of(history, *full, at_ms);
    cut_off_ms = std::max(cut_off_ms, point.cut_off_ms.value_or(0));
    if (!best || point.time_ms > best->time_ms) best = std::move(point);
  }
  best->cut_off_ms = cut_off_ms > best->time_ms ? std::optional(cut_off_ms) : std::nullopt;
  return best;
}

std::vector<PointRange> point_ranges(const History& history) {
  std::vector<PointRange> ranges;
  // For each chain, the records that the bases so far lead to.
  std::map<uint64_t, std::vector<bool>> reached;
  for (const Full& full : history.fulls) {
    PointRange& range = ranges.emplace_back();
    range.until_ms = full.stamp.time_ms;
    if (!full.anchor) continue;
    const Records& records = history.records_of(full);
    const Full* next = next_base(history.fulls, ranges.size() - 1);
    const uint64_t end_ms = next != nullptr ? next->stamp.time_ms : kLatest;
    range.lost_last = lacks_named_increment(history, full, full.anchor->sequence,
                                            next != nullptr ? next->anchor->sequence : kLatest);
    const std::vector<bool> reachable = reachable_from(*full.anchor, records);
    std::vector<bool>& known = reached.try_emplace(full.anchor->chain, reachable).first->second;
    for (size_t i = 0; i < records.size(); ++i) {
      const Record& record = records[i];
      const uint64_t time_ms = record.stamp.time_ms;
      known[i] = known[i] || reachable[i];
      if (time_ms >= end_ms) continue;
      if (record.kind == Record::Kind::ended) {
        if (known[i]) range.end = record;
      } else if (time_ms >= full.stamp.time_ms && known[i]) {
        range.points += record.is_increment() ? 1 : 0;
        range.until_ms = std::max(range.until_ms, time_ms);
      } else if (time_ms >= full.stamp.time_ms && record.is_increment()) {
        range.cut_off += record.sequence > full.anchor->sequence + 1 ? 1 : 0;
      }
    }
  }
  return ranges;
}

}  // namespace greyctl::backups
