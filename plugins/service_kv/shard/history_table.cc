#include "shard/history_table.h"

#include <algorithm>

#include "shard/command_type.h"
#include "shard/value_record.h"

namespace grey::kv {
namespace {

constexpr uint8_t kHistoryVersion = 1;
constexpr uint8_t kAreaCommandVersion = 1;
constexpr uint8_t kHistoryByUseVersion = 2;
constexpr uint8_t kAreaCommandByUseVersion = 2;
constexpr char kHistoryTableKind = 0x40;
constexpr char kHistoryPieceKind = 0x41;
constexpr size_t kMaxAreaBytes = 128;  // the table is rewritten with each batch of events

}  // namespace

std::string_view area_of(std::string_view key) {
  const size_t separator = key.find_first_of("/:");
  return separator == std::string_view::npos
             ? ""
             : key.substr(0, std::min(separator + 1, kMaxAreaBytes));
}

uint64_t Area::bytes() const {
  uint64_t sum = 0;
  for (const HistorySegment& segment : segments) sum += segment.bytes;
  return sum;
}

const Area* HistoryTable::find(std::string_view prefix) const {
  const auto found = std::ranges::find(areas, prefix, &Area::prefix);
  return found == areas.end() ? nullptr : &*found;
}

std::string history_table_key() {
  return {static_cast<char>(kMetadataPrefix), kHistoryTableKind};
}

std::string history_end_key() {
  return {static_cast<char>(kMetadataPrefix), kHistoryPieceKind + 1};
}

std::string history_piece_key(uint8_t area, HistoryPosition position, uint32_t piece) {
  std::string key{static_cast<char>(kMetadataPrefix), kHistoryPieceKind};
  WireWriter writer(&key);
  writer.number(area);
  writer.number(__builtin_bswap64(position));
  writer.number(__builtin_bswap32(piece));
  return key;
}

bool decode_history_piece_key(ByteView key, HistoryPosition* position, uint32_t* piece) {
  WireReader reader(key);
  reader.raw(3);
  *position = __builtin_bswap64(reader.number<uint64_t>());
  *piece = __builtin_bswap32(reader.number<uint32_t>());
  return reader.done();
}

std::string encode_history_table(const HistoryTable& table) {
  std::string bytes;
  WireWriter writer(&bytes);
  writer.number(table.by_use ? kHistoryByUseVersion : kHistoryVersion);
  writer.number(table.limits.bytes);
  writer.number(table.limits.retention_ms);
  writer.number(table.epoch);
  for (const Area& area : table.areas) {
    writer.number(area.number);
    writer.text(area.prefix);
    writer.number(area.created);
    writer.number(area.complete_after);
    writer.number(area.renewed_ms);
    writer.number(static_cast<uint32_t>(area.segments.size()));
    for (const HistorySegment& segment : area.segments) {
      writer.number(segment.last);
      writer.number(segment.bytes);
      writer.number(segment.first_ms);
      writer.number(segment.last_ms);
    }
  }
  return bytes;
}

Status decode_history_table(ByteView bytes, HistoryTable* out) {
  WireReader reader(bytes);
  const auto version = reader.number<uint8_t>();
  if (version > kHistoryByUseVersion) {
    return make_status(StatusCode::incompatible,
                       "the watch history was written by a newer version; upgrade this node");
  }
  *out = {{reader.number<uint64_t>(), reader.number<uint64_t>()}, reader.number<uint64_t>(), {}};
  out->by_use = version == kHistoryByUseVersion;
  while (reader.remaining() != 0 && out->areas.size() <= out->max_areas()) {
    Area& area = out->areas.emplace_back();
    area.number = reader.number<uint8_t>();
    area.prefix = reader.text();
    area.created = reader.number<uint64_t>();
    area.complete_after = reader.number<uint64_t>();
    area.renewed_ms = reader.number<uint64_t>();
    for (auto count = reader.number<uint32_t>(); count != 0 && reader.ok(); --count) {
      area.segments.push_back({reader.number<uint64_t>(), reader.number<uint64_t>(),
                               reader.number<uint64_t>(), reader.number<uint64_t>()});
    }
  }
  if (version >= kHistoryVersion && reader.done()) return ok_status();
  return make_status(StatusCode::corruption, "malformed watch history table");
}

Buffer encode_area_command(const AreaCommand& command) {
  std::string bytes;
  WireWriter writer(&bytes);
  writer.number(static_cast<uint8_t>(CommandType::area));
  writer.number(command.by_use ? kAreaCommandByUseVersion : kAreaCommandVersion);
  writer.number(uint16_t{0});
  writer.number(command.limits.bytes);
  writer.number(command.limits.retention_ms);
  writer.text(command.prefix);
  for (const HistoryPosition created : command.unused) writer.number(created);
  return Buffer::copy_of(bytes);
}

Status decode_area_command(ByteView bytes, AreaCommand* out) {
  WireReader reader(bytes);
  reader.number<uint8_t>();
  const auto version = reader.number<uint8_t>();
  const auto flags = reader.number<uint16_t>();
  out->by_use = version == kAreaCommandByUseVersion;
  if (reader.ok() && ((version != kAreaCommandVersion && !out->by_use) || flags != 0)) {
    return make_status(StatusCode::incompatible,
                       "the log contains a watch command from a newer version; upgrade this node");
  }
  out->limits = {reader.number<uint64_t>(), reader.number<uint64_t>()};
  out->prefix = reader.text();
  out->unused.clear();
  while (out->by_use && reader.remaining() != 0 && out->unused.size() < kMaxAreasByUse) {
    out->unused.push_back(reader.number<uint64_t>());
  }
  const bool valid = has_type(bytes, CommandType::area) && out->prefix.size() <= kMaxAreaBytes;
  return reader.done() && valid ? ok_status()
                                : make_status(StatusCode::corruption, "malformed watch command");
}

}  // namespace grey::kv
