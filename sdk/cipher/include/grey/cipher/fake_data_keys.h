#ifndef GREY_CIPHER_FAKE_DATA_KEYS_H_
#define GREY_CIPHER_FAKE_DATA_KEYS_H_

#include <atomic>
#include <cstdint>
#include <cstring>
#include <mutex>
#include <random>

#include "grey/cipher/key_derivation.h"
#include "grey/encryption.h"

namespace grey::cipher {

// Predictable data keys, for tests only. Objects with different seeds share no key. References are
// not counted.
class FakeDataKeys final : public DataKeys {
 public:
  explicit FakeDataKeys(uint32_t seed = 1)
      : first_((uint64_t{seed} << 32) + 1), active_(first_), random_(seed) {}

  void rotate() { ++active_; }

  Object* query(const char* interface_id) noexcept override {
    return std::strcmp(interface_id, kInterfaceId) == 0 ? this : nullptr;
  }
  void retain() noexcept override {}
  void release() noexcept override {}

  uint64_t active_key() noexcept override { return active_; }

  Status derive_key(uint64_t key_id, ByteView salt, const char* purpose,
                    uint8_t* out) noexcept override {
    if (key_id < first_ || key_id > active_) {
      return make_status(StatusCode::permission_denied, "the data key is unknown");
    }
    uint8_t key[kEncryptionKeyBytes] = {};
    std::memcpy(key, &key_id, sizeof key_id);
    hkdf_sha256({key, sizeof key}, salt, purpose, out);
    return ok_status();
  }

  void fill_random(uint8_t* out, uint64_t size) noexcept override {
    const std::lock_guard lock(mutex_);
    for (uint64_t i = 0; i < size; ++i) out[i] = static_cast<uint8_t>(random_());
  }

 private:
  uint64_t first_;
  std::atomic<uint64_t> active_;
  std::mutex mutex_;
  std::mt19937 random_;
};

}  // namespace grey::cipher

#endif  // GREY_CIPHER_FAKE_DATA_KEYS_H_
