#include "shard/applied_history.h"

#include <cstring>

#include "grey/glue/mark.h"
#include "shard/command_type.h"
#include "shard/revision.h"
#include "shard/scratch.h"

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

void AppliedHistory::note_read(std::string_view area, uint64_t term) {
  use_.observe_term(term, loop_->now_ns());
  if (const Area* found = table_.find(area)) use_.mark(*found, loop_->now_ns());
}

bool AppliedHistory::is_crowded(uint64_t term) {
  use_.observe_term(term, loop_->now_ns());
  return table_.is_full() && (!table_.by_use || use_.unused(table_, loop_->now_ns()).empty());
}

// The table need not be full yet, because commands in flight may fill it.
Buffer AppliedHistory::with_unused_areas(const Buffer& command, uint64_t term) {
  AreaCommand area;
  if (!decode_area_command(command.view(), &area).ok() || !area.by_use) return command;
  note_read(area.prefix, term);
  if (table_.find(area.prefix)) return command;
  area.unused = use_.unused(table_, loop_->now_ns());
  return encode_area_command(area);
}

Status AppliedHistory::entry_begins(const CommittedEntry& entry, uint64_t revision) {
  if (!known_) {
    Lookup found;
    Status status = batch_->lookup(history_table_key(), UINT64_MAX, &found);
    if (status.ok() && found.exists) status = decode_history_table(found.value.view(), &table_);
    if (!status.ok()) return status;
    known_ = true;
  }
  revision_ = revision;
  timestamp_ms_ = entry.timestamp_ms;
  epoch_ = epoch_of(entry.term);
  next_set_ = 0;
  use_.observe_term(entry.term, loop_->now_ns());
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
  // A table without areas is not stored, so a restarted replica would not know its rules.
  table_.by_use = command.by_use || (table_.by_use && !table_.areas.empty());
  replace_unused(command);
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
  use_.mark(*area, loop_->now_ns());
  for (Area& each : table_.areas) trim(&each);
  trim_by_use();
}

// A read of the replaced area, even after it was created again, ends as compacted.
void AppliedHistory::replace_unused(const AreaCommand& command) {
  if (command.prefix.empty() || !table_.is_full() || table_.find(command.prefix)) return;
  for (const HistoryPosition created : command.unused) {
    const auto area = std::ranges::find(table_.areas, created, &Area::created);
    if (area == table_.areas.end() || area->prefix.empty()) continue;
    erase(*area, area->complete_after, area->newest());
    table_.areas.erase(area);
    return;
  }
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
  bool has_grown = false;
  for (Area& area : table_.areas) {
    const std::string set = encode_change_set(events_, {area.prefix});
    if (set.empty()) continue;
    append(&area, position, set);
    tail_.add(area.number, position, view_of(set));
    trim(&area);
    has_grown = true;
  }
  clear_scratch(&events_.events);
  if (has_grown) trim_by_use();
}

void AppliedHistory::append(Area* area, HistoryPosition position, std::string_view set) {
  const uint64_t share = table_.by_use ? std::max(area_bytes(), area->bytes()) : area_bytes();
  if (area->segments.empty() || area->segments.back().bytes >= share / kSegments ||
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
  const std::vector<HistorySegment>& segments = area->segments;
  while (!segments.empty()) {
    const bool too_old = timestamp_ms_ > segments.front().last_ms + table_.limits.retention_ms;
    const bool too_large = !table_.by_use && segments.size() > 1 && area->bytes() > area_bytes();
    if (!too_old && !too_large) return;
    drop_oldest_segment(area);
  }
}

// An area may use what the others leave. It keeps its equal share until it is abandoned.
void AppliedHistory::trim_by_use() {
  while (table_.by_use) {
    uint64_t total_bytes = 0;
    Area* chosen = nullptr;
    std::pair<bool, uint64_t> highest;
    for (Area& area : table_.areas) {
      const uint64_t bytes = area.bytes();
      total_bytes += bytes;
      const bool is_abandoned = timestamp_ms_ > area.renewed_ms + table_.limits.retention_ms;
      if (area.segments.size() < 2 || (!is_abandoned && bytes <= area_bytes())) continue;
      if (const std::pair rank(is_abandoned, bytes); rank > highest) {
        highest = rank;
        chosen = &area;
      }
    }
    if (!chosen || total_bytes <= table_.limits.bytes) return;
    drop_oldest_segment(chosen);
  }
}

void AppliedHistory::drop_oldest_segment(Area* area) {
  GREY_MARK("watch: history is trimmed");
  erase(*area, area->complete_after, area->segments.front().last);
  area->complete_after = area->segments.front().last;
  area->segments.erase(area->segments.begin());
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
