// Lease ids as clients write them: 32 hex digits.
#ifndef GREY_PLUGINS_API_HTTP_LEASE_ID_H_
#define GREY_PLUGINS_API_HTTP_LEASE_ID_H_

#include <array>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

namespace grey::http {

using LeaseId = std::array<uint8_t, 16>;
using LeaseIdView = std::span<const uint8_t, 16>;

inline constexpr char kBadLeaseId[] = "a lease id must be 32 hex digits";
inline constexpr char kLeaseWithTtl[] = "ttl and lease cannot be combined";

std::optional<LeaseId> parse_lease_id(std::string_view text);
// The service reads this id as "no lease", so it must not be passed on as a client's lease.
bool is_null_lease(LeaseIdView id);
std::string lease_ended_message(LeaseIdView id);

}  // namespace grey::http

#endif  // GREY_PLUGINS_API_HTTP_LEASE_ID_H_
