// An issuer's public keys, read from a JSON Web Key Set (RFC 7517).
#ifndef GREY_PLUGINS_AUTHENTICATOR_JWT_KEY_SET_H_
#define GREY_PLUGINS_AUTHENTICATOR_JWT_KEY_SET_H_

#include <openssl/types.h>

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace grey::jwt {

enum class Algorithm { rs256, es256 };

// Nothing for any other algorithm, such as "none" or "HS256".
std::optional<Algorithm> algorithm_named(std::string_view name);

// Immutable, so all threads share it.
class KeySet {
 public:
  static constexpr size_t kMaxKeys = 256;
  // A token costs at most this many signature checks, also if it names no key.
  static constexpr size_t kMaxTriedKeys = 8;

  enum class Signature { valid, invalid, no_key, removed_key };

  // Skips the keys of other types and uses, and RSA keys below 2,048 bits. Nothing, with `error`
  // set, if the text is no key set.
  static std::optional<KeySet> parse(std::string_view text, std::string* error);

  // Remembers the keys that `previous` has had and this set lacks, up to kMaxKeys of the latest.
  void note_removed_keys(const KeySet& previous);

  size_t size() const { return usable_count_; }
  size_t skipped() const { return skipped_count_; }
  // Each key serves exactly one algorithm. Without `key_id`, all keys of the algorithm are tried.
  Signature verify(Algorithm algorithm, std::optional<std::string_view> key_id,
                   std::string_view signed_text, std::string_view signature) const;

 private:
  struct Key {
    Algorithm algorithm;
    std::optional<std::string> id;
    std::shared_ptr<EVP_PKEY> key;
  };

  std::vector<Key> keys_;  // the usable ones, then the removed ones
  size_t usable_count_ = 0;
  size_t skipped_count_ = 0;
};

}  // namespace grey::jwt

#endif  // GREY_PLUGINS_AUTHENTICATOR_JWT_KEY_SET_H_
