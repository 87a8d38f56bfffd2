// Reserved key prefixes, such as a Redis database's `__db1__/` (docs/formats/value-record.md).
#ifndef GREY_CLI_IMPORT_NAMESPACES_H_
#define GREY_CLI_IMPORT_NAMESPACES_H_

#include <string_view>

namespace greyctl {

// The key's prefix of the form `__NAME__/`; empty if it has none.
inline std::string_view namespace_of(std::string_view key) {
  constexpr size_t kLongestName = 32;
  if (!key.starts_with("__")) return {};
  const size_t end = key.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789", 2);
  if (end == 2 || end > 2 + kLongestName || key.substr(end, 3) != "__/") return {};
  return key.substr(0, end + 3);
}

// Whether this key and value reserve a namespace.
inline bool is_namespace_marker(std::string_view key, std::string_view value) {
  return value == "reserved" && !key.empty() && namespace_of(key) == key;
}

}  // namespace greyctl

#endif  // GREY_CLI_IMPORT_NAMESPACES_H_
