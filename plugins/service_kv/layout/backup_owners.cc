#include "layout/backup_owners.h"

#include <algorithm>
#include <map>
#include <set>
#include <string_view>
#include <utility>

#include "layout/field_codec.h"

namespace grey::kv {
namespace {

constexpr uint8_t kBackupOwnerVersion = 1;
constexpr char kBackupOwnerPrefix[] = "backup-owner/";

struct BackupOwner {
  std::string identity;  // empty if the record cannot be decoded
  uint64_t since_ms = 0;
};

constexpr auto kBackupOwnerFields = [](auto& codec, Is<BackupOwner> auto& owner) {
  codec.constant(kBackupOwnerVersion);
  codec(owner.identity, owner.since_ms);
};

BackupOwner decode_backup_owner(std::string_view record) {
  BackupOwner owner;
  return decode_fields(view_of(record), kBackupOwnerFields, &owner) ? owner : BackupOwner{};
}

void evict_backup_owner(ControlState* state) {
  using Records = std::set<std::pair<uint64_t, std::string>>;  // time and key
  std::map<std::string, Records> by_identity;
  size_t count = 0;
  for (auto next = state->others.lower_bound(kBackupOwnerPrefix);
       next != state->others.end() && next->first.starts_with(kBackupOwnerPrefix); ++next) {
    const BackupOwner owner = decode_backup_owner(next->second);
    by_identity[owner.identity].emplace(owner.since_ms, next->first);
    ++count;
  }
  if (count <= kMaxBackupOwners) return;
  const auto largest = std::ranges::max_element(
      by_identity, {}, [](const auto& each) { return each.second.size(); });
  state->others.erase(largest->second.begin()->second);
}

}  // namespace

std::string backup_owner_of(const ControlState& state, const std::string& name) {
  const auto found = state.others.find(kBackupOwnerPrefix + name);
  return found == state.others.end() ? "" : decode_backup_owner(found->second).identity;
}

void set_backup_owner(const std::string& name, const std::string& identity, uint64_t now_ms,
                      ControlState* state) {
  state->others[kBackupOwnerPrefix + name] =
      encode_fields(kBackupOwnerFields, BackupOwner{identity, now_ms});
  evict_backup_owner(state);
}

bool erase_backup_owner(const std::string& name, ControlState* state) {
  return state->others.erase(kBackupOwnerPrefix + name) != 0;
}

}  // namespace grey::kv
