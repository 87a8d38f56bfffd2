// Base64 with padding (RFC 4648, section 4).
#ifndef GREY_COMMON_BASE64_H_
#define GREY_COMMON_BASE64_H_

#include <optional>
#include <string>
#include <string_view>

namespace grey {

std::string to_base64(std::string_view bytes);
// Accepts only what to_base64() produces.
std::optional<std::string> from_base64(std::string_view text);

}  // namespace grey

#endif  // GREY_COMMON_BASE64_H_
