// The destruction of unused data keys, and the record of key changes. Since SDK 1.3.
#ifndef GREY_KEY_LIFECYCLE_H_
#define GREY_KEY_LIFECYCLE_H_

#include <cstdint>

#include "grey/object.h"
#include "grey/status.h"

namespace grey {

// All texts are borrowed until the call returns. `path` only names the file for the operator.
class DataKeyVisitor {
 public:
  virtual void uses_key(const char* path, uint64_t key_id) noexcept = 0;
  // The file may use this key and every later one. The id 0 stands for all keys.
  virtual void uses_keys_since(const char* path, uint64_t key_id) noexcept = 0;
  // `reason` says what cannot be examined, and what the operator can do about it.
  virtual void keep_all_keys(const char* reason) noexcept = 0;
  // The report includes all data whose purpose in DataKeys::derive_key() begins with `prefix`. The
  // host keeps all keys if any plugin has used a purpose that no report includes.
  virtual void includes_purposes(const char* prefix) noexcept = 0;

 protected:
  ~DataKeyVisitor() = default;
};

// Optional: query() on StorageEncryption and ConsensusEncryption may return it. The node destroys
// no data key unless both do. It is called like the methods of EncryptedFiles.
class DataKeyUser : public Object {
 public:
  static constexpr char kInterfaceId[] = "grey.data_key_user/1";

  // Reports every key that the plugin needs, or would need after a power loss. **The host
  // permanently destroys all others**, except the key that was active before the call and later
  // ones. So include writers that have called active_key() but have stored nothing yet, and
  // unknown files in the plugin's directory. Sync a directory after listing it, so that a deleted
  // file cannot reappear. A failure keeps all keys.
  virtual Status visit_key_uses(DataKeyVisitor* visitor) noexcept = 0;

 protected:
  ~DataKeyUser() = default;
};

class KeyChangeVisitor {
 public:
  // `generation` increases with each change. The texts are borrowed, and hold no secret.
  virtual void key_change(uint64_t generation, const char* operation,
                          const char* description) noexcept = 0;

 protected:
  ~KeyChangeVisitor() = default;
};

// For the service. Host::query() returns it in a running node with encryption. The methods block,
// so call them on a worker thread.
class KeyLifecycle : public Object {
 public:
  static constexpr char kInterfaceId[] = "grey.host.key_lifecycle/1";

  // Calls `user`, which must report on the whole node, and destroys the old keys that it omits.
  // Sets `reason` to why an old key remains, or to "". Returns `would_block` if the destruction is
  // still in progress after about a second, and otherwise ok.
  virtual Status destroy_unused_keys(DataKeyUser* user, ErrorText* reason) noexcept = 0;

  // Visits the changes that were not acknowledged, oldest first. They survive a crash.
  virtual void visit_key_changes(KeyChangeVisitor* visitor) noexcept = 0;
  // Forgets the changes up to `generation`. After a crash, they may be visited again.
  virtual void acknowledge_key_changes(uint64_t generation) noexcept = 0;

 protected:
  ~KeyLifecycle() = default;
};

}  // namespace grey

#endif  // GREY_KEY_LIFECYCLE_H_
