#include "request/scan_page.h"

#include <algorithm>

#include "grey/common/keyspace_names.h"
#include "grey/glue/wire.h"
#include "shard/value_record.h"

namespace grey::kv {
namespace {

// The flags of arguments, and those of a page.
constexpr uint8_t kReverse = 1, kKeysOnly = 2, kWhole = 4, kCountOnly = 8, kFolders = 16;
constexpr uint8_t kMore = 1, kWithheld = 2;
constexpr uint64_t kPageHeaderBytes = 5;
constexpr uint64_t kPageItemBytes = 24;  // beside its key and value

uint8_t flag(bool set, uint8_t value) {
  return set ? value : 0;
}

// A value that is cut off there cannot be told from one that ends there: both are withheld.
uint32_t value_head(const ScanArguments& arguments) {
  if (arguments.keys_only) return kMaxValueHeaderBytes;
  if (arguments.whole) return 0;
  return static_cast<uint32_t>(
      std::clamp<uint64_t>(arguments.max_bytes, kMaxValueHeaderBytes, UINT32_MAX));
}

Buffer buffer_of(const std::vector<uint8_t>& bytes) {
  return Buffer::copy_of(ByteView{bytes.data(), bytes.size()});
}

Status decode_scanned(const ScanItem& item, ValueRecord* record) {
  if (item.key.size < 2) return make_status(StatusCode::corruption, "truncated storage engine key");
  return decode_value_record(item.value, record);
}

ByteView client_key(const ScanItem& item) {
  return {item.key.data + 1, item.key.size - 1};
}

}  // namespace

ScanRequest scan_request(uint32_t partition, const ScanArguments& arguments) {
  ScanRequest request{};
  request.struct_size = sizeof(request);
  request.partition = partition;
  request.start = arguments.start;
  request.end = arguments.end;
  request.max_items = arguments.limit;
  request.max_bytes = arguments.max_bytes;
  request.reverse = arguments.reverse ? 1 : 0;
  request.value_head = value_head(arguments);
  return request;
}

Buffer encode_scan_arguments(const ScanArguments& arguments) {
  std::vector<uint8_t> out;
  WireWriter writer(&out);
  writer.number<uint32_t>(arguments.limit);
  writer.number<uint64_t>(arguments.max_bytes);
  writer.number<uint8_t>(flag(arguments.reverse, kReverse) | flag(arguments.keys_only, kKeysOnly) |
                         flag(arguments.whole, kWhole) | flag(arguments.count_only, kCountOnly) |
                         flag(arguments.separator.size != 0, kFolders));
  writer.bytes(arguments.start);
  writer.bytes(arguments.end);
  if (arguments.separator.size != 0) {
    writer.bytes(arguments.separator);
    writer.number<uint32_t>(arguments.prefix_size);
  }
  return buffer_of(out);
}

bool decode_scan_arguments(ByteView bytes, ScanArguments* out) {
  WireReader reader(bytes);
  out->limit = reader.number<uint32_t>();
  out->max_bytes = reader.number<uint64_t>();
  const uint8_t flags = reader.number<uint8_t>();
  out->reverse = (flags & kReverse) != 0;
  out->keys_only = (flags & kKeysOnly) != 0;
  out->whole = (flags & kWhole) != 0;
  out->count_only = (flags & kCountOnly) != 0;
  if (out->count_only && !out->keys_only) return false;
  out->start = reader.bytes();
  out->end = reader.bytes();
  const bool has_folders = (flags & kFolders) != 0;
  out->separator = has_folders ? reader.bytes() : ByteView{nullptr, 0};
  out->prefix_size = has_folders ? reader.number<uint32_t>() : 0;
  if (has_folders && (out->separator.size == 0 || out->count_only)) return false;
  // Bounds keep a scan among the users' keys.
  return reader.done() && flags <= (kReverse | kKeysOnly | kWhole | kCountOnly | kFolders) &&
         out->limit != 0 && out->start.size != 0 && out->start.data[0] == kDataPrefix &&
         out->end.size != 0 &&
         (out->end.data[0] == kDataPrefix || (out->end.data[0] == kDataEnd && out->end.size == 1));
}

Status decode_visible(const ScanItem& item, const KeyVisibility& visible,
                      std::optional<KvItem>* out) {
  ValueRecord record;
  if (const Status status = decode_scanned(item, &record); !status.ok()) return status;
  const ByteView key = client_key(item);
  if (visible.hides_keyspaces && is_keyspace_key(text_of(key))) return ok_status();
  const bool expires = record.expires_ms != 0;
  const uint64_t ttl_ms =
      expires ? visible.left(key, record.expires_ms) : lease_ttl_ms(record.lease);
  if (!expires || ttl_ms != 0) *out = KvItem{key, record.value, record.revision, ttl_ms};
  return ok_status();
}

ScanPageWriter::ScanPageWriter(uint64_t expected_bytes) {
  bytes_.reserve(expected_bytes);
  bytes_.resize(kPageHeaderBytes);
}

uint64_t ScanPageWriter::bytes_with(const KvItem& item) const {
  return bytes_.size() + kPageItemBytes + item.key.size + item.value.size;
}

void ScanPageWriter::add(const KvItem& item) {
  WireWriter writer(&bytes_);
  writer.number<uint64_t>(item.revision);
  writer.number<uint64_t>(item.expires_ms);
  writer.bytes(item.key);
  writer.bytes(item.value);
  ++count_;
}

Buffer ScanPageWriter::finish(bool more, bool withheld) {
  std::string header;
  WireWriter writer(&header);
  writer.number<uint8_t>(flag(more, kMore) | flag(withheld, kWithheld));
  writer.number(count_);
  std::ranges::copy(header, bytes_.begin());
  return buffer_of(bytes_);
}

Status encode_scan_page(const ScanItem* items, uint32_t count, bool more,
                        const ScanArguments& arguments, const KeyVisibility& visible, bool* hidden,
                        Buffer* out) {
  std::vector<KvItem> all;
  all.reserve(count);
  uint64_t first_record_bytes = 0;
  for (uint32_t i = 0; i < count; ++i) {
    std::optional<KvItem> item;
    if (const Status status = decode_visible(items[i], visible, &item); !status.ok()) return status;
    if (all.empty()) first_record_bytes = items[i].value.size;
    if (item) all.push_back(*item);
  }
  *hidden = all.empty() && count != 0;
  if (all.size() > arguments.limit) {
    more = true;
    all.resize(arguments.limit);
  }
  const bool withheld = !arguments.keys_only && !arguments.whole && !all.empty() &&
                        first_record_bytes >= value_head(arguments);
  if (withheld) {
    more = more || all.size() > 1;
    all.resize(1);
  }
  uint64_t size = kPageHeaderBytes;
  for (KvItem& item : all) {
    if (arguments.keys_only || withheld) item.value = {nullptr, 0};
    size += kPageItemBytes + item.key.size + item.value.size;
  }
  ScanPageWriter page(size);
  for (const KvItem& item : all) page.add(item);
  *out = page.finish(more, withheld);
  return ok_status();
}

bool decode_scan_page(ByteView bytes, ScanPage* out) {
  WireReader reader(bytes);
  const uint8_t flags = reader.number<uint8_t>();
  out->more = (flags & kMore) != 0;
  out->withheld = (flags & kWithheld) != 0;
  const uint32_t count = reader.number<uint32_t>();
  out->items.reserve(std::min<uint64_t>(count, bytes.size / kPageItemBytes));
  for (uint32_t i = 0; i < count && reader.ok(); ++i) {
    KvItem item{};
    item.revision = reader.number<uint64_t>();
    item.expires_ms = reader.number<uint64_t>();
    item.key = reader.bytes();
    item.value = reader.bytes();
    if (reader.ok()) out->items.push_back(item);
  }
  return reader.done() && flags <= (kMore | kWithheld) && (!out->withheld || count == 1);
}

Status encode_scan_count(const ScanItem* items, uint32_t count, bool more,
                         const KeyVisibility& visible, Buffer* out) {
  uint32_t keys = 0;
  for (uint32_t i = 0; i < count; ++i) {
    ValueRecord record;
    if (const Status status = decode_scanned(items[i], &record); !status.ok()) return status;
    if (visible.hides_keyspaces && is_keyspace_key(text_of(client_key(items[i])))) continue;
    if (record.expires_ms == 0 || visible.left(client_key(items[i]), record.expires_ms) != 0)
      ++keys;
  }
  std::vector<uint8_t> bytes;
  WireWriter writer(&bytes);
  writer.number<uint32_t>(keys);
  writer.bytes(more && count != 0 ? client_key(items[count - 1]) : ByteView{nullptr, 0});
  *out = buffer_of(bytes);
  return ok_status();
}

bool decode_scan_count(ByteView bytes, ScanCount* out) {
  WireReader reader(bytes);
  out->keys = reader.number<uint32_t>();
  out->last = reader.bytes();
  return reader.done();
}

}  // namespace grey::kv
