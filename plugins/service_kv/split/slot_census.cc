#include "split/slot_census.h"

#include <algorithm>

#include "shard/inheritance.h"
#include "shard/value_record.h"

namespace grey::kv {

namespace {

constexpr uint64_t kDominantPercent = 90;
constexpr uint64_t kMinDominantKeys = 100;
constexpr uint64_t kMinDominantBytes = 16 << 20;

}  // namespace

void SlotCensus::add(std::span<const ScanItem> records) {
  for (const ScanItem& item : records) {
    const InheritedRecord record = classify_record(item.key);
    const uint64_t bytes = item.key.size + item.value.size;
    if (!record.belongs_to(slots_)) continue;
    bytes_ += record.rule < Inheritance::key ? 2 * bytes : bytes;
    if (item.key.data[0] != kDataPrefix) continue;
    Size& size = sizes_[record.slot - slots_.begin];
    ++size.keys;
    size.bytes += bytes;
    key_bytes_ += bytes;
  }
}

std::optional<uint32_t> SlotCensus::dominant_slot() const {
  const auto largest = std::ranges::max_element(sizes_, {}, &Size::bytes);
  if (largest == sizes_.end() || largest->bytes < key_bytes_ / 100 * kDominantPercent)
    return std::nullopt;
  if (largest->keys < kMinDominantKeys && largest->bytes < kMinDominantBytes) return std::nullopt;
  return slots_.begin + static_cast<uint32_t>(largest - sizes_.begin());
}

}  // namespace grey::kv
