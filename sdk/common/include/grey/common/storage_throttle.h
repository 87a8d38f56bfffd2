// Lets a storage engine slow down large writes before they are committed to the log.
#ifndef GREY_COMMON_STORAGE_THROTTLE_H_
#define GREY_COMMON_STORAGE_THROTTLE_H_

#include <cstdint>

#include "grey/object.h"

namespace grey {

// An optional interface of a storage plugin. Any thread; it does not block.
class StorageThrottle : public Object {
 public:
  static constexpr char kInterfaceId[] = "grey.storage_throttle/1";

  // A shard's leader asks before it proposes a write of 1 MiB or more, and again later after a 0.
  // `now_ns` is the host's monotonic time.
  virtual uint32_t admit_large_write(uint64_t bytes, uint64_t now_ns) noexcept = 0;

 protected:
  ~StorageThrottle() = default;
};

}  // namespace grey

#endif  // GREY_COMMON_STORAGE_THROTTLE_H_
