#include "hot/record_cache.h"

#include <algorithm>
#include <functional>
#include <utility>

#include "grey/glue/mark.h"

namespace grey::kv {
namespace {

constexpr size_t kCacheWays = 4;
constexpr size_t kMaxCacheSlots = 1 << 19;  // bounds the time of one grow()

uint32_t cache_hash(uint64_t tag, std::string_view key) {
  return static_cast<uint32_t>(std::hash<std::string_view>()(key) + tag * 0x9e3779b1);
}

// Includes the allocator's rounding.
uint64_t cached_record_cost(uint64_t size) {
  return size + size / 8 + 16;
}

}  // namespace

std::span<RecordCache::Slot> RecordCache::set_of(uint32_t hash) {
  return {&slots_[(hash * kCacheWays) & (slots_.size() - 1)], kCacheWays};
}

RecordCache::Slot* RecordCache::slot_of(uint64_t tag, std::string_view key) {
  if (records_ == 0) return nullptr;
  const uint32_t hash = cache_hash(tag, key);
  for (Slot& slot : set_of(hash)) {
    if (slot.hash != hash || slot.tag != tag || !slot.bytes) continue;
    if (std::string_view(slot.bytes.get(), slot.key_size) == key) return &slot;
  }
  return nullptr;
}

bool RecordCache::find(uint64_t tag, std::string_view key, HotValue* value) {
  Slot* slot = slot_of(tag, key);
  if (!slot) return false;
  slot->was_used = true;
  value->reset();
  if (slot->exists) value->emplace(slot->bytes.get() + slot->key_size, slot->value_size);
  return true;
}

void RecordCache::insert(uint64_t tag, std::string_view key, HotValue value) {
  if (key.size() + value.value_or("").size() > kMaxHotRecordBytes) return;
  if (records_ * 3 >= slots_.size()) grow();
  if (slots_.empty()) return;
  const uint32_t hash = cache_hash(tag, key);
  Slot* slot = victim_in(hash);
  evict(slot);
  *slot = {.bytes = nullptr, .tag = tag, .hash = hash};
  store(slot, key, value);
}

void RecordCache::update(uint64_t tag, std::string_view key, HotValue value) {
  if (Slot* slot = slot_of(tag, key)) store(slot, key, value);
}

RecordCache::Slot* RecordCache::victim_in(uint32_t hash) {
  const std::span<Slot> set = set_of(hash);
  for (Slot& slot : set) {
    if (!slot.bytes) return &slot;
  }
  for (;;) {
    Slot& slot = set[next_way_++ % kCacheWays];
    if (!std::exchange(slot.was_used, false)) return &slot;
  }
}

void RecordCache::store(Slot* slot, std::string_view key, HotValue value) {
  const std::string_view text = value.value_or("");
  if (!slot->bytes || slot->value_size != text.size()) {
    evict(slot);
    const size_t size = key.size() + text.size();
    if (size > kMaxHotRecordBytes) return;
    slot->bytes = std::make_unique_for_overwrite<char[]>(size);
    slot->key_size = static_cast<uint16_t>(key.size());
    slot->value_size = static_cast<uint16_t>(text.size());
    key.copy(slot->bytes.get(), key.size());
    ++records_;
    record_bytes_ += cached_record_cost(size);
  }
  slot->exists = value.has_value();
  text.copy(slot->bytes.get() + key.size(), text.size());
  while (bytes() > max_bytes_) {
    GREY_MARK("hot: the cache is full");
    Slot& next = slots_[clock_hand_++ & (slots_.size() - 1)];
    if (!std::exchange(next.was_used, false)) evict(&next);
  }
}

void RecordCache::evict(Slot* slot) {
  if (!slot->bytes) return;
  slot->bytes.reset();
  --records_;
  record_bytes_ -= cached_record_cost(slot->key_size + slot->value_size);
}

// Each set is divided into two, so all its records find a free slot.
void RecordCache::grow() {
  const size_t count = std::max(2 * slots_.size(), kCacheWays);
  if (count > kMaxCacheSlots || bytes() + count * sizeof(Slot) > max_bytes_) return;
  std::vector<Slot> old = std::exchange(slots_, std::vector<Slot>(count));
  for (Slot& slot : old) {
    Slot* target = slot.bytes ? victim_in(slot.hash) : nullptr;
    if (target) *target = std::move(slot);
  }
}

}  // namespace grey::kv
