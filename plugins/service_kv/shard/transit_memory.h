// Limits the large results that replicas have produced and that no client's account covers yet:
// watch pages, and the values that the gets of a log entry return.
#ifndef GREY_SERVICE_KV_SHARD_TRANSIT_MEMORY_H_
#define GREY_SERVICE_KV_SHARD_TRANSIT_MEMORY_H_

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <functional>
#include <utility>

#include "grey/glue/bytes.h"

namespace grey::kv {

// One per node. Any thread. It outlives the buffers that it has charged.
class TransitMemory {
 public:
  // Results up to this size are always allowed, and not counted.
  static constexpr uint64_t kSmallResultBytes = 16 << 10;

  explicit TransitMemory(std::function<uint64_t()> limit) : limit_(std::move(limit)) {}

  uint64_t free_bytes() const {
    const uint64_t limit = limit_();
    return limit - std::min(limit, used_.load(std::memory_order_relaxed));
  }
  // Returns the same bytes, which count until their last reference is released.
  Buffer charge(Buffer bytes) {
    if (bytes.size() <= kSmallResultBytes) return bytes;
    const auto owner = make_ref<Charge>(&used_, bytes);
    return Buffer(BufferRef{bytes.data(), bytes.size(), owner.get()});
  }

 private:
  class Opaque : public Object {
   public:
    static constexpr char kInterfaceId[] = "";

   protected:
    ~Opaque() = default;
  };
  class Charge final : public Implements<Opaque> {
   public:
    Charge(std::atomic<uint64_t>* used, Buffer bytes) : used_(used), bytes_(std::move(bytes)) {
      *used_ += bytes_.size();
    }
    ~Charge() override { *used_ -= bytes_.size(); }

   private:
    std::atomic<uint64_t>* const used_;
    const Buffer bytes_;
  };

  const std::function<uint64_t()> limit_;
  std::atomic<uint64_t> used_{0};
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_SHARD_TRANSIT_MEMORY_H_
