// Splits the `type` and `allowed` fields of an OptionDescriptor; grey/plugin.h has their syntax.
// Operators see only the base of each field.
#ifndef GREY_COMMON_OPTION_SYNTAX_H_
#define GREY_COMMON_OPTION_SYNTAX_H_

#include <string>
#include <string_view>

namespace grey {

inline constexpr std::string_view kPublicTypeSuffix = " public";
inline constexpr std::string_view kNamedAddressSyntax = "NAME=HOST:PORT";

inline bool is_public_type(std::string_view type) {
  return type.ends_with(kPublicTypeSuffix);
}

inline std::string base_type(std::string_view type) {
  if (is_public_type(type)) type.remove_suffix(kPublicTypeSuffix.size());
  return std::string(type);
}

inline bool allows_named_addresses(std::string_view allowed) {
  return allowed.substr(0, allowed.find(';')) == kNamedAddressSyntax;
}

inline std::string base_allowed(std::string_view allowed) {
  return std::string(allows_named_addresses(allowed) ? kNamedAddressSyntax : allowed);
}

}  // namespace grey

#endif  // GREY_COMMON_OPTION_SYNTAX_H_
