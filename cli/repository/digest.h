// Hashes and random ids.
#ifndef GREY_CLI_REPOSITORY_DIGEST_H_
#define GREY_CLI_REPOSITORY_DIGEST_H_

#include <openssl/evp.h>

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

namespace greyctl::backups {

inline constexpr size_t kSha256Bytes = 32;

class Sha256 {
 public:
  Sha256();
  Sha256& add(std::string_view bytes);
  // The raw digest. Nothing may be added afterwards.
  std::string finish();

 private:
  std::unique_ptr<EVP_MD_CTX, decltype(&EVP_MD_CTX_free)> context_;
};

// Throws Failure unless `result` is OpenSSL's code for success.
void check_openssl(int result);

inline const unsigned char* unsigned_data(std::string_view bytes) {
  return reinterpret_cast<const unsigned char*>(bytes.data());
}

std::string hex_of(std::string_view bytes);
// Whether `text` is exactly `digits` lowercase hexadecimal digits.
bool is_hex(std::string_view text, size_t digits);

std::string random_bytes(size_t count);
// Never 0.
uint64_t random_id();

}  // namespace greyctl::backups

#endif  // GREY_CLI_REPOSITORY_DIGEST_H_
