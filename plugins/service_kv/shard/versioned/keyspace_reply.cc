#include "shard/versioned/keyspace_reply.h"

#include <algorithm>
#include <cstring>
#include <utility>

#include "grey/glue/wire.h"

namespace grey::kv {
namespace {

constexpr uint64_t kHeadGapBytes = 256;
// Shares a byte with a result's `more`. Its two times then have 8 bytes instead of 4.
constexpr uint8_t kLongTimesFlag = 2;

int64_t read_signed(WireReader* reader) {
  return static_cast<int64_t>(reader->number<uint64_t>());
}

KvVersionedResult read_result(WireReader* reader, const KvVersionedItem* items) {
  KvVersionedResult result{};
  result.operation = reader->number<uint32_t>();
  const auto flags = reader->number<uint8_t>();
  result.more = flags & 1U;
  result.revision = read_signed(reader);
  result.count = reader->number<uint64_t>();
  result.lease = read_signed(reader);
  for (uint64_t* time : {&result.ttl_ms, &result.remaining_ms}) {
    *time = (flags & kLongTimesFlag) != 0 ? reader->number<uint64_t>() : reader->number<uint32_t>();
  }
  result.items = items;
  result.item_count = reader->number<uint32_t>();
  return result;
}

}  // namespace

void KeyspaceReplyWriter::reserve(uint64_t bytes) {
  const uint64_t size = kHeadGapBytes + item_bytes_ + bytes;
  if (!is_wanted_ || size <= items_.size()) return;
  Buffer grown = Buffer::allocate(std::max(size, items_.size() * 3 / 2));
  if (item_bytes_ != 0) {
    std::memcpy(grown.mutable_data() + kHeadGapBytes, items_.data() + kHeadGapBytes, item_bytes_);
  }
  items_ = std::move(grown);
}

void KeyspaceReplyWriter::add(const KvVersionedItem& item) {
  if (!is_wanted_) return;
  ++item_count_;
  const uint64_t bytes = kReplyItemBytes + item.key.size + item.value.size;
  reserve(bytes);
  WireMemory memory(items_.mutable_data() + kHeadGapBytes + item_bytes_);
  item_bytes_ += bytes;
  WireWriter writer(&memory);
  writer.bytes(item.key);
  writer.bytes(item.value);
  for (const int64_t each : {item.create_revision, item.mod_revision, item.version, item.lease}) {
    writer.number(static_cast<uint64_t>(each));
  }
}

void KeyspaceReplyWriter::add(const KvVersionedResult& result) {
  if (!is_wanted_) return;
  constexpr size_t kUsualResultBytes = 95;  // two results
  if (results_.empty()) results_.reserve(kUsualResultBytes);
  WireWriter writer(&results_);
  writer.number(result.operation);
  const bool has_long_times = result.ttl_ms > UINT32_MAX;
  writer.number(static_cast<uint8_t>(result.more | (has_long_times ? kLongTimesFlag : 0U)));
  writer.number(static_cast<uint64_t>(result.revision));
  writer.number(result.count);
  writer.number(static_cast<uint64_t>(result.lease));
  for (const uint64_t time : {result.ttl_ms, result.remaining_ms}) {
    has_long_times ? writer.number(time) : writer.number(static_cast<uint32_t>(time));
  }
  writer.number(std::exchange(item_count_, 0));
}

Buffer KeyspaceReplyWriter::finish(KvCode code, const KeyspaceState& state) {
  constexpr size_t kStateBytes = 128;
  if (!is_wanted_) return {};
  const bool has_results = code == KvCode::ok;
  std::string head;
  head.reserve(kStateBytes + results_.size());
  WireWriter writer(&head);
  writer.number(static_cast<uint8_t>(code));
  write_keyspace_state(state, &writer);
  writer.text(has_results ? std::string_view(results_) : "");
  if (!has_results || item_bytes_ == 0) return Buffer::copy_of(head);
  if (head.size() <= kHeadGapBytes) {
    std::ranges::copy(head, items_.mutable_data() + kHeadGapBytes - head.size());
    return items_.slice(kHeadGapBytes - head.size(), head.size() + item_bytes_);
  }
  Buffer out = Buffer::allocate(head.size() + item_bytes_);
  WireMemory memory(out.mutable_data());
  WireWriter whole(&memory);
  whole.raw(view_of(head));
  whole.raw({items_.data() + kHeadGapBytes, item_bytes_});
  return out;
}

bool KeyspaceReply::decode(Buffer encoded) {
  bytes = std::move(encoded);
  WireReader reader(bytes.view());
  code = static_cast<KvCode>(reader.number<uint8_t>());
  state = read_keyspace_state(&reader);
  WireReader listed(reader.bytes());
  while (reader.remaining() != 0) {
    items.push_back({reader.bytes(), reader.bytes(), read_signed(&reader), read_signed(&reader),
                     read_signed(&reader), read_signed(&reader)});
  }
  uint64_t used = 0;
  while (listed.remaining() != 0 && used <= items.size()) {
    results.push_back(read_result(&listed, items.data() + used));
    used += results.back().item_count;
  }
  return reader.done() && listed.done() && used == items.size() &&
         results.empty() == (code != KvCode::ok);
}

}  // namespace grey::kv
