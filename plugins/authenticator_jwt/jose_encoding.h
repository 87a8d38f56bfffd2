// The encodings that tokens and key sets share (RFC 7515).
#ifndef GREY_PLUGINS_AUTHENTICATOR_JWT_JOSE_ENCODING_H_
#define GREY_PLUGINS_AUTHENTICATOR_JWT_JOSE_ENCODING_H_

#include <boost/json/object.hpp>
#include <optional>
#include <string>
#include <string_view>

namespace grey::jwt {

// Accepts only the canonical form without padding.
std::optional<std::string> from_base64url(std::string_view text);

// Nothing unless the text is a JSON object in UTF-8. The last of duplicate members counts.
std::optional<boost::json::object> parse_object(std::string_view text);

// Nothing if the member is missing or is no string.
std::optional<std::string_view> string_member(const boost::json::object& object,
                                              std::string_view name);

// Whether the value is this string, or an array that contains it.
bool is_or_contains(const boost::json::value& value, std::string_view text);

}  // namespace grey::jwt

#endif  // GREY_PLUGINS_AUTHENTICATOR_JWT_JOSE_ENCODING_H_
