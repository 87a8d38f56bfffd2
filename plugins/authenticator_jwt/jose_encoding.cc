#include "jose_encoding.h"

#include <algorithm>
#include <boost/json/parse.hpp>
#include <utility>

#include "grey/common/base64.h"

namespace grey::jwt {

std::optional<std::string> from_base64url(std::string_view text) {
  if (text.find_first_of("+/=") != std::string_view::npos) return std::nullopt;
  std::string standard(text);
  std::ranges::replace(standard, '-', '+');
  std::ranges::replace(standard, '_', '/');
  standard.append((4 - standard.size() % 4) % 4, '=');
  return from_base64(standard);
}

std::optional<boost::json::object> parse_object(std::string_view text) {
  boost::system::error_code error;
  boost::json::value parsed = boost::json::parse(text, error);
  if (error || !parsed.is_object()) return std::nullopt;
  return std::move(parsed.get_object());
}

std::optional<std::string_view> string_member(const boost::json::object& object,
                                              std::string_view name) {
  const boost::json::value* member = object.if_contains(name);
  if (!member || !member->is_string()) return std::nullopt;
  return std::string_view(member->get_string());
}

bool is_or_contains(const boost::json::value& value, std::string_view text) {
  const auto matches = [text](const boost::json::value& item) {
    return item.is_string() && std::string_view(item.get_string()) == text;
  };
  return value.is_array() ? std::ranges::any_of(value.get_array(), matches) : matches(value);
}

}  // namespace grey::jwt
