// AES-256-CTR at any offset of a file.
#ifndef GREY_PLUGINS_STORAGE_ROCKSDB_ENCRYPTION_FILE_CIPHER_H_
#define GREY_PLUGINS_STORAGE_ROCKSDB_ENCRYPTION_FILE_CIPHER_H_

#include <openssl/types.h>

#include <array>
#include <atomic>
#include <memory>

#include "encryption/file_header.h"
#include "grey/encryption.h"

namespace grey::rocks {

// Reusable OpenSSL contexts, about one per thread. They are not thread-local, because RocksDB's
// threads exit after OpenSSL has been cleaned up. Any thread; lock-free.
class CipherContexts {
 public:
  CipherContexts();
  ~CipherContexts();
  CipherContexts(const CipherContexts&) = delete;
  CipherContexts& operator=(const CipherContexts&) = delete;

  EVP_CIPHER_CTX* take();
  void put_back(EVP_CIPHER_CTX* context);

 private:
  struct alignas(64) Slot {
    std::atomic<EVP_CIPHER_CTX*> context{nullptr};
  };
  Slot& own_slot();

  EVP_CIPHER* algorithm_;
  std::array<Slot, 256> slots_;
};

class FileCipher {
 public:
  explicit FileCipher(std::shared_ptr<CipherContexts> contexts);
  ~FileCipher();
  FileCipher(const FileCipher&) = default;
  FileCipher& operator=(const FileCipher&) = delete;

  // Must succeed before apply(). Fails as DataKeys::derive_key does.
  Status derive_key(DataKeys* keys, const FileHeader& header);
  // Encrypts or decrypts the bytes at `offset` of the contents. `out` may be `in`. Any thread.
  void apply(uint64_t offset, const rocksdb::Slice& in, char* out) const;

 private:
  std::shared_ptr<CipherContexts> contexts_;
  std::array<uint8_t, kEncryptionKeyBytes> key_{};
};

}  // namespace grey::rocks

#endif  // GREY_PLUGINS_STORAGE_ROCKSDB_ENCRYPTION_FILE_CIPHER_H_
