// What one node reports about its encryption at rest.
#ifndef GREY_SERVICE_KV_ENCRYPTION_NODE_STATE_H_
#define GREY_SERVICE_KV_ENCRYPTION_NODE_STATE_H_

#include <string>
#include <vector>

#include "grey/encryption.h"

namespace grey::kv {

inline constexpr char kEncryptionIsOff[] =
    "encryption is off; set security.encryption.key_provider and restart the node";

struct NodeEncryptionState {
  void add(const EncryptionUsage& usage) {
    plaintext_bytes += usage.plaintext_bytes;
    old_key_bytes += usage.old_key_bytes;
    active_key_bytes += usage.active_key_bytes;
    rewriting = rewriting || usage.rewriting != 0;
    add_obstacle(usage.obstacle);
  }
  void add_obstacle(const std::string& text) {
    if (!text.empty()) obstacle += (obstacle.empty() ? "" : "; ") + text;
  }

  std::string error = {};  // if it is set, the state is unknown
  bool is_enabled = false;
  KeyState keys = {};
  uint64_t plaintext_bytes = 0;
  uint64_t old_key_bytes = 0;
  uint64_t active_key_bytes = 0;
  uint64_t unknown_bytes = 0;
  std::vector<std::string> unknown_files = {};  // the first few
  std::string old_keys_reason = {};
  bool rewriting = false;
  std::string obstacle = {};
  std::string key_problem = {};
  std::string pending_master_key = {};
  bool is_key_check_pending = false;
  bool has_systemd_credentials = false;
};

struct NodeRotation {
  std::string error = {};  // empty on success
  KeyState before = {};
  KeyState after = {};
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_ENCRYPTION_NODE_STATE_H_
