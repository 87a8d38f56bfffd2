#include "encryption/data_key_set.h"

#include "grey/cipher/key_derivation.h"

namespace greyd {

void DataKeySet::add(uint64_t id, const SecretKey& key) {
  const std::lock_guard lock(mutex_);
  keys_.try_emplace(id, key);
}

const SecretKey* DataKeySet::find(uint64_t id) {
  const std::lock_guard lock(mutex_);
  const auto found = keys_.find(id);
  return found == keys_.end() ? nullptr : &found->second;
}

grey::Status DataKeySet::derive_key(uint64_t key_id, grey::ByteView salt, const char* purpose,
                                    uint8_t* out) noexcept {
  const SecretKey* key = find(key_id);
  if (!key) {
    missed_a_key_ = true;
    return grey::make_status(grey::StatusCode::permission_denied,
                             "the data key is not in this node's key ring");
  }
  grey::cipher::hkdf_sha256(key->view(), salt, purpose, out);
  return grey::ok_status();
}

}  // namespace greyd
