#ifndef GREY_SERVICE_KV_ENCRYPTION_NODE_KEY_USES_H_
#define GREY_SERVICE_KV_ENCRYPTION_NODE_KEY_USES_H_

#include <span>

#include "encryption/directory_survey.h"
#include "grey/encryption.h"
#include "grey/key_lifecycle.h"

namespace grey::kv {

struct EncryptedStore {
  const char* name;
  EncryptedFiles* files;
};

// Reports the data keys that anything on this node needs. References are not counted.
class NodeKeyUses final : public DataKeyUser {
 public:
  // All are borrowed.
  struct Parts {
    Files* files = nullptr;
    DataKeys* keys = nullptr;
    std::span<const EncryptedStore> stores = {};
    const LoadedPlugins* plugins = nullptr;
    uint64_t oldest_pending_key = 0;  // no save of the access rules in progress uses an older one
    uint64_t quarantine_bytes = 0;    // as the host has measured it
  };

  explicit NodeKeyUses(const Parts& parts) : parts_(parts) {}

  Object* query(const char* /*interface_id*/) noexcept override { return nullptr; }
  void retain() noexcept override {}
  void release() noexcept override {}
  Status visit_key_uses(DataKeyVisitor* visitor) noexcept override;

 private:
  void visit_access_rules(DataKeyVisitor* visitor) const;
  Status visit_other_files(DataKeyVisitor* visitor) const;

  const Parts parts_;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_ENCRYPTION_NODE_KEY_USES_H_
