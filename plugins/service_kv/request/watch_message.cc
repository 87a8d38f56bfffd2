#include "request/watch_message.h"

#include "grey/glue/prefix.h"
#include "layout/field_codec.h"

namespace grey::kv {
namespace {

constexpr auto kPollPartFields = [](auto& codec, Is<PollPart> auto& part) {
  codec(part.area, part.prefix, part.after);
  codec.require(part.prefix.starts_with(part.area));
};

constexpr auto kWatchReadFields = [](auto& codec, Is<WatchRead> auto& read) {
  codec(read.area, read.filter.key, read.filter.is_prefix, read.after, read.until, read.wait_ms,
        read.listed);
  codec.require(read.filter.key.starts_with(read.area));
  codec.list_to_end(read.parts, kPollPartFields, kMaxPollParts);
};

constexpr auto kWatchPageFields = [](auto& codec, Is<WatchPage> auto& page) {
  codec.flags(page.more, page.compacted, page.areas_full);
  codec(page.through, page.age_ms, page.waited_ms);
  codec.optional(page.own_area);
  codec.optional(page.catch_all_area);
  codec(page.listed);
  codec.list_to_end(page.sets, [](auto& item, auto& each) { item(each.position, each.set); });
};

}  // namespace

Buffer encode_watch_read(const WatchRead& read) {
  return Buffer::copy_of(encode_fields(kWatchReadFields, read));
}

bool decode_watch_read(ByteView bytes, WatchRead* out) {
  return decode_fields(bytes, kWatchReadFields, out);
}

Buffer encode_watch_page(const WatchPage& page) {
  return Buffer::copy_of(encode_fields(kWatchPageFields, page));
}

bool decode_watch_page(ByteView bytes, WatchPage* out) {
  return decode_fields(bytes, kWatchPageFields, out);
}

std::pair<std::string, std::string> key_range_of(const KeyFilter& filter) {
  return {filter.key, filter.is_prefix ? behind_prefix(filter.key) : filter.key + '\0'};
}

}  // namespace grey::kv
