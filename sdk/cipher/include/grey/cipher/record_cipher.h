// Authenticated encryption of records and small files; docs/formats/encryption.md has the format.
#ifndef GREY_CIPHER_RECORD_CIPHER_H_
#define GREY_CIPHER_RECORD_CIPHER_H_

#include <cstdint>
#include <memory>
#include <string>

#include "grey/encryption.h"

namespace grey::cipher {

// An encrypted record is a header (key id, salt, nonce), the ciphertext and a tag.
inline constexpr uint64_t kHeaderBytes = 36;
inline constexpr uint64_t kTagBytes = 16;
inline constexpr uint64_t kOverheadBytes = kHeaderBytes + kTagBytes;

// The id of an encrypted record's data key, or 0 if the record is too short.
uint64_t key_id_of(ByteView record);

// AES-256-GCM under keys that are derived from the host's data keys. Salts and nonces are random,
// so nothing repeats when a file is reused or a disk image is restored. Use an object on one thread
// at a time.
class RecordCipher {
 public:
  // Both arguments are borrowed. A record can be decrypted only for the same `purpose`.
  RecordCipher(DataKeys* keys, const char* purpose);
  ~RecordCipher();
  RecordCipher(const RecordCipher&) = delete;
  RecordCipher& operator=(const RecordCipher&) = delete;

  // Writes `plaintext.size + kOverheadBytes` bytes to `out`, under the active key. `associated` is
  // authenticated, but not stored. To encrypt in place, put the plaintext at `out + kHeaderBytes`.
  void encrypt(ByteView plaintext, ByteView associated, uint8_t* out);
  std::string encrypt(ByteView plaintext, ByteView associated);

  // Writes `record.size - kOverheadBytes` bytes to `out`, which may be `record.data +
  // kHeaderBytes`. `permission_denied`: the key is unknown. `corruption`: the record is not
  // authentic. Verify a checksum of the record first, or a corrupt key id looks like an unknown
  // key.
  Status decrypt(ByteView record, ByteView associated, uint8_t* out);
  Status decrypt(ByteView record, ByteView associated, std::string* out);

 private:
  struct State;
  std::unique_ptr<State> state_;
};

}  // namespace grey::cipher

#endif  // GREY_CIPHER_RECORD_CIPHER_H_
