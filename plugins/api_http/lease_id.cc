#include "lease_id.h"

#include <algorithm>
#include <charconv>

#include "json_text.h"

namespace grey::http {

std::optional<LeaseId> parse_lease_id(std::string_view text) {
  LeaseId id{};
  if (text.size() != 2 * id.size()) return std::nullopt;
  for (uint8_t& byte : id) {
    const char* end = text.data() + 2;
    if (std::from_chars(text.data(), end, byte, 16).ptr != end) return std::nullopt;
    text.remove_prefix(2);
  }
  return id;
}

bool is_null_lease(LeaseIdView id) {
  return std::all_of(id.begin(), id.end(), [](uint8_t byte) { return byte == 0; });
}

std::string lease_ended_message(LeaseIdView id) {
  return "lease " + hex_text(id) + " has expired, was revoked or never existed";
}

}  // namespace grey::http
