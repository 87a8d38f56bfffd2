// Which identity a backup repository's chain and status belong to: the control state's records
// `backup-owner/NAME` (docs/formats/control-state.md).
#ifndef GREY_SERVICE_KV_LAYOUT_BACKUP_OWNERS_H_
#define GREY_SERVICE_KV_LAYOUT_BACKUP_OWNERS_H_

#include <cstddef>
#include <cstdint>
#include <string>

#include "layout/control_state.h"

namespace grey::kv {

inline constexpr uint32_t kBackupOwnerLevel = 5;  // the feature level
inline constexpr size_t kMaxBackupOwners = 64;

// What a request does with a repository. Its name is also the id of its chain.
struct RepositoryUse {
  std::string name;
  bool claims = false;  // the client becomes the owner if there is none
};

// Empty if there is none.
std::string backup_owner_of(const ControlState& state, const std::string& name);
// At the limit, the identity with the most records loses its oldest, so no client can displace
// another by claiming many names.
void set_backup_owner(const std::string& name, const std::string& identity, uint64_t now_ms,
                      ControlState* state);
// Returns whether there was one.
bool erase_backup_owner(const std::string& name, ControlState* state);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_LAYOUT_BACKUP_OWNERS_H_
