// The names of versioned keyspaces (grey/kv_versioned.h), and the keys that are reserved for
// them.
#ifndef GREY_COMMON_KEYSPACE_NAMES_H_
#define GREY_COMMON_KEYSPACE_NAMES_H_

#include <algorithm>
#include <string>
#include <string_view>

namespace grey {

inline constexpr std::string_view kKeyspacesBegin = "__keyspace__/{";
inline constexpr std::string_view kKeyspacesEnd = "__keyspace__/|";
inline constexpr char kKeyspaceNameRule[] =
    "a keyspace name has 1 to 63 lower-case letters, digits, '-', '_' and '.'";

inline bool is_keyspace_key(std::string_view key) {
  return key.starts_with(kKeyspacesBegin);
}

inline bool is_keyspace_name(std::string_view name) {
  constexpr size_t kMaxNameBytes = 63;
  const auto is_allowed = [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || c == '-' || c == '_' || c == '.';
  };
  return !name.empty() && name.size() <= kMaxNameBytes && std::ranges::all_of(name, is_allowed);
}

// The name is the hash tag, so all keys of a keyspace are in one shard.
inline std::string keyspace_root(std::string_view name) {
  return std::string(kKeyspacesBegin).append(name) + '}';
}

inline std::string_view keyspace_name(std::string_view root) {
  return root.substr(kKeyspacesBegin.size(), root.size() - kKeyspacesBegin.size() - 1);
}

}  // namespace grey

#endif  // GREY_COMMON_KEYSPACE_NAMES_H_
