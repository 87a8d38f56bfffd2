// What one node's replicas store under the quotas' prefixes (docs/formats/service-messages.md).
#ifndef GREY_SERVICE_KV_USAGE_REPORT_H_
#define GREY_SERVICE_KV_USAGE_REPORT_H_

#include <cstdint>
#include <string>
#include <vector>

#include "grey/bytes.h"

namespace grey::kv {

inline constexpr uint64_t kUncounted = UINT64_MAX;

struct UsageReport {
  struct Replica {
    uint32_t shard = 0;
    uint64_t term = 0;  // of the last applied entry, as is the index
    uint64_t index = 0;
    std::vector<uint64_t> bytes;  // by prefix; may be kUncounted

    bool operator==(const Replica&) const = default;
  };

  std::vector<std::string> prefixes;
  std::vector<Replica> replicas;

  bool operator==(const UsageReport&) const = default;
};

// The whole message, with its type and version.
std::string encode_usage_report(const UsageReport& report);
// False: malformed.
bool decode_usage_report(ByteView message, UsageReport* out);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_USAGE_REPORT_H_
