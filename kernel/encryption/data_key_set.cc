#include "encryption/data_key_set.h"

#include "grey/cipher/key_derivation.h"

namespace greyd {
namespace {

constexpr size_t kMaxKeyPurposes = 64;

}  // namespace

void DataKeySet::add(uint64_t id, const SecretKey& key) {
  const std::lock_guard lock(mutex_);
  keys_.try_emplace(id, Entry{key, ++added_});
}

void DataKeySet::erase(uint64_t id) {
  const std::lock_guard lock(mutex_);
  keys_.erase(id);
}

void DataKeySet::activate(uint64_t id) {
  const std::lock_guard lock(mutex_);
  advance_to(id);
}

void DataKeySet::advance_to(uint64_t id) {
  const uint64_t order = keys_.at(id).order;
  if (order <= active_order_) return;
  active_order_ = order;
  active_ = id;
}

std::vector<std::string> DataKeySet::purposes() {
  const std::lock_guard lock(mutex_);
  return {purposes_.begin(), purposes_.end()};
}

grey::Status DataKeySet::derive_key(uint64_t key_id, grey::ByteView salt, const char* purpose,
                                    uint8_t* out) noexcept {
  std::unique_lock lock(mutex_);
  const auto found = keys_.find(key_id);
  if (found == keys_.end()) {
    missed_a_key_ = true;
    return grey::make_status(grey::StatusCode::permission_denied,
                             "the data key is not in this node's key ring");
  }
  const SecretKey key = found->second.key;
  advance_to(key_id);
  if (!purposes_.contains(purpose)) {
    purposes_.emplace(purposes_.size() < kMaxKeyPurposes ? purpose : "");
  }
  lock.unlock();
  grey::cipher::hkdf_sha256(key.view(), salt, purpose, out);
  return grey::ok_status();
}

}  // namespace greyd
