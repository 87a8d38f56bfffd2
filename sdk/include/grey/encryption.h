// Encryption at rest: the host's data keys, and the interfaces of plugins that store users' data.
#ifndef GREY_ENCRYPTION_H_
#define GREY_ENCRYPTION_H_

#include <cstdint>

#include "grey/bytes.h"
#include "grey/key_provider.h"
#include "grey/object.h"
#include "grey/status.h"

namespace grey {

// The node's data keys. Host::query() returns this exactly if encryption at rest is enabled, also
// in offline commands. A plugin must then encrypt all keys and values that it writes, and still
// read its plaintext files. Any thread; no method blocks.
class DataKeys : public Object {
 public:
  static constexpr char kInterfaceId[] = "grey.host.data_keys/1";

  // The id of the key for new data, which the plugin stores with that data. Ids are random and
  // never 0. A key is durable before it becomes active, and from SDK 1.3 is destroyed once
  // nothing uses it; see key_lifecycle.h. The call is cheap.
  virtual uint64_t active_key() noexcept = 0;

  // Writes kEncryptionKeyBytes bytes to `out`: HKDF-SHA256 of the data key, with `salt`, and with
  // `purpose` as the info. Use a new random salt for each file or writer.
  // `permission_denied`: this node has no such key. The data may be intact, so the plugin must not
  // treat it as corrupt, change it or delete it.
  virtual Status derive_key(uint64_t key_id, ByteView salt, const char* purpose,
                            uint8_t* out) noexcept = 0;

  // Cryptographically secure bytes for salts and nonces, which Host::random() does not provide.
  virtual void fill_random(uint8_t* out, uint64_t size) noexcept = 0;

 protected:
  ~DataKeys() = default;
};

// Bytes of files that hold users' data, or may still hold deleted data. Grows at the end only.
struct EncryptionUsage {
  uint32_t struct_size;  // set by the caller
  uint32_t rewriting;    // 1 while a rewrite is in progress
  uint64_t plaintext_bytes;
  uint64_t old_key_bytes;
  uint64_t active_key_bytes;
  char obstacle[512];  // what prevents a rewrite from finishing, and what to do; "" if nothing
};

// The methods of StorageEncryption and ConsensusEncryption. They are called only if encryption is
// enabled, between the plugin's start() and stop(), on a worker thread, one call at a time. They
// may block on files, but must not wait for an event loop.
class EncryptedFiles : public Object {
 public:
  // A file whose state is unknown counts as plaintext.
  virtual Status encryption_usage(EncryptionUsage* out) noexcept = 0;

  // Starts to replace all files that are plaintext or under an old key, in the background and at a
  // limited rate. It has no effect while a rewrite runs. A restart may end the rewrite.
  virtual Status start_rewrite() noexcept = 0;

 protected:
  ~EncryptedFiles() = default;
};

// A storage engine declares support for encryption by listing this in its descriptor's `provides`.
// The kernel refuses to enable encryption with any other engine.
class StorageEncryption : public EncryptedFiles {
 public:
  static constexpr char kInterfaceId[] = "grey.storage_encryption/1";

 protected:
  ~StorageEncryption() = default;
};

// The same for a consensus plugin and its log.
class ConsensusEncryption : public EncryptedFiles {
 public:
  static constexpr char kInterfaceId[] = "grey.consensus_encryption/1";

 protected:
  ~ConsensusEncryption() = default;
};

// Grows at the end only. All text is terminated.
struct KeyState {
  uint32_t struct_size;  // set by the caller
  uint32_t data_keys;    // including the active one
  uint64_t active_key;
  uint64_t active_since_unix_ms;
  uint64_t quarantine_bytes;  // all quarantined files; they are never rewritten
  char provider[32];
  char master_key[24];  // a fingerprint of 16 hexadecimal digits, which is not a secret
};

// Key administration, for the service. Host::query() returns it in a running node with encryption.
// The methods block, so call them on a worker thread.
class KeyRotation : public Object {
 public:
  static constexpr char kInterfaceId[] = "grey.host.key_rotation/1";

  virtual void key_state(KeyState* out) noexcept = 0;

  // Stores all data keys, with a new active one, under the provider's first key. `out` is the state
  // afterwards, with that key's fingerprint. A failure keeps the active key, and sets `error`.
  // If `dry_run` is 1, it only fetches the keys.
  virtual Status rotate_keys(uint32_t dry_run, KeyState* out, ErrorText* error) noexcept = 0;

  // Reports the host's latest periodic check, within about a second. It fails, and sets `error`, if
  // the provider's keys and the stored ring would not allow a restart. `out` has the fingerprint of
  // the provider's first key. If `refresh` is 1, an outdated check is repeated first.
  // With 2, a host from 0.5.0 on also returns `would_block` while that check is in progress.
  virtual Status check_keys(uint32_t refresh, KeyState* out, ErrorText* error) noexcept = 0;

 protected:
  ~KeyRotation() = default;
};

}  // namespace grey

#endif  // GREY_ENCRYPTION_H_
