// Below feature level 4, clients could store ordinary keys under the prefix that versioned
// keyspaces have since. This tells them from a keyspace's records (docs/formats/keyspaces.md).
#ifndef GREY_COMMON_RESERVED_KEYS_H_
#define GREY_COMMON_RESERVED_KEYS_H_

#include <cstdint>
#include <functional>
#include <set>
#include <string>
#include <string_view>

#include "grey/common/keyspace_names.h"
#include "grey/glue/wire.h"

namespace grey {

// It replaces kKeyspacesBegin. It is no longer, and keeps the hash tag.
inline constexpr std::string_view kRenamedKeysBegin = "__renamed__/{";

// `key` begins with kKeyspacesBegin.
inline std::string renamed_key(std::string_view key) {
  return std::string(kRenamedKeysBegin).append(key.substr(kKeyspacesBegin.size()));
}

// The root of a keyspace that `key` begins with, or empty.
inline std::string_view keyspace_root_of(std::string_view key) {
  if (!is_keyspace_key(key)) return {};
  const std::string_view root = key.substr(0, key.find('}') + 1);
  return !root.empty() && is_keyspace_name(keyspace_name(root)) ? root : std::string_view();
}

// Never false for a keyspace's record, and never true for a value of printable text. The first 16
// bytes of the value suffice.
inline bool may_be_keyspace_record(std::string_view key, std::string_view value) {
  constexpr uint64_t kRevisionLimit = uint64_t{1} << 61;
  constexpr uint8_t kLastPhase = 3;
  const std::string_view root = keyspace_root_of(key);
  if (root.empty()) return false;
  const std::string_view rest = key.substr(root.size());
  if (rest.starts_with('#')) return rest.size() == 1 + sizeof(int64_t) && value.empty();
  if (value.size() < 2 * sizeof(uint64_t)) return false;
  WireReader reader(view_of(value));
  if (rest.empty()) return reader.number<uint8_t>() == 1 && reader.number<uint8_t>() <= kLastPhase;
  const auto created = reader.number<uint64_t>();
  const auto modified = reader.number<uint64_t>();
  return rest.starts_with('/') && created != 0 && created <= modified && modified < kRevisionLimit;
}

// Recognizes the records of keyspaces in a backup, where each keyspace's root comes first.
class BackupKeyspaces {
 public:
  BackupKeyspaces() = default;
  // `version` is that of the greyd that wrote the backup.
  explicit BackupKeyspaces(std::string_view version)
      : can_have_any_(!version.starts_with("0.1.") && !version.starts_with("0.2.")) {}

  // For each item, in the backup's order.
  bool is_record(std::string_view key, std::string_view value) {
    if (!can_have_any_ || !may_be_keyspace_record(key, value)) return false;
    const std::string_view root = keyspace_root_of(key);
    if (key == root) roots_.emplace(root);
    return roots_.contains(root);
  }

 private:
  bool can_have_any_ = false;
  std::set<std::string, std::less<>> roots_;
};

}  // namespace grey

#endif  // GREY_COMMON_RESERVED_KEYS_H_
