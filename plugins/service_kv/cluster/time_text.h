// Times and durations in status messages and events.
#ifndef GREY_SERVICE_KV_CLUSTER_TIME_TEXT_H_
#define GREY_SERVICE_KV_CLUSTER_TIME_TEXT_H_

#include <cstdint>
#include <string>

namespace grey::kv {

// "2027-01-31T12:00:05Z"
std::string rfc3339_text(uint64_t unix_ms);
// The two largest units, rounded down to seconds: "3d4h", "2m", "0s".
std::string elapsed_text(uint64_t duration_ms);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_CLUSTER_TIME_TEXT_H_
