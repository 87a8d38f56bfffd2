#ifndef GREY_KERNEL_ENCRYPTION_SECRET_KEY_H_
#define GREY_KERNEL_ENCRYPTION_SECRET_KEY_H_

#include <array>
#include <cstdint>
#include <string>

#include "grey/bytes.h"
#include "grey/key_provider.h"

namespace greyd {

// A master key or a data key. The destructor erases it.
struct SecretKey {
  std::array<uint8_t, grey::kEncryptionKeyBytes> bytes{};

  SecretKey() = default;
  explicit SecretKey(const uint8_t* source);
  SecretKey(const SecretKey&) = default;
  SecretKey& operator=(const SecretKey&) = default;
  ~SecretKey();

  grey::ByteView view() const { return {bytes.data(), bytes.size()}; }
  // Identifies the key without revealing it. Never 0.
  uint64_t fingerprint() const;
};

// 16 hexadecimal digits, in the order of the stored bytes.
std::string fingerprint_text(uint64_t fingerprint);

// Aborts if the operating system has no randomness.
void secure_random(uint8_t* out, uint64_t size);

}  // namespace greyd

#endif  // GREY_KERNEL_ENCRYPTION_SECRET_KEY_H_
