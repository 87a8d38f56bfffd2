#ifndef GREY_KERNEL_ENCRYPTION_DATA_KEY_SET_H_
#define GREY_KERNEL_ENCRYPTION_DATA_KEY_SET_H_

#include <atomic>
#include <cstdint>
#include <map>
#include <mutex>
#include <set>
#include <string>
#include <vector>

#include "encryption/secret_key.h"
#include "grey/encryption.h"
#include "host/borrowed.h"

namespace greyd {

// Keys by id, as plugins use them. Any thread.
//
// The active key is never older than a key that data uses, because a file that records only its
// oldest key must not receive an older one. So deriving from a later key activates that key.
class DataKeySet final : public Borrowed<grey::DataKeys> {
 public:
  // Add the oldest key first.
  void add(uint64_t id, const SecretKey& key);
  // `id` must not be active.
  void erase(uint64_t id);
  // `id` must have been added.
  void activate(uint64_t id);
  // Those of all calls of derive_key(). If there are too many, "" stands for the rest.
  std::vector<std::string> purposes();
  // Whether derive_key() was ever called for a key that is not in the set.
  bool missed_a_key() const { return missed_a_key_; }

  uint64_t active_key() noexcept override { return active_; }
  grey::Status derive_key(uint64_t key_id, grey::ByteView salt, const char* purpose,
                          uint8_t* out) noexcept override;
  void fill_random(uint8_t* out, uint64_t size) noexcept override { secure_random(out, size); }

 private:
  struct Entry {
    SecretKey key;
    uint64_t order = 0;
  };

  void advance_to(uint64_t id);  // with `mutex_` held

  std::mutex mutex_;
  std::map<uint64_t, Entry> keys_;
  uint64_t added_ = 0;
  uint64_t active_order_ = 0;
  std::set<std::string, std::less<>> purposes_;
  std::atomic<uint64_t> active_{0};
  std::atomic<bool> missed_a_key_{false};
};

}  // namespace greyd

#endif  // GREY_KERNEL_ENCRYPTION_DATA_KEY_SET_H_
