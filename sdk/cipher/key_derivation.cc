#include "grey/cipher/key_derivation.h"

#include <openssl/core_names.h>
#include <openssl/crypto.h>
#include <openssl/kdf.h>
#include <openssl/params.h>

#include <cstring>
#include <memory>

#include "grey/key_provider.h"
#include "openssl_check.h"

namespace grey::cipher {
namespace {

// RocksDB's threads derive keys, and end only after the exit handlers have run. OpenSSL must still
// be there to free their state. Only the first initialization in a process can ask for that.
[[maybe_unused]] const int kOpenSslOutlivesThreads =
    OPENSSL_init_crypto(OPENSSL_INIT_NO_ATEXIT, nullptr);

OSSL_PARAM octets(const char* name, const void* data, uint64_t size) {
  return OSSL_PARAM_construct_octet_string(name, const_cast<void*>(size == 0 ? "" : data), size);
}

}  // namespace

void hkdf_sha256(ByteView key, ByteView salt, const char* info, uint8_t* out) {
  static EVP_KDF* const algorithm = EVP_KDF_fetch(nullptr, "HKDF", nullptr);
  const std::unique_ptr<EVP_KDF_CTX, decltype(&EVP_KDF_CTX_free)> context(
      EVP_KDF_CTX_new(algorithm), EVP_KDF_CTX_free);
  char digest[] = "SHA256";
  const OSSL_PARAM parameters[] = {
      OSSL_PARAM_construct_utf8_string(OSSL_KDF_PARAM_DIGEST, digest, 0),
      octets(OSSL_KDF_PARAM_KEY, key.data, key.size),
      octets(OSSL_KDF_PARAM_SALT, salt.data, salt.size),
      octets(OSSL_KDF_PARAM_INFO, info, std::strlen(info)), OSSL_PARAM_construct_end()};
  require(context && EVP_KDF_derive(context.get(), out, kEncryptionKeyBytes, parameters) == 1,
          "derive a key with HKDF-SHA256");
}

}  // namespace grey::cipher
