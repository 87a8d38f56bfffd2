#ifndef GREY_CIPHER_OPENSSL_CHECK_H_
#define GREY_CIPHER_OPENSSL_CHECK_H_

#include <cstdio>
#include <cstdlib>

namespace grey::cipher {

// For calls that fail only without memory or with a broken OpenSSL installation. Continuing could
// store plaintext, or report intact data as corrupt.
inline void require(bool succeeded, const char* action) {
  if (succeeded) return;
  std::fprintf(stderr, "encryption at rest: cannot %s\n", action);
  std::abort();
}

}  // namespace grey::cipher

#endif  // GREY_CIPHER_OPENSSL_CHECK_H_
