#include "request/watch_message.h"

#include "grey/glue/prefix.h"

namespace grey::kv {
namespace {

constexpr unsigned kPageHasMore = 1;
constexpr unsigned kPageCompacted = 2;
constexpr unsigned kPageAreasFull = 4;
constexpr HistoryPosition kNoArea = UINT64_MAX;

}  // namespace

Buffer encode_watch_read(const WatchRead& read) {
  std::string bytes;
  WireWriter writer(&bytes);
  writer.text(read.area);
  writer.text(read.filter.key);
  writer.number(static_cast<uint8_t>(read.filter.is_prefix));
  writer.number(read.after);
  writer.number(read.until);
  writer.number(read.wait_ms);
  writer.text(read.listed);
  for (const PollPart& part : read.parts) {
    writer.text(part.area);
    writer.text(part.prefix);
    writer.number(part.after);
  }
  return Buffer::copy_of(bytes);
}

bool decode_watch_read(ByteView bytes, WatchRead* out) {
  WireReader reader(bytes);
  out->area = reader.text();
  out->filter = {std::string(reader.text()), reader.number<uint8_t>() != 0};
  out->after = reader.number<uint64_t>();
  out->until = reader.number<uint64_t>();
  out->wait_ms = reader.number<uint32_t>();
  out->listed = reader.text();
  out->parts.clear();
  if (reader.remaining() != 0) out->parts.reserve(kMaxPollParts);
  while (reader.remaining() != 0 && out->parts.size() < kMaxPollParts) {
    const PollPart part{reader.text(), reader.text(), reader.number<uint64_t>()};
    if (!part.prefix.starts_with(part.area)) return false;
    out->parts.push_back(part);
  }
  return reader.done() && out->filter.key.starts_with(out->area);
}

Buffer encode_watch_page(const WatchPage& page) {
  std::string bytes;
  WireWriter writer(&bytes);
  writer.number(static_cast<uint8_t>((page.more ? kPageHasMore : 0U) |
                                     (page.compacted ? kPageCompacted : 0U) |
                                     (page.areas_full ? kPageAreasFull : 0U)));
  writer.number(page.through);
  writer.number(page.age_ms);
  writer.number(page.waited_ms);
  writer.number(page.own_area.value_or(kNoArea));
  writer.number(page.catch_all_area.value_or(kNoArea));
  writer.text(page.listed);
  for (const auto& [position, set] : page.sets) {
    writer.number(position);
    writer.bytes(set);
  }
  return Buffer::copy_of(bytes);
}

bool decode_watch_page(ByteView bytes, WatchPage* out) {
  WireReader reader(bytes);
  *out = {};
  const unsigned flags = reader.number<uint8_t>();
  out->more = (flags & kPageHasMore) != 0;
  out->compacted = (flags & kPageCompacted) != 0;
  out->areas_full = (flags & kPageAreasFull) != 0;
  out->through = reader.number<uint64_t>();
  out->age_ms = reader.number<uint64_t>();
  out->waited_ms = reader.number<uint64_t>();
  for (auto* area : {&out->own_area, &out->catch_all_area}) {
    if (const auto position = reader.number<uint64_t>(); position != kNoArea) *area = position;
  }
  out->listed = reader.text();
  while (reader.remaining() != 0) out->sets.push_back({reader.number<uint64_t>(), reader.bytes()});
  return reader.done();
}

std::pair<std::string, std::string> key_range_of(const KeyFilter& filter) {
  return {filter.key, filter.is_prefix ? behind_prefix(filter.key) : filter.key + '\0'};
}

}  // namespace grey::kv
