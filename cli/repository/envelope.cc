#include "repository/envelope.h"

#include <openssl/kdf.h>

#include <array>

#include "encoding.h"
#include "read_file.h"
#include "repository/digest.h"
#include "repository/key_file.h"

namespace greyctl::backups {
namespace {

constexpr std::string_view kPlainMagic = "GREYOBJ1";
constexpr std::string_view kEncryptedMagic = "GREYENC1";
constexpr size_t kKeyBytes = 32;
constexpr size_t kSaltBytes = 32;
constexpr size_t kTagBytes = 16;
constexpr size_t kPlainHeadBytes = kPlainMagic.size() + kSha256Bytes;
constexpr size_t kTagOffset = kEncryptedMagic.size() + kSaltBytes;
constexpr size_t kEncryptedHeadBytes = kTagOffset + kTagBytes;

int int_size(std::string_view bytes) {
  return static_cast<int>(bytes.size());
}

// HKDF-SHA256.
std::string derive_key(std::string_view secret, std::string_view salt, std::string_view purpose) {
  const std::unique_ptr<EVP_PKEY_CTX, decltype(&EVP_PKEY_CTX_free)> owner(
      EVP_PKEY_CTX_new_id(EVP_PKEY_HKDF, nullptr), EVP_PKEY_CTX_free);
  EVP_PKEY_CTX* context = owner.get();
  check_openssl(context != nullptr ? EVP_PKEY_derive_init(context) : 0);
  check_openssl(EVP_PKEY_CTX_set_hkdf_md(context, EVP_sha256()));
  check_openssl(EVP_PKEY_CTX_set1_hkdf_key(context, unsigned_data(secret), int_size(secret)));
  check_openssl(EVP_PKEY_CTX_set1_hkdf_salt(context, unsigned_data(salt), int_size(salt)));
  check_openssl(EVP_PKEY_CTX_add1_hkdf_info(context, unsigned_data(purpose), int_size(purpose)));
  std::string key(kKeyBytes, '\0');
  size_t size = key.size();
  check_openssl(EVP_PKEY_derive(context, reinterpret_cast<unsigned char*>(key.data()), &size));
  return key;
}

// Encrypts or decrypts the payload of `object` in place. False if the tag is wrong.
bool apply_gcm(std::string_view secret, std::string_view name, bool encrypt, std::string& object) {
  // Each object has its own key, so a fixed nonce is never reused.
  constexpr std::array<unsigned char, 12> kNonce{};
  const std::string key =
      derive_key(secret, object.substr(kEncryptedMagic.size(), kSaltBytes), "grey backup object");
  const std::unique_ptr<EVP_CIPHER_CTX, decltype(&EVP_CIPHER_CTX_free)> owner(EVP_CIPHER_CTX_new(),
                                                                              EVP_CIPHER_CTX_free);
  EVP_CIPHER_CTX* context = owner.get();
  check_openssl(context != nullptr ? 1 : 0);
  check_openssl(EVP_CipherInit_ex(context, EVP_aes_256_gcm(), nullptr, unsigned_data(key),
                                  kNonce.data(), encrypt ? 1 : 0));
  auto* tag = reinterpret_cast<unsigned char*>(object.data()) + kTagOffset;
  unsigned char* payload = tag + kTagBytes;
  const auto size = static_cast<int>(object.size() - kEncryptedHeadBytes);
  int written = 0;
  check_openssl(EVP_CipherUpdate(context, nullptr, &written, unsigned_data(name), int_size(name)));
  check_openssl(EVP_CipherUpdate(context, payload, &written, payload, size));
  if (!encrypt) check_openssl(EVP_CIPHER_CTX_ctrl(context, EVP_CTRL_GCM_SET_TAG, kTagBytes, tag));
  if (EVP_CipherFinal_ex(context, payload + size, &written) <= 0) return false;
  if (encrypt) check_openssl(EVP_CIPHER_CTX_ctrl(context, EVP_CTRL_GCM_GET_TAG, kTagBytes, tag));
  return true;
}

std::string object_checksum(std::string_view name, std::string_view payload) {
  return Sha256().add(name).add("\n").add(payload).finish();
}

}  // namespace

Envelope Envelope::from_key_file(const std::string& path) {
  const FileText file = read_file(path, 4096);
  const std::string subject = "the encryption key file '" + escape_for_display(path) + "'";
  if (!file.error.empty()) throw Failure(kUsage, "cannot read " + subject + ": " + file.error);
  std::vector<std::string> secrets = secrets_in_key_file(file.text);
  if (secrets.empty()) {
    throw Failure(kUsage, subject +
                              " must have at least 32 random bytes; create one with "
                              "'openssl rand -hex 32'");
  }
  Envelope envelope(secrets.front());
  envelope.candidates_ = std::move(secrets);
  return envelope;
}

bool Envelope::select_secret(const std::function<bool(const Envelope&)>& fits) {
  if (fits(*this)) return true;
  for (const std::string& candidate : candidates_) {
    if (!fits(Envelope(candidate))) continue;
    secret_ = candidate;
    return true;
  }
  return false;
}

std::string Envelope::key_check(std::string_view repository_id) const {
  return hex_of(derive_key(secret_, repository_id, "grey backup key check"));
}

std::string Envelope::wrap(const std::string& name, std::string_view payload) const {
  std::string object;
  object.reserve(kEncryptedHeadBytes + payload.size());
  if (!encrypts()) {
    object.append(kPlainMagic).append(object_checksum(name, payload)).append(payload);
    return object;
  }
  object.append(kEncryptedMagic).append(random_bytes(kSaltBytes)).append(kTagBytes, '\0');
  object.append(payload);
  check_openssl(apply_gcm(secret_, name, true, object) ? 1 : 0);
  return object;
}

std::string Envelope::unwrap(const std::string& name, std::string object) const {
  if (object.starts_with(encrypts() ? kPlainMagic : kEncryptedMagic)) {
    throw CorruptObject(name, encrypts() ? "is not encrypted, but an encryption key was given"
                                         : "is encrypted; pass --encryption-key-file");
  }
  const size_t head = encrypts() ? kEncryptedHeadBytes : kPlainHeadBytes;
  if (object.size() < head || !object.starts_with(encrypts() ? kEncryptedMagic : kPlainMagic)) {
    throw CorruptObject(name, "is corrupt: invalid header");
  }
  if (encrypts()) {
    if (!apply_gcm(secret_, name, false, object)) {
      throw CorruptObject(name, "is corrupt, or was encrypted with another key");
    }
  } else if (object.substr(kPlainMagic.size(), kSha256Bytes) !=
             object_checksum(name, std::string_view(object).substr(head))) {
    throw CorruptObject(name, "is corrupt: checksum mismatch");
  }
  object.erase(0, head);
  return object;
}

}  // namespace greyctl::backups
