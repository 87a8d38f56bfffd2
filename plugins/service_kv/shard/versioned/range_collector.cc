#include "shard/versioned/range_collector.h"

#include <algorithm>
#include <utility>

#include "shard/versioned/range_walk.h"

namespace grey::kv {
namespace {

constexpr uint64_t kNoLimit = UINT32_MAX;

uint64_t held_bytes_of(const EngineRecord& record) {
  return record.key.size() + record.value.size() + kReplyItemBytes;
}

bool is_within(int64_t number, int64_t lowest, int64_t highest) {
  return (lowest == 0 || number >= lowest) && (highest == 0 || number <= highest);
}

}  // namespace

std::strong_ordering compare_items(KvVersionedField field, const KvVersionedItem& left,
                                   const KvVersionedItem& right) {
  switch (field) {
    case KvVersionedField::version:
      return left.version <=> right.version;
    case KvVersionedField::create_revision:
      return left.create_revision <=> right.create_revision;
    case KvVersionedField::mod_revision:
      return left.mod_revision <=> right.mod_revision;
    case KvVersionedField::value:
      return text_of(left.value) <=> text_of(right.value);
    case KvVersionedField::lease:
      return left.lease <=> right.lease;
    case KvVersionedField::key:
      break;
  }
  return text_of(left.key) <=> text_of(right.key);
}

RangeCollector::RangeCollector(KeyspaceRun* run, const KvVersionedOperation& operation)
    : run_(run),
      operation_(operation),
      sorts_(operation.field != KvVersionedField::key || (operation.flags & kKvDescending) != 0),
      filters_(operation.min_mod_revision != 0 || operation.max_mod_revision != 0 ||
               operation.min_create_revision != 0 || operation.max_create_revision != 0),
      needs_values_((operation.flags & kKvKeysOnly) == 0 ||
                    operation.field == KvVersionedField::value),
      limit_(operation.limit == 0 ? kNoLimit : std::min(operation.limit, kNoLimit)),
      capacity_(limit_) {
  if (sorts_) capacity_ = (operation.flags & kKvSortPage) != 0 ? limit_ + 1 : UINT64_MAX;
  if ((operation.flags & kKvCountOnly) != 0) capacity_ = 0;
}

bool RangeCollector::fills_a_part() const {
  constexpr uint64_t kPartBytes = 512 << 10;
  return (operation_.flags & kKvInParts) != 0 && run_->is_live() && !sorts_ && !is_full() &&
         added_bytes_ >= kPartBytes;
}

uint32_t RangeCollector::wanted_keys() const {
  if (is_full() || !takes_first_keys()) return kWalkPageKeys;
  return static_cast<uint32_t>(std::min<uint64_t>(capacity_ - kept_.size(), kWalkPageKeys));
}

uint32_t RangeCollector::wanted_value_bytes() const {
  return needs_values_ && !is_full() ? kWholeValue : kVersionHeadBytes;
}

bool RangeCollector::passes_filters(const KvVersionedItem& item) const {
  return is_within(item.mod_revision, operation_.min_mod_revision, operation_.max_mod_revision) &&
         is_within(item.create_revision, operation_.min_create_revision,
                   operation_.max_create_revision);
}

void RangeCollector::add(EngineRecord record) {
  ++count_;
  // Once it is full, how much of a value was read depends on where the page began.
  if (!is_full()) run_->visit_bytes(record.value.size());
  if (filters_ && !passes_filters(run_->version_of(record.value).item)) return;
  ++matches_;
  if (is_full() || run_->is_stopped()) return;
  const uint64_t bytes = held_bytes_of(record);
  // A client that pages continues after the last key.
  if (run_->is_live() && !sorts_ && operation_.limit != 0 && !kept_.empty() &&
      !run_->can_hold(bytes)) {
    limit_ = capacity_ = kept_.size();
    return;
  }
  run_->hold(bytes);
  added_bytes_ += bytes;
  kept_.push_back(std::move(record));
  if (kept_.size() > 2 * limit_) keep_best();
}

void RangeCollector::skip(uint64_t keys) {
  count_ += keys;
  matches_ += keys;
}

void RangeCollector::keep_best() {
  const bool descends = (operation_.flags & kKvDescending) != 0;
  std::vector<std::pair<KvVersionedItem, size_t>> order;
  order.reserve(kept_.size());
  for (const EngineRecord& record : kept_) {
    order.emplace_back(run_->version_of(record.value).item, order.size());
    order.back().first.key = view_of(record.key);
  }
  std::ranges::sort(order, [&](const auto& left, const auto& right) {
    const std::strong_ordering result = compare_items(operation_.field, left.first, right.first);
    if (std::is_eq(result)) return text_of(left.first.key) < text_of(right.first.key);
    return std::is_lt(result) != descends;
  });
  std::vector<EngineRecord> best;
  for (const auto& [item, index] : order) {
    best.size() < limit_ ? best.push_back(std::move(kept_[index]))
                         : run_->release(held_bytes_of(kept_[index]));
  }
  kept_ = std::move(best);
}

void RangeCollector::finish(KvVersionedResult* result) {
  if (sorts_) keep_best();
  result->count = count_;
  result->more = (operation_.flags & kKvCountOnly) == 0 && matches_ > limit_ ? 1 : 0;
  const bool has_values = (operation_.flags & kKvKeysOnly) == 0;
  uint64_t bytes = 0;
  for (const EngineRecord& each : kept_) {
    bytes += kReplyItemBytes + each.key.size() + (has_values ? each.value.size() : 0);
  }
  if (!run_->is_stopped()) run_->reply.reserve(bytes);
  for (EngineRecord& each : kept_) {
    if (run_->is_stopped()) return;
    const EngineRecord record = std::move(each);  // freed as the reply grows
    KvVersionedItem item = run_->version_of(record.value).item;
    item.key = run_->client_key(std::string_view(record.key).substr(1));
    if (!has_values) item.value = {nullptr, 0};
    run_->reply.add(item);
  }
}

}  // namespace grey::kv
