// Lets a storage engine slow down large writes before they are committed to the log.
#ifndef GREY_STORAGE_THROTTLE_H_
#define GREY_STORAGE_THROTTLE_H_

#include <cstdint>

#include "grey/object.h"

namespace grey {

// An optional interface of Storage: the service queries that object for it. It is called from
// several threads at once, between the plugin's start() and stop(), and must not block.
class StorageThrottle : public Object {
 public:
  static constexpr char kInterfaceId[] = "grey.storage_throttle/1";

  // A shard's leader asks before it proposes a write of 1 MiB or more. 1 admits the write. After a
  // 0, the leader asks again until the request's deadline. Followers do not ask, so the engine must
  // also accept writes that it has not admitted. `now_ns` is the host's monotonic time.
  virtual uint32_t admit_large_write(uint64_t bytes, uint64_t now_ns) noexcept = 0;

 protected:
  ~StorageThrottle() = default;
};

}  // namespace grey

#endif  // GREY_STORAGE_THROTTLE_H_
