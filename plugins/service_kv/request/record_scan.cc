#include "request/record_scan.h"

#include <string>

#include "grey/glue/wire.h"
#include "shard/value_record.h"

namespace grey::kv {
namespace {

constexpr uint64_t kRecordPageBytes = 64 << 10;

}  // namespace

Buffer encode_record_scan(const RecordScan& scan) {
  std::string bytes;
  WireWriter writer(&bytes);
  writer.bytes(scan.start);
  writer.bytes(scan.end);
  writer.number(scan.limit);
  return Buffer::copy_of(bytes);
}

bool decode_record_scan(ByteView bytes, RecordScan* out) {
  WireReader reader(bytes);
  *out = {reader.bytes(), reader.bytes(), reader.number<uint32_t>()};
  return reader.done() && out->start.size != 0 && out->end.size != 0 &&
         out->start.data[0] == out->end.data[0] && out->limit != 0 &&
         out->limit <= kMaxScannedRecords;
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
  std::string bytes;
  WireWriter writer(&bytes);
  writer.number(static_cast<uint8_t>(page.more));
  writer.number(page.time);
  for (const ScanItem& item : page.items) {
    writer.bytes(item.key);
    writer.bytes(item.value);
  }
  return Buffer::copy_of(bytes);
}

bool decode_record_page(ByteView bytes, RecordPage* out) {
  WireReader reader(bytes);
  *out = {{}, reader.number<uint8_t>() != 0, reader.number<uint64_t>()};
  while (reader.remaining() != 0) out->items.push_back({reader.bytes(), reader.bytes()});
  return reader.done() && !(out->more && out->items.empty());
}

}  // namespace grey::kv
