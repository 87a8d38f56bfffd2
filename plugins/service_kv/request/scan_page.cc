#include "request/scan_page.h"

#include <algorithm>

#include "grey/common/keyspace_names.h"
#include "layout/field_codec.h"
#include "shard/value_record.h"

namespace grey::kv {
namespace {

constexpr uint64_t kPageHeaderBytes = 5;
constexpr uint64_t kPageItemBytes = 24;  // beside its key and value

// They keep a scan among the users' keys.
bool are_data_bounds(ByteView start, ByteView end) {
  return start.size != 0 && start.data[0] == kDataPrefix && end.size != 0 &&
         (end.data[0] == kDataPrefix || (end.data[0] == kDataEnd && end.size == 1));
}

constexpr auto kScanArgumentsFields = [](auto& codec, Is<ScanArguments> auto& scan) {
  constexpr uint8_t kKnownFlags = 0b11111;
  codec(scan.limit, scan.max_bytes);
  bool has_folders = scan.separator.size != 0;
  const uint8_t flags =
      codec.flags(scan.reverse, scan.keys_only, scan.whole, scan.count_only, has_folders);
  codec(scan.start, scan.end);
  codec.require(flags <= kKnownFlags && scan.limit != 0 && are_data_bounds(scan.start, scan.end));
  codec.require(scan.keys_only || !scan.count_only);
  if (!has_folders) return;
  codec(scan.separator, scan.prefix_size);
  codec.require(scan.separator.size != 0 && !scan.count_only);
};

// `count` items follow. ScanPageWriter writes them first, and so cannot use a list.
constexpr auto kScanPageHeadFields = [](auto& codec, auto& more, auto& withheld, auto& count) {
  constexpr uint8_t kKnownFlags = 0b11;
  codec.require(codec.flags(more, withheld) <= kKnownFlags);
  codec(count);
  codec.require(!withheld || count == 1);
};

constexpr auto kScanItemFields = [](auto& codec, Is<KvItem> auto& item) {
  codec(item.revision, item.expires_ms, item.key, item.value);
};

constexpr auto kScanCountFields = [](auto& codec, Is<ScanCount> auto& count) {
  codec(count.keys, count.last);
};

// A value that is cut off there cannot be told from one that ends there: both are withheld.
uint32_t value_head(const ScanArguments& arguments) {
  if (arguments.keys_only) return kMaxValueHeaderBytes;
  if (arguments.whole) return 0;
  return static_cast<uint32_t>(
      std::clamp<uint64_t>(arguments.max_bytes, kMaxValueHeaderBytes, UINT32_MAX));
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
  return Buffer::copy_of(encode_fields(kScanArgumentsFields, arguments));
}

bool decode_scan_arguments(ByteView bytes, ScanArguments* out) {
  *out = {};
  return decode_fields(bytes, kScanArgumentsFields, out);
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
  FieldEncoder encoder(&bytes_);
  kScanItemFields(encoder, item);
  ++count_;
}

Buffer ScanPageWriter::finish(bool more, bool withheld) {
  std::ranges::copy(encode_fields(kScanPageHeadFields, more, withheld, count_), bytes_.begin());
  return Buffer::copy_of(ByteView{bytes_.data(), bytes_.size()});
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
  FieldDecoder decoder(bytes);
  uint32_t count = 0;
  kScanPageHeadFields(decoder, out->more, out->withheld, count);
  out->items.reserve(std::min<uint64_t>(count, bytes.size / kPageItemBytes));
  decoder.list_to_end(out->items, kScanItemFields);
  return decoder.done() && out->items.size() == count;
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
  const ByteView last = more && count != 0 ? client_key(items[count - 1]) : ByteView{nullptr, 0};
  *out = Buffer::copy_of(encode_fields(kScanCountFields, ScanCount{keys, last}));
  return ok_status();
}

bool decode_scan_count(ByteView bytes, ScanCount* out) {
  return decode_fields(bytes, kScanCountFields, out);
}

}  // namespace grey::kv
