// Lets an API plugin distinguish a storage quota from a full disk.
#ifndef GREY_COMMON_KV_QUOTAS_H_
#define GREY_COMMON_KV_QUOTAS_H_

#include "grey/kv.h"

namespace grey {

// A write was refused because a key's prefix has reached its quota. Callers get `no_space` instead,
// unless they have enabled this code.
inline constexpr KvCode kQuotaExceeded{81};

// An optional interface of KvCaller, with the same lifetime and loop.
class KvQuotaCode : public Object {
 public:
  static constexpr char kInterfaceId[] = "grey.kv_quota_code/1";

  virtual void enable() noexcept = 0;

 protected:
  ~KvQuotaCode() = default;
};

}  // namespace grey

#endif  // GREY_COMMON_KV_QUOTAS_H_
