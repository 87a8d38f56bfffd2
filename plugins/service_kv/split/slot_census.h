// Measures a parent before it is copied, to report progress and to find out whether one slot, and
// so one hash tag, fills it.
#ifndef GREY_SERVICE_KV_SPLIT_SLOT_CENSUS_H_
#define GREY_SERVICE_KV_SPLIT_SLOT_CENSUS_H_

#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "grey/storage.h"
#include "layout/slots.h"

namespace grey::kv {

class SlotCensus {
 public:
  explicit SlotCensus(SlotRange slots) : slots_(slots), sizes_(slots.size()) {}

  void add(std::span<const ScanItem> records);

  // What both children will load together.
  uint64_t bytes() const { return bytes_; }
  uint64_t key_bytes() const { return key_bytes_; }  // of users' keys and values
  // A slot with so much of the data that a split would not help. A nearly empty shard has none.
  std::optional<uint32_t> dominant_slot() const;

 private:
  struct Size {
    uint64_t keys = 0;
    uint64_t bytes = 0;
  };

  SlotRange slots_;
  std::vector<Size> sizes_;  // of users' keys, by slot
  uint64_t bytes_ = 0;
  uint64_t key_bytes_ = 0;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_SPLIT_SLOT_CENSUS_H_
