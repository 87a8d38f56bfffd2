#include "shard/applied_history.h"

#include <cstring>
#include <numeric>

#include "grey/glue/mark.h"
#include "shard/command_type.h"
#include "shard/revision.h"

namespace grey::kv {
namespace {

// An area is trimmed in about so many steps, because each range deletion burdens the engine.
constexpr uint64_t kSegments = 8;

}  // namespace

void AppliedHistory::invalidate() {
  known_ = changed_ = saved_ = false;
  table_ = {};
  events_ = {};
  tail_.clear();
}

Status AppliedHistory::entry_begins(const CommittedEntry& entry, uint64_t revision) {
  if (!known_) {
    Lookup found;
    Status status = batch_->lookup(history_table_key(), UINT64_MAX, &found);
    if (status.ok() && found.exists) status = decode_history_table(view_of(found.value), &table_);
    if (!status.ok()) return status;
    known_ = true;
  }
  revision_ = revision;
  timestamp_ms_ = entry.timestamp_ms;
  epoch_ = epoch_of(entry.term);
  next_set_ = 0;
  if (table_.areas.empty()) return ok_status();
  AreaCommand renewal;
  const ByteView command = view_of(entry.payload);
  const bool renews =
      has_type(command, CommandType::area) && decode_area_command(command, &renewal).ok();
  // After a recovery, watchers may have seen writes that are lost.
  std::erase_if(table_.areas, [&](const Area& area) {
    const bool unused = !(renews && renewal.prefix == area.prefix) &&
                        timestamp_ms_ > area.renewed_ms + 2 * table_.limits.retention_ms;
    if (!unused && epoch_ == table_.epoch) return false;
    erase(area, area.complete_after, area.newest());
    return true;
  });
  for (Area& area : table_.areas) trim(&area);
  return ok_status();
}

void AppliedHistory::open_area(const AreaCommand& command) {
  changed_ = true;
  table_.limits = command.limits;
  table_.epoch = epoch_;
  const std::string_view prefix =
      table_.is_full() && !table_.find(command.prefix) ? "" : command.prefix;
  auto area = std::ranges::find(table_.areas, prefix, &Area::prefix);
  if (area == table_.areas.end()) {
    uint8_t number = 0;
    while (std::ranges::count(table_.areas, number, &Area::number) != 0) ++number;
    const HistoryPosition now = history_position(revision_);
    area = table_.areas.insert(area, {number, std::string(prefix), now, now, 0, {}});
  }
  area->renewed_ms = timestamp_ms_;
  for (Area& each : table_.areas) trim(&each);
}

// A child that was recovered may have served before, and watchers may have seen writes that it
// lost.
void AppliedHistory::adopt(HistoryTable table, uint64_t revision) {
  table_ = std::move(table);
  table_.epoch = epoch_;
  revision_ = revision;
  changed_ = true;
  if (epoch_ == 0) return;
  for (const Area& area : std::exchange(table_.areas, {}))
    erase(area, area.complete_after, area.newest());
}

void AppliedHistory::store_change_set(const ChangeOrigin& origin) {
  const HistoryPosition position = history_position(revision_, next_set_++);
  events_.origin = origin;
  for (Area& area : table_.areas) {
    const std::string set = encode_change_set(events_, {area.prefix});
    if (set.empty()) continue;
    append(&area, position, set);
    tail_.add(area.number, position, view_of(set));
    trim(&area);
  }
  events_.events.clear();
}

void AppliedHistory::append(Area* area, HistoryPosition position, std::string_view set) {
  if (area->segments.empty() || area->segments.back().bytes >= area_bytes() / kSegments ||
      timestamp_ms_ > area->segments.back().first_ms + table_.limits.retention_ms / kSegments) {
    area->segments.push_back({0, 0, timestamp_ms_, 0});
  }
  HistorySegment& segment = area->segments.back();
  segment.last = position;
  segment.last_ms = timestamp_ms_;
  for (uint32_t number = 0; !set.empty(); ++number) {
    const std::string_view piece = set.substr(0, kHistoryPieceBytes);
    set.remove_prefix(piece.size());
    uint8_t* record = batch_->allocate(1 + piece.size());
    record[0] = set.empty() ? 0 : 1;
    std::memcpy(record + 1, piece.data(), piece.size());
    const std::string key = history_piece_key(area->number, position, number);
    batch_->put(batch_->copy(view_of(key)), {record, 1 + piece.size()});
    segment.bytes += key.size() + 1 + piece.size();
  }
  changed_ = true;
}

// Only age removes the newest segment, so that an event that is too large can still be read.
void AppliedHistory::trim(Area* area) {
  std::vector<HistorySegment>& segments = area->segments;
  const auto add_bytes = [](uint64_t sum, const HistorySegment& each) { return sum + each.bytes; };
  while (!segments.empty()) {
    const uint64_t bytes =
        std::accumulate(segments.begin(), segments.end(), uint64_t{0}, add_bytes);
    const bool too_old = timestamp_ms_ > segments.front().last_ms + table_.limits.retention_ms;
    if (!too_old && (bytes <= area_bytes() || segments.size() == 1)) return;
    GREY_MARK("watch: history is trimmed");
    erase(*area, area->complete_after, segments.front().last);
    area->complete_after = segments.front().last;
    segments.erase(segments.begin());
  }
}

void AppliedHistory::erase(const Area& area, HistoryPosition after, HistoryPosition through) {
  changed_ = true;
  if (after == through) return;
  batch_->erase_range(batch_->copy(view_of(history_piece_key(area.number, after + 1))),
                      batch_->copy(view_of(history_piece_key(area.number, through + 1))));
}

void AppliedHistory::save() {
  if (!std::exchange(changed_, false)) return;
  saved_ = true;
  const ByteView key = batch_->copy(view_of(history_table_key()));
  if (table_.areas.empty()) return batch_->erase(key);
  batch_->put(key, batch_->copy(view_of(encode_history_table(table_))));
}

}  // namespace grey::kv
