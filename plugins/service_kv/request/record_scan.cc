#include "request/record_scan.h"

#include <string>

#include "layout/field_codec.h"
#include "shard/value_record.h"

namespace grey::kv {
namespace {

constexpr uint64_t kRecordPageBytes = 64 << 10;

constexpr auto kRecordScanFields = [](auto& codec, Is<RecordScan> auto& scan) {
  codec(scan.start, scan.end, scan.limit);
  codec.require(scan.start.size != 0 && scan.end.size != 0 &&
                scan.start.data[0] == scan.end.data[0]);
  codec.require(scan.limit != 0 && scan.limit <= kMaxScannedRecords);
};

constexpr auto kRecordPageFields = [](auto& codec, Is<RecordPage> auto& page) {
  codec(page.more, page.time);
  codec.list_to_end(page.items, [](auto& item, auto& record) { item(record.key, record.value); });
  codec.require(!page.more || !page.items.empty());
};

}  // namespace

Buffer encode_record_scan(const RecordScan& scan) {
  return Buffer::copy_of(encode_fields(kRecordScanFields, scan));
}

bool decode_record_scan(ByteView bytes, RecordScan* out) {
  return decode_fields(bytes, kRecordScanFields, out);
}

ScanRequest record_scan_request(uint32_t partition, const RecordScan& scan) {
  ScanRequest request{};
  request.struct_size = sizeof(request);
  request.partition = partition;
  request.start = scan.start;
  request.end = scan.end;
  request.max_items = scan.limit;
  request.max_bytes = kRecordPageBytes;
  if (scan.start.data[0] != kMetadataPrefix) request.value_head = kMaxValueHeaderBytes;
  return request;
}

Buffer encode_record_page(const RecordPage& page) {
  return Buffer::copy_of(encode_fields(kRecordPageFields, page));
}

bool decode_record_page(ByteView bytes, RecordPage* out) {
  return decode_fields(bytes, kRecordPageFields, out);
}

}  // namespace grey::kv
