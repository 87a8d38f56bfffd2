#include "access/secrets.h"

#include <openssl/rand.h>
#include <openssl/sha.h>

namespace grey::kv {

// The host's Random is seeded in tests, so it is not used for secrets.
std::string make_secret() {
  TokenHash bytes{};
  if (RAND_priv_bytes(bytes.data(), static_cast<int>(bytes.size())) != 1) return "";
  return std::string(kSecretPrefix) + to_hex(bytes);
}

bool is_secret(std::string_view text) {
  return text.size() == kSecretPrefix.size() + 2 * TokenHash().size() &&
         text.starts_with(kSecretPrefix) &&
         text.find_first_not_of(kSecretDigits, kSecretPrefix.size()) == std::string_view::npos;
}

TokenHash sha256(std::string_view bytes) {
  TokenHash hash{};
  SHA256(reinterpret_cast<const uint8_t*>(bytes.data()), bytes.size(), hash.data());
  return hash;
}

std::string to_hex(const TokenHash& bytes) {
  std::string text;
  for (const uint8_t byte : bytes)
    text.append({kSecretDigits[byte / 16], kSecretDigits[byte % 16]});
  return text;
}

}  // namespace grey::kv
