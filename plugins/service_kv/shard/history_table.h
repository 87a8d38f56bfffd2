// Which events a shard keeps, and the records and the command for that (docs/formats/watch.md).
//
// History is kept by area, a short key prefix, so that busy keys do not displace the events of
// quiet ones, and keys that nobody watches cost nothing.
#ifndef GREY_SERVICE_KV_HISTORY_TABLE_H_
#define GREY_SERVICE_KV_HISTORY_TABLE_H_

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "grey/glue/bytes.h"
#include "grey/status.h"
#include "shard/change_set.h"

namespace grey::kv {

// The feature level from which areas share their slots and their bytes by use.
inline constexpr uint32_t kAreasByUseLevel = 6;
// Besides the area with the empty prefix, which takes the place of any further one.
inline constexpr size_t kMaxAreas = 16;
inline constexpr size_t kMaxAreasByUse = 64;
// A change set is stored in pieces, because it can exceed what an engine or a snapshot chunk takes.
inline constexpr uint64_t kHistoryPieceBytes = 64 << 10;

// The area for a watched key or prefix: up to its first `/` or `:`, or empty if it has neither.
std::string_view area_of(std::string_view key);

// Consecutive change sets that are trimmed together.
struct HistorySegment {
  HistoryPosition last = 0;
  uint64_t bytes = 0;
  uint64_t first_ms = 0;  // timestamps of entries
  uint64_t last_ms = 0;
};

struct Area {
  uint8_t number = 0;
  std::string prefix;
  HistoryPosition created = 0;
  HistoryPosition complete_after = 0;  // all later change sets are stored
  uint64_t renewed_ms = 0;
  std::vector<HistorySegment> segments;  // the oldest first

  HistoryPosition newest() const {
    return segments.empty() ? complete_after : segments.back().last;
  }
  uint64_t bytes() const;
};

struct HistoryLimits {
  uint64_t bytes = 0;  // of the whole shard
  uint64_t retention_ms = 0;
};

struct HistoryTable {
  HistoryLimits limits;
  uint64_t epoch = 0;  // see revision.h
  std::vector<Area> areas;
  bool by_use = false;  // it follows the rules of kAreasByUseLevel

  const Area* find(std::string_view prefix) const;
  size_t max_areas() const { return by_use ? kMaxAreasByUse : kMaxAreas; }
  bool is_full() const { return areas.size() - (find("") ? 1 : 0) >= max_areas(); }
};

std::string history_table_key();
// The first engine key after the table and all change sets.
std::string history_end_key();
std::string history_piece_key(uint8_t area, HistoryPosition position, uint32_t piece = 0);
// False: it is not the key of a piece.
bool decode_history_piece_key(ByteView key, HistoryPosition* position, uint32_t* piece);

std::string encode_history_table(const HistoryTable& table);
// `corruption`, or `incompatible` when a newer version wrote it.
Status decode_history_table(ByteView bytes, HistoryTable* out);

// Creates or renews an area. The limits are in the command, so that replicas agree on them.
struct AreaCommand {
  std::string_view prefix;
  HistoryLimits limits;
  bool by_use = false;  // needs kAreasByUseLevel
  // Only with `by_use`: the `created` positions of the areas that it may replace, in that order.
  std::vector<HistoryPosition> unused = {};
};
Buffer encode_area_command(const AreaCommand& command);
// Fails like decode_history_table(). The prefix borrows the bytes.
Status decode_area_command(ByteView bytes, AreaCommand* out);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_HISTORY_TABLE_H_
