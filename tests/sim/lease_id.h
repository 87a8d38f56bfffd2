// The id of a lease, as the SDK's structs carry it.
#ifndef GREY_TESTS_SIM_LEASE_ID_H_
#define GREY_TESTS_SIM_LEASE_ID_H_

#include <array>
#include <cstdint>
#include <string>

namespace grey::sim {

using LeaseId = std::array<uint8_t, 16>;
inline constexpr LeaseId kNoLease{};

inline std::string hex_of(const LeaseId& lease) {
  std::string text;
  for (const uint8_t byte : lease) {
    text += "0123456789abcdef"[byte >> 4];
    text += "0123456789abcdef"[byte & 15];
  }
  return text;
}

}  // namespace grey::sim

#endif  // GREY_TESTS_SIM_LEASE_ID_H_
