#include "repository/digest.h"

#include <openssl/rand.h>

#include <cstring>

#include "failure.h"

namespace greyctl::backups {

void check_openssl(int result) {
  if (result <= 0) throw Failure(kFailed, "an OpenSSL operation failed; check its configuration");
}

Sha256::Sha256() : context_(EVP_MD_CTX_new(), EVP_MD_CTX_free) {
  check_openssl(context_ ? EVP_DigestInit_ex(context_.get(), EVP_sha256(), nullptr) : 0);
}

Sha256& Sha256::add(std::string_view bytes) {
  check_openssl(EVP_DigestUpdate(context_.get(), bytes.data(), bytes.size()));
  return *this;
}

std::string Sha256::finish() {
  std::string digest(kSha256Bytes, '\0');
  auto* out = reinterpret_cast<unsigned char*>(digest.data());
  check_openssl(EVP_DigestFinal_ex(context_.get(), out, nullptr));
  return digest;
}

std::string hex_of(std::string_view bytes) {
  constexpr std::string_view kDigits = "0123456789abcdef";
  std::string text;
  for (const char byte : bytes) {
    text += kDigits[static_cast<unsigned char>(byte) >> 4];
    text += kDigits[static_cast<unsigned char>(byte) & 15];
  }
  return text;
}

bool is_hex(std::string_view text, size_t digits) {
  return text.size() == digits && text.find_first_not_of("0123456789abcdef") == text.npos;
}

std::string random_bytes(size_t count) {
  std::string bytes(count, '\0');
  auto* out = reinterpret_cast<unsigned char*>(bytes.data());
  check_openssl(RAND_bytes(out, static_cast<int>(count)));
  return bytes;
}

uint64_t random_id() {
  uint64_t id = 0;
  while (id == 0) std::memcpy(&id, random_bytes(sizeof id).data(), sizeof id);
  return id;
}

}  // namespace greyctl::backups
