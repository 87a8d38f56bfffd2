// The cluster setting that keeps data away from nodes without encryption at rest.
#ifndef GREY_SERVICE_KV_LAYOUT_REQUIRED_ENCRYPTION_H_
#define GREY_SERVICE_KV_LAYOUT_REQUIRED_ENCRYPTION_H_

#include <cstdint>

#include "layout/control_state.h"

namespace grey::kv {

inline constexpr uint32_t kRequireEncryptionLevel = 6;  // the feature level
inline constexpr char kRequireEncryption[] = "require_encryption";

inline bool requires_encryption(const ControlState& state) {
  return state.settings.contains(kRequireEncryption);
}

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_LAYOUT_REQUIRED_ENCRYPTION_H_
