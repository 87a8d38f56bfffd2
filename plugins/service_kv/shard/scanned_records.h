// A page of engine records, and how writes that the engine does not have yet are merged into it.
#ifndef GREY_SERVICE_KV_SHARD_SCANNED_RECORDS_H_
#define GREY_SERVICE_KV_SHARD_SCANNED_RECORDS_H_

#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "grey/storage.h"

namespace grey::kv {

inline constexpr uint32_t kWholeValue = UINT32_MAX;

struct ScanSpan {
  std::string start;
  std::string end;  // exclusive
  uint32_t limit = 1;
  uint32_t value_bytes = kWholeValue;  // the rest of each value is cut off
};

struct EngineRecord {
  std::string key;
  std::string value;
};

// By key. Nothing: the record is erased.
using RecordEdits = std::map<std::string_view, std::optional<std::string_view>>;

// All records from the start of a span to before `end`. Their number depends on the replica.
struct ScannedRecords {
  std::vector<EngineRecord> records;
  std::string end;

  // Drops the records from `key` on.
  void end_at(std::string key);
  // All edits must be within the page.
  void merge(const RecordEdits& edits, uint32_t value_bytes);
  // Applies the puts and erases among `writes` that are within the page.
  void merge(std::span<const WriteOp> writes, const ScanSpan& span);
};

// It borrows the bounds.
ScanRequest scan_request_of(uint32_t partition, const ScanSpan& span);
ScannedRecords scanned_records_of(const ScanSpan& span, std::span<const ScanItem> items, bool more);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_SHARD_SCANNED_RECORDS_H_
