#include "encryption/secret_key.h"

#include <openssl/crypto.h>
#include <sys/random.h>

#include <algorithm>
#include <cerrno>
#include <cinttypes>
#include <cstdio>
#include <cstdlib>

#include "grey/cipher/key_derivation.h"
#include "grey/glue/wire.h"

namespace greyd {

SecretKey::SecretKey(const uint8_t* source) {
  std::copy_n(source, bytes.size(), bytes.begin());
}

SecretKey::~SecretKey() {
  OPENSSL_cleanse(bytes.data(), bytes.size());
}

uint64_t SecretKey::fingerprint() const {
  SecretKey derived;
  grey::cipher::hkdf_sha256(view(), {nullptr, 0}, "grey master key fingerprint",
                            derived.bytes.data());
  return std::max<uint64_t>(grey::WireReader(derived.view()).number<uint64_t>(), 1);
}

std::string fingerprint_text(uint64_t fingerprint) {
  char text[17];
  std::snprintf(text, sizeof(text), "%016" PRIx64, __builtin_bswap64(fingerprint));
  return text;
}

// Not buffered: the clones of a virtual machine would share the buffer, and repeat nonces.
void secure_random(uint8_t* out, uint64_t size) {
  for (uint64_t done = 0; done < size;) {
    const ssize_t got = ::getrandom(out + done, size - done, 0);
    if (got < 0 && errno == EINTR) continue;
    if (got <= 0) {
      std::perror("encryption at rest: getrandom");
      std::abort();
    }
    done += static_cast<uint64_t>(got);
  }
}

}  // namespace greyd
