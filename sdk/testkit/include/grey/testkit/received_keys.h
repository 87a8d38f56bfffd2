// Records the keys that a key provider passes on.
#ifndef GREY_TESTKIT_RECEIVED_KEYS_H_
#define GREY_TESTKIT_RECEIVED_KEYS_H_

#include <string>
#include <vector>

#include "grey/key_provider.h"

namespace grey::testkit {

struct ReceivedKeys final : MasterKeyReceiver {
  void on_master_key(const uint8_t* key) noexcept override {
    constexpr char kDigits[] = "0123456789abcdef";
    raw.emplace_back(key, key + kEncryptionKeyBytes);
    hex.emplace_back();
    for (uint32_t i = 0; i < kEncryptionKeyBytes; ++i) {
      hex.back().append({kDigits[key[i] >> 4], kDigits[key[i] & 15]});
    }
  }

  std::vector<std::string> raw;
  std::vector<std::string> hex;  // in lower case
};

}  // namespace grey::testkit

#endif  // GREY_TESTKIT_RECEIVED_KEYS_H_
