#include "hot/pending_writes.h"

#include <algorithm>

#include "grey/glue/bytes.h"
#include "grey/glue/mark.h"
#include "shard/txn_records.h"
#include "shard/value_record.h"

namespace grey::kv {
namespace {

// Includes the spare capacity of the table and the arena.
uint64_t pending_cost(uint64_t records, uint64_t bytes) {
  return 96 * records + 2 * bytes;
}

// AppliedTxns puts a lock or a decision only while its key does not exist.
bool is_never_overwritten(ByteView key) {
  if (key.size < 2 || key.data[0] != kMetadataPrefix) return false;
  const auto kind = static_cast<TxnRecord>(key.data[1]);
  return kind == TxnRecord::lock || kind == TxnRecord::decision;
}

bool is_in_scan_bounds(std::string_view key, ByteView start, ByteView end) {
  return key >= text_of(start) && (end.size == 0 || key < text_of(end));
}

}  // namespace

std::optional<uint64_t> PendingWrites::cost_of(const WriteBatch& batch) {
  uint64_t bytes = 0;
  for (const WriteOp& operation : std::span(batch.ops, batch.op_count)) {
    const uint64_t size = operation.key.size + operation.value.size;
    if (operation.kind == WriteKind::erase_range || size > kMaxHotRecordBytes) return std::nullopt;
    bytes += size;
  }
  return pending_cost(batch.op_count, bytes);
}

uint64_t PendingWrites::bytes() const {
  return kEmptyBytes + pending_cost(peak_size_, arena_bytes_);
}

void PendingWrites::add(const WriteBatch& batch) {
  for (const WriteOp& operation : std::span(batch.ops, batch.op_count)) add(operation);
}

void PendingWrites::add(const WriteOp& operation) {
  const bool puts = operation.kind == WriteKind::put;
  auto found = records_.find(text_of(operation.key));
  if (found == records_.end()) {
    const std::span<char> key = copy(text_of(operation.key));
    found = records_.try_emplace(std::string_view(key.data(), key.size())).first;
    found->second.is_new = puts && is_never_overwritten(operation.key);
    peak_size_ = std::max(peak_size_, records_.size());
  } else if (!puts && found->second.is_new) {
    GREY_MARK("hot: a lock or decision never reaches the engine");
    records_.erase(found);
    return;
  }
  Record& record = found->second;
  record.exists = puts;
  if (!puts) return;
  const std::string_view value = text_of(operation.value);
  if (value.size() > record.value.size()) {
    record.value = copy(value);
  } else {
    record.value = record.value.first(value.copy(record.value.data(), value.size()));
  }
}

std::span<char> PendingWrites::copy(std::string_view text) {
  auto* bytes = static_cast<char*>(arena_.allocate(text.size(), 1));
  arena_bytes_ += text.size();
  return {bytes, text.copy(bytes, text.size())};
}

bool PendingWrites::find(std::string_view key, HotValue* value) const {
  const auto found = records_.find(key);
  if (found == records_.end()) return false;
  value->reset();
  if (found->second.exists) value->emplace(found->second.value.data(), found->second.value.size());
  return true;
}

std::vector<WriteOp> PendingWrites::operations(ByteView start, ByteView end) const {
  std::vector<WriteOp> result;
  result.reserve(records_.size());
  for (const auto& [key, record] : records_) {
    if (!is_in_scan_bounds(key, start, end)) continue;
    const std::string_view value(record.value.data(), record.exists ? record.value.size() : 0);
    result.push_back(
        {record.exists ? WriteKind::put : WriteKind::erase, 0, view_of(key), view_of(value)});
  }
  return result;
}

bool PendingWrites::touches(ByteView start, ByteView end) const {
  return std::any_of(records_.begin(), records_.end(), [&](const auto& record) {
    return is_in_scan_bounds(record.first, start, end);
  });
}

}  // namespace grey::kv
