#ifndef GREY_KERNEL_ENCRYPTION_DATA_KEY_SET_H_
#define GREY_KERNEL_ENCRYPTION_DATA_KEY_SET_H_

#include <atomic>
#include <cstdint>
#include <map>
#include <mutex>

#include "encryption/secret_key.h"
#include "grey/encryption.h"
#include "host/borrowed.h"

namespace greyd {

// Keys by id, as plugins use them. Any thread.
class DataKeySet final : public Borrowed<grey::DataKeys> {
 public:
  void add(uint64_t id, const SecretKey& key);
  // `id` must have been added.
  void activate(uint64_t id) { active_ = id; }
  // Whether derive_key() was ever called for a key that is not in the set.
  bool missed_a_key() const { return missed_a_key_; }

  uint64_t active_key() noexcept override { return active_; }
  grey::Status derive_key(uint64_t key_id, grey::ByteView salt, const char* purpose,
                          uint8_t* out) noexcept override;
  void fill_random(uint8_t* out, uint64_t size) noexcept override { secure_random(out, size); }

 private:
  const SecretKey* find(uint64_t id);

  std::mutex mutex_;
  std::map<uint64_t, const SecretKey> keys_;  // never erased, so pointers outlive the lock
  std::atomic<uint64_t> active_{0};
  std::atomic<bool> missed_a_key_{false};
};

}  // namespace greyd

#endif  // GREY_KERNEL_ENCRYPTION_DATA_KEY_SET_H_
