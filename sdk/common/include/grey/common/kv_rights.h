// Access checks for what an API plugin serves without the service, such as a subscription.
#ifndef GREY_COMMON_KV_RIGHTS_H_
#define GREY_COMMON_KV_RIGHTS_H_

#include <cstdint>

#include "grey/kv.h"

namespace grey {

// An optional interface of KvCaller, with the same lifetime and loop.
class KvRights : public Object {
 public:
  static constexpr char kInterfaceId[] = "grey.kv_rights/1";

  // `ok` unless the node enforces rules that it has not confirmed within `access_grace`; then
  // `read_only`, or `starting` before its first attempt. `message` is valid until the next call.
  virtual KvCode check_rules(const char** message) noexcept = 0;
  // Changes whenever the caller's permissions may have changed. Never 0, and cheap enough to call
  // for each message.
  virtual uint64_t generation() noexcept = 0;

 protected:
  ~KvRights() = default;
};

}  // namespace grey

#endif  // GREY_COMMON_KV_RIGHTS_H_
