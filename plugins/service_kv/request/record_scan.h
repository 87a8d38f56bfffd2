// A linearizable read of a shard's engine records, such as its leases, from any node. It ignores
// locks and expiry, and returns only the header of a user's value.
#ifndef GREY_SERVICE_KV_RECORD_SCAN_H_
#define GREY_SERVICE_KV_RECORD_SCAN_H_

#include <cstdint>
#include <vector>

#include "grey/glue/bytes.h"
#include "grey/storage.h"
#include "shard/shard_clock.h"

namespace grey::kv {

inline constexpr uint32_t kRecordScanLevel = 4;  // the feature level
inline constexpr uint32_t kMaxScannedRecords = 1000;

// The payload of OperationKind::records. The bounds are borrowed engine keys with one first byte.
struct RecordScan {
  ByteView start{nullptr, 0};
  ByteView end{nullptr, 0};  // exclusive
  uint32_t limit = kMaxScannedRecords;
};

Buffer encode_record_scan(const RecordScan& scan);
[[nodiscard]] bool decode_record_scan(ByteView bytes, RecordScan* out);
// Asks for about 64 KiB at most. It borrows the bounds.
ScanRequest record_scan_request(uint32_t partition, const RecordScan& scan);

// The operation's value. Its items borrow from the bytes that it was decoded from.
struct RecordPage {
  std::vector<ScanItem> items;
  bool more = false;
  ShardTime time = 0;  // of the shard, by its log
};

Buffer encode_record_page(const RecordPage& page);
[[nodiscard]] bool decode_record_page(ByteView bytes, RecordPage* out);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_RECORD_SCAN_H_
