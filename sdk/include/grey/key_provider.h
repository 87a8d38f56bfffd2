// The plugin kind "key_provider": the source of the master key for encryption at rest.
#ifndef GREY_KEY_PROVIDER_H_
#define GREY_KEY_PROVIDER_H_

#include <cstdint>

#include "grey/object.h"
#include "grey/status.h"

namespace grey {

inline constexpr uint32_t kEncryptionKeyBytes = 32;
inline constexpr uint32_t kMaxMasterKeys = 16;

class MasterKeyReceiver : public Handler {
 public:
  // `key` is borrowed, and has kEncryptionKeyBytes bytes.
  virtual void on_master_key(const uint8_t* key) noexcept = 0;

 protected:
  ~MasterKeyReceiver() = default;
};

// The kernel creates and starts a key provider before it writes to the data directory and before
// all other plugins, also for offline commands. The provider's descriptor therefore has no `needs`,
// and it may use only the host's config(), log(), clock() and random(). It completes drain() and
// stop() before they return.
class KeyProvider : public Object {
 public:
  static constexpr char kInterfaceId[] = "grey.key_provider/1";

  // Reads the keys from their source, without caching, and passes 1 to kMaxMasterKeys of them to
  // `receiver` before it returns: the current key first, then earlier ones that may still be in
  // use. On failure it passes none, and `error` names the source and the cause. Neither `error` nor
  // the log may contain key material.
  //
  // It is called at the start, for rotations and for periodic checks, on any thread, one call at a
  // time. It may block for a bounded time. `invalid_argument`: the keys or options are malformed.
  virtual Status fetch_keys(MasterKeyReceiver* receiver, ErrorText* error) noexcept = 0;

 protected:
  ~KeyProvider() = default;
};

}  // namespace grey

#endif  // GREY_KEY_PROVIDER_H_
