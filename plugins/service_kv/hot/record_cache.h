// Copies of recently read engine records, and of the fact that a key has none.
#ifndef GREY_SERVICE_KV_HOT_RECORD_CACHE_H_
#define GREY_SERVICE_KV_HOT_RECORD_CACHE_H_

#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string_view>
#include <vector>

namespace grey::kv {

// Of a key and its value. Copying a larger record would cost more than the engine call it saves.
inline constexpr uint64_t kMaxHotRecordBytes = 8 << 10;

// Empty: the key does not exist.
using HotValue = std::optional<std::string_view>;

// Belongs to one event loop. It is set-associative, so colliding keys cause misses instead of long
// searches. Records have a tag, and their owner invalidates them all by taking a new one.
class RecordCache {
 public:
  explicit RecordCache(uint64_t max_bytes) : max_bytes_(max_bytes) {}

  uint64_t new_tag() { return ++last_tag_; }
  // The value is valid until the next insert() or update().
  bool find(uint64_t tag, std::string_view key, HotValue* value);
  // The key must not be cached.
  void insert(uint64_t tag, std::string_view key, HotValue value);
  // Does nothing unless the key is cached.
  void update(uint64_t tag, std::string_view key, HotValue value);
  uint64_t bytes() const { return record_bytes_ + slots_.size() * sizeof(Slot); }

 private:
  struct Slot {
    std::unique_ptr<char[]> bytes;  // the key, then the value; null: the slot is free
    uint64_t tag = 0;
    uint32_t hash = 0;
    uint16_t key_size = 0;
    uint16_t value_size = 0;
    bool exists = false;
    bool was_used = false;  // since the last search for a victim
  };

  std::span<Slot> set_of(uint32_t hash);
  Slot* slot_of(uint64_t tag, std::string_view key);
  Slot* victim_in(uint32_t hash);
  void store(Slot* slot, std::string_view key, HotValue value);
  void evict(Slot* slot);
  void grow();

  const uint64_t max_bytes_;
  std::vector<Slot> slots_;  // none, or a power of two
  uint64_t records_ = 0;
  uint64_t record_bytes_ = 0;
  uint64_t last_tag_ = 0;
  size_t clock_hand_ = 0;
  size_t next_way_ = 0;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_HOT_RECORD_CACHE_H_
