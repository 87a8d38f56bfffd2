#include "watch/watch_token.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "grey/common/base64.h"
#include "layout/checksummed.h"
#include "layout/slots.h"
#include "layout/split_record.h"

namespace grey::kv {
namespace {

constexpr uint8_t kWatchTokenVersion = 1;
constexpr uint8_t kSplitWatchTokenVersion = 2;
constexpr size_t kUsualTokenBytes = 128;
constexpr uint64_t kHasSet = 1;
constexpr uint64_t kFalls = 2;

void write_varint(uint64_t value, std::string* out) {
  for (; value >= 0x80; value >>= 7) out->push_back(static_cast<char>(value | 0x80));
  out->push_back(static_cast<char>(value));
}

uint64_t read_varint(WireReader* reader) {
  uint64_t value = 0;
  for (unsigned shift = 0; shift < 64; shift += 7) {
    const uint64_t byte = reader->number<uint8_t>();
    value |= (byte & 0x7F) << shift;
    if (byte < 0x80) return value;
  }
  reader->spoil();
  return 0;
}

bool read_token_positions(WireReader* reader, bool names_shards, WatchToken* out) {
  uint64_t revision = 0;
  uint64_t next_shard = 0;
  while (reader->remaining() != 0 && out->positions.size() < kSlots) {
    if (names_shards) {
      const uint64_t skipped = read_varint(reader);
      if (skipped >= kMaxGroups - next_shard) return false;
      out->shards.push_back(static_cast<uint32_t>(next_shard + skipped));
      next_shard += skipped + 1;
    }
    const uint64_t step = read_varint(reader);
    revision = (step & kFalls) != 0 ? revision - (step >> 2) : revision + (step >> 2);
    const uint64_t set = (step & kHasSet) != 0 ? read_varint(reader) : kEndOfEntry;
    if (set > kEndOfEntry || revision >> (63 - kChangeSetBits) != 0) return false;
    out->positions.push_back(history_position(revision, set));
  }
  return reader->done() && !out->positions.empty();
}

}  // namespace

// Shards have similar revisions, so each is stored as the difference from the one before.
std::string encode_watch_token(const WatchToken& token) {
  std::string bytes;
  bytes.reserve(kUsualTokenBytes);
  WireWriter writer(&bytes);
  const bool names_shards = !token.shards.empty();
  writer.number(names_shards ? kSplitWatchTokenVersion : kWatchTokenVersion);
  writer.number(token.cluster);
  write_varint(names_shards ? token.epoch : token.first_shard, &bytes);
  uint64_t previous = 0;
  for (size_t index = 0; index < token.positions.size(); ++index) {
    if (names_shards) {
      write_varint(token.shards[index] - (index == 0 ? 0 : token.shards[index - 1] + 1), &bytes);
    }
    const HistoryPosition position = token.positions[index];
    const uint64_t revision = position >> kChangeSetBits;
    const uint64_t set = position & kEndOfEntry;
    const bool falls = revision < previous;
    const uint64_t distance = falls ? previous - revision : revision - previous;
    write_varint(distance << 2 | (falls ? kFalls : 0) | (set != kEndOfEntry ? kHasSet : 0), &bytes);
    if (set != kEndOfEntry) write_varint(set, &bytes);
    previous = revision;
  }
  std::string text = to_base64(with_checksum(std::move(bytes)));
  text.erase(text.find_last_not_of('=') + 1);
  for (char& c : text) c = c == '+' ? '-' : c;
  for (char& c : text) c = c == '/' ? '_' : c;
  return text;
}

bool decode_watch_token(std::string_view text, WatchToken* out) {
  std::string padded(text);
  std::ranges::replace(padded, '-', '+');
  std::ranges::replace(padded, '_', '/');
  padded.append((4 - padded.size() % 4) % 4, '=');
  const std::optional<std::string> bytes = from_base64(padded);
  const std::optional<ByteView> body = bytes ? without_checksum(view_of(*bytes)) : std::nullopt;
  if (!body) return false;
  WireReader reader(*body);
  const auto version = reader.number<uint8_t>();
  *out = {reader.number<uint64_t>(), 0, {}};
  if (version == kWatchTokenVersion) {
    out->first_shard = static_cast<uint32_t>(read_varint(&reader) % kSlots);
  } else if (version == kSplitWatchTokenVersion) {
    out->epoch = read_varint(&reader);
  } else {
    return false;
  }
  return read_token_positions(&reader, version == kSplitWatchTokenVersion, out);
}

}  // namespace grey::kv
