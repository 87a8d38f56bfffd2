#include "encryption/file_cipher.h"

#include <openssl/crypto.h>
#include <openssl/evp.h>

#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <utility>

namespace grey::rocks {
namespace {

constexpr size_t kAesBlockBytes = 16;
constexpr size_t kBytesPerCipherUpdate = size_t{1} << 30;  // OpenSSL takes sizes as int

// OpenSSL fails only without memory or if its installation is broken. An error status would make
// intact tables look corrupt.
void require_cipher(bool succeeded) {
  if (succeeded) return;
  std::fputs("encryption at rest: OpenSSL cannot run AES-256-CTR\n", stderr);
  std::abort();
}

void update_cipher(EVP_CIPHER_CTX* context, const char* in, size_t size, char* out) {
  for (size_t done = 0; done < size; done += kBytesPerCipherUpdate) {
    const auto piece = static_cast<int>(std::min(kBytesPerCipherUpdate, size - done));
    int written = 0;
    require_cipher(EVP_EncryptUpdate(context, reinterpret_cast<uint8_t*>(out + done), &written,
                                     reinterpret_cast<const uint8_t*>(in + done), piece) == 1);
  }
}

}  // namespace

CipherContexts::CipherContexts() : algorithm_(EVP_CIPHER_fetch(nullptr, "AES-256-CTR", nullptr)) {
  require_cipher(algorithm_ != nullptr);
}

CipherContexts::~CipherContexts() {
  for (Slot& slot : slots_) EVP_CIPHER_CTX_free(slot.context);
  EVP_CIPHER_free(algorithm_);
}

CipherContexts::Slot& CipherContexts::own_slot() {
  static std::atomic<size_t> threads{0};
  thread_local const size_t number = threads++;
  return slots_[number % slots_.size()];
}

EVP_CIPHER_CTX* CipherContexts::take() {
  EVP_CIPHER_CTX* context = own_slot().context.exchange(nullptr);
  if (context) return context;
  context = EVP_CIPHER_CTX_new();
  require_cipher(context &&
                 EVP_EncryptInit_ex2(context, algorithm_, nullptr, nullptr, nullptr) == 1);
  return context;
}

void CipherContexts::put_back(EVP_CIPHER_CTX* context) {
  EVP_CIPHER_CTX_free(own_slot().context.exchange(context));
}

FileCipher::FileCipher(std::shared_ptr<CipherContexts> contexts) : contexts_(std::move(contexts)) {}

FileCipher::~FileCipher() {
  OPENSSL_cleanse(key_.data(), key_.size());
}

Status FileCipher::derive_key(DataKeys* keys, const FileHeader& header) {
  return keys->derive_key(header.key_id, {header.salt.data(), header.salt.size()},
                          "grey rocksdb file", key_.data());
}

void FileCipher::apply(uint64_t offset, const rocksdb::Slice& in, char* out) const {
  std::array<uint8_t, kAesBlockBytes> counter{};
  const uint64_t block = offset / kAesBlockBytes;
  for (size_t i = 0; i < sizeof(block); ++i) {
    counter[kAesBlockBytes - 1 - i] = static_cast<uint8_t>(block >> (8 * i));
  }
  EVP_CIPHER_CTX* context = contexts_->take();
  require_cipher(EVP_EncryptInit_ex2(context, nullptr, key_.data(), counter.data(), nullptr) == 1);
  std::array<char, kAesBlockBytes> skipped{};
  update_cipher(context, skipped.data(), offset % kAesBlockBytes, skipped.data());
  update_cipher(context, in.data(), in.size(), out);
  contexts_->put_back(context);
}

}  // namespace grey::rocks
