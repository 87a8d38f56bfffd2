#ifndef GREY_KERNEL_ENCRYPTION_KEY_USES_H_
#define GREY_KERNEL_ENCRYPTION_KEY_USES_H_

#include <map>
#include <string>
#include <vector>

#include "grey/key_lifecycle.h"

namespace greyd {

struct UnusedKeys {
  std::vector<uint64_t> ids = {};
  std::string reason = {};  // why another old key must stay; empty if there is none
};

// Decides from the plugins' reports which data keys nothing needs. Any doubt keeps all keys.
class KeyUses final : public grey::DataKeyVisitor {
 public:
  void uses_key(const char* path, uint64_t key_id) noexcept override;
  void uses_keys_since(const char* path, uint64_t key_id) noexcept override;
  void keep_all_keys(const char* reason) noexcept override;
  void includes_purposes(const char* prefix) noexcept override { prefixes_.emplace_back(prefix); }

  // `ids` are the ring's, oldest first. `active_key` was active before the reports began.
  // `purposes` are those for which plugins have derived keys.
  UnusedKeys unused(const std::vector<uint64_t>& ids, uint64_t active_key,
                    const std::vector<std::string>& purposes) const;

 private:
  std::string reason_to_keep_all(const std::vector<uint64_t>& ids,
                                 const std::vector<std::string>& purposes) const;

  // One path for each key id.
  std::map<uint64_t, std::string> exact_;
  std::map<uint64_t, std::string> since_;
  std::vector<std::string> prefixes_;
  std::string keeps_all_;  // the first reason
};

}  // namespace greyd

#endif  // GREY_KERNEL_ENCRYPTION_KEY_USES_H_
