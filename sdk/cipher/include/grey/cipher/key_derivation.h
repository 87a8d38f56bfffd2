#ifndef GREY_CIPHER_KEY_DERIVATION_H_
#define GREY_CIPHER_KEY_DERIVATION_H_

#include <cstdint>

#include "grey/bytes.h"

namespace grey::cipher {

// HKDF-SHA256 (RFC 5869). Writes kEncryptionKeyBytes bytes to `out`.
void hkdf_sha256(ByteView key, ByteView salt, const char* info, uint8_t* out);

}  // namespace grey::cipher

#endif  // GREY_CIPHER_KEY_DERIVATION_H_
