#include "shard/scanned_records.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "grey/glue/bytes.h"

namespace grey::kv {

void ScannedRecords::end_at(std::string key) {
  records.erase(std::ranges::lower_bound(records, key, {}, &EngineRecord::key), records.end());
  end = std::move(key);
}

void ScannedRecords::merge(const RecordEdits& edits, uint32_t value_bytes) {
  if (edits.empty()) return;
  std::vector<EngineRecord> merged;
  merged.reserve(records.size() + edits.size());
  auto next = records.begin();
  for (const auto& [key, value] : edits) {
    for (; next != records.end() && next->key <= key; ++next) {
      if (next->key != key) merged.push_back(std::move(*next));
    }
    if (value) merged.push_back({std::string(key), std::string(value->substr(0, value_bytes))});
  }
  std::move(next, records.end(), std::back_inserter(merged));
  records = std::move(merged);
}

void ScannedRecords::merge(std::span<const WriteOp> writes, const ScanSpan& span) {
  RecordEdits edits;
  for (const WriteOp& write : writes) {
    const std::string_view key = text_of(write.key);
    if (write.kind == WriteKind::erase_range || key < span.start || key >= end) continue;
    edits[key].reset();
    if (write.kind == WriteKind::put) edits[key] = text_of(write.value);
  }
  merge(edits, span.value_bytes);
}

ScanRequest scan_request_of(uint32_t partition, const ScanSpan& span) {
  constexpr uint64_t kScannedPageBytes = 1 << 20;
  ScanRequest request{};
  request.struct_size = sizeof(request);
  request.partition = partition;
  request.start = view_of(span.start);
  request.end = view_of(span.end);
  request.max_items = span.limit;
  request.max_bytes = kScannedPageBytes;
  request.keys_only = span.value_bytes == 0 ? 1 : 0;
  request.value_head = span.value_bytes == kWholeValue ? 0 : span.value_bytes;
  return request;
}

ScannedRecords scanned_records_of(const ScanSpan& span, std::span<const ScanItem> items,
                                  bool more) {
  ScannedRecords page;
  page.records.reserve(items.size());
  for (const ScanItem& item : items) {
    page.records.push_back(
        {string_of(item.key), std::string(text_of(item.value).substr(0, span.value_bytes))});
  }
  page.end = more && !items.empty() ? page.records.back().key + '\0' : span.end;
  return page;
}

}  // namespace grey::kv
