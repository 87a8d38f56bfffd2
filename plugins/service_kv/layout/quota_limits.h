// The quotas that the operator has set, as records of the control state
// (docs/formats/control-state.md).
#ifndef GREY_SERVICE_KV_QUOTA_LIMITS_H_
#define GREY_SERVICE_KV_QUOTA_LIMITS_H_

#include <algorithm>
#include <charconv>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include "layout/control_state.h"

namespace grey::kv {

inline constexpr uint32_t kQuotaLevel = 4;  // the feature level
inline constexpr size_t kMaxQuotas = 64;
inline constexpr size_t kMaxQuotaPrefixBytes = 256;
inline constexpr std::string_view kQuotaRecordPrefix = "quota/";

using QuotaLimits = std::map<std::string, uint64_t>;  // bytes by key prefix

inline std::string quota_record_key(const std::string& prefix) {
  return std::string(kQuotaRecordPrefix) + prefix;
}

// Calls `visit(prefix, bytes)`.
template <typename Visit>
void visit_quota_limits(const ControlState& state, Visit visit) {
  for (auto record = state.others.lower_bound(quota_record_key(""));
       record != state.others.end() && record->first.starts_with(kQuotaRecordPrefix); ++record) {
    const std::string& digits = record->second;
    uint64_t bytes = 0;
    std::from_chars(digits.data(), digits.data() + digits.size(), bytes);
    if (bytes != 0) visit(std::string_view(record->first).substr(kQuotaRecordPrefix.size()), bytes);
  }
}

inline QuotaLimits quota_limits_of(const ControlState& state) {
  QuotaLimits limits;
  visit_quota_limits(
      state, [&limits](std::string_view prefix, uint64_t bytes) { limits.emplace(prefix, bytes); });
  return limits;
}

// Of the quotas that cover all keys with this prefix; UINT64_MAX if none does.
inline uint64_t smallest_quota_of(const ControlState& state, std::string_view prefix) {
  uint64_t smallest = UINT64_MAX;
  visit_quota_limits(state, [&](std::string_view limited, uint64_t bytes) {
    if (prefix.starts_with(limited)) smallest = std::min(smallest, bytes);
  });
  return smallest;
}

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_QUOTA_LIMITS_H_
