#include "key_set.h"

#include <openssl/bn.h>
#include <openssl/core_names.h>
#include <openssl/ec.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/param_build.h>

#include <algorithm>
#include <boost/json/value.hpp>
#include <utility>

#include "jose_encoding.h"

namespace grey::jwt {
namespace {

constexpr int kMinRsaBits = 2048;
constexpr int kMaxRsaBits = 8192;
constexpr int kMaxRsaExponentBits = 64;
constexpr size_t kP256Bytes = 32;

template <typename Type>
using Owned = std::unique_ptr<Type, void (*)(Type*)>;

const unsigned char* bytes_of(std::string_view text) {
  return reinterpret_cast<const unsigned char*>(text.data());
}

Owned<BIGNUM> big_number(std::string_view bytes) {
  return {BN_bin2bn(bytes_of(bytes), static_cast<int>(bytes.size()), nullptr), BN_free};
}

std::string binary_member(const boost::json::object& key, std::string_view name) {
  return from_base64url(string_member(key, name).value_or("")).value_or("");
}

std::shared_ptr<EVP_PKEY> public_key(const char* type, OSSL_PARAM_BLD* builder) {
  const Owned<OSSL_PARAM> parameters(OSSL_PARAM_BLD_to_param(builder), OSSL_PARAM_free);
  const Owned<EVP_PKEY_CTX> context(EVP_PKEY_CTX_new_from_name(nullptr, type, nullptr),
                                    EVP_PKEY_CTX_free);
  EVP_PKEY* key = nullptr;
  if (!parameters || !context || EVP_PKEY_fromdata_init(context.get()) != 1 ||
      EVP_PKEY_fromdata(context.get(), &key, EVP_PKEY_PUBLIC_KEY, parameters.get()) != 1) {
    return nullptr;
  }
  return {key, EVP_PKEY_free};
}

std::shared_ptr<EVP_PKEY> rsa_key(const boost::json::object& key) {
  const Owned<BIGNUM> modulus = big_number(binary_member(key, "n"));
  const Owned<BIGNUM> exponent = big_number(binary_member(key, "e"));
  const Owned<OSSL_PARAM_BLD> builder(OSSL_PARAM_BLD_new(), OSSL_PARAM_BLD_free);
  if (!modulus || !exponent || !builder) return nullptr;
  const int bits = BN_num_bits(modulus.get());
  const int exponent_bits = BN_num_bits(exponent.get());
  // With the exponent 1, a padded hash would be its own signature.
  const bool is_sound = bits >= kMinRsaBits && bits <= kMaxRsaBits && exponent_bits >= 2 &&
                        exponent_bits <= kMaxRsaExponentBits && BN_is_odd(exponent.get()) == 1;
  if (!is_sound ||
      OSSL_PARAM_BLD_push_BN(builder.get(), OSSL_PKEY_PARAM_RSA_N, modulus.get()) != 1 ||
      OSSL_PARAM_BLD_push_BN(builder.get(), OSSL_PKEY_PARAM_RSA_E, exponent.get()) != 1) {
    return nullptr;
  }
  return public_key("RSA", builder.get());
}

// OpenSSL refuses a point that is not on the curve.
std::shared_ptr<EVP_PKEY> p256_key(const boost::json::object& key) {
  const std::string x = binary_member(key, "x");
  const std::string y = binary_member(key, "y");
  const std::string point = '\x04' + x + y;  // uncompressed
  const Owned<OSSL_PARAM_BLD> builder(OSSL_PARAM_BLD_new(), OSSL_PARAM_BLD_free);
  if (string_member(key, "crv") != "P-256" || x.size() != kP256Bytes || y.size() != kP256Bytes ||
      !builder ||
      OSSL_PARAM_BLD_push_utf8_string(builder.get(), OSSL_PKEY_PARAM_GROUP_NAME, "P-256", 0) != 1 ||
      OSSL_PARAM_BLD_push_octet_string(builder.get(), OSSL_PKEY_PARAM_PUB_KEY, point.data(),
                                       point.size()) != 1) {
    return nullptr;
  }
  return public_key("EC", builder.get());
}

// Nothing for a key that is not meant for one of the supported signatures.
std::optional<Algorithm> algorithm_of_key(const boost::json::object& key) {
  const auto type = string_member(key, "kty");
  if (type != "RSA" && type != "EC") return std::nullopt;
  const Algorithm algorithm = type == "RSA" ? Algorithm::rs256 : Algorithm::es256;
  if (key.contains("alg") && algorithm_named(string_member(key, "alg").value_or("")) != algorithm) {
    return std::nullopt;
  }
  if (key.contains("use") && string_member(key, "use") != "sig") return std::nullopt;
  if (key.contains("key_ops") && !is_or_contains(key.at("key_ops"), "verify")) return std::nullopt;
  return algorithm;
}

// A token has the two numbers side by side, and OpenSSL expects DER. Empty if it is malformed.
std::string ecdsa_signature_as_der(std::string_view signature) {
  const Owned<ECDSA_SIG> pair(ECDSA_SIG_new(), ECDSA_SIG_free);
  if (signature.size() != 2 * kP256Bytes || !pair) return "";
  Owned<BIGNUM> r = big_number(signature.substr(0, kP256Bytes));
  Owned<BIGNUM> s = big_number(signature.substr(kP256Bytes));
  if (!r || !s || ECDSA_SIG_set0(pair.get(), r.release(), s.release()) != 1) return "";
  std::string der(2 * kP256Bytes + 8, '\0');
  auto* end = reinterpret_cast<unsigned char*>(der.data());
  const int size = i2d_ECDSA_SIG(pair.get(), &end);
  return size > 0 ? der.substr(0, static_cast<size_t>(size)) : "";
}

bool is_signed_by(EVP_PKEY* key, std::string_view text, std::string_view signature) {
  const Owned<EVP_MD_CTX> context(EVP_MD_CTX_new(), EVP_MD_CTX_free);
  const bool is_valid =
      context && EVP_DigestVerifyInit(context.get(), nullptr, EVP_sha256(), nullptr, key) == 1 &&
      EVP_DigestVerify(context.get(), bytes_of(signature), signature.size(), bytes_of(text),
                       text.size()) == 1;
  ERR_clear_error();
  return is_valid;
}

}  // namespace

std::optional<Algorithm> algorithm_named(std::string_view name) {
  if (name == "RS256") return Algorithm::rs256;
  if (name == "ES256") return Algorithm::es256;
  return std::nullopt;
}

std::optional<KeySet> KeySet::parse(std::string_view text, std::string* error) {
  const std::optional<boost::json::object> document = parse_object(text);
  const boost::json::value* keys = document ? document->if_contains("keys") : nullptr;
  if (!keys || !keys->is_array() || keys->get_array().size() > kMaxKeys) {
    *error = !document ? "it is not a JSON object"
             : keys && keys->is_array()
                 ? "it has more than 256 keys"
                 : "it is not a JSON Web Key Set: the array \"keys\" is missing";
    return std::nullopt;
  }
  KeySet set;
  for (const boost::json::value& entry : keys->get_array()) {
    const boost::json::object* key = entry.if_object();
    const std::optional<Algorithm> algorithm = key ? algorithm_of_key(*key) : std::nullopt;
    if (!algorithm) continue;
    std::shared_ptr<EVP_PKEY> parsed =
        algorithm == Algorithm::rs256 ? rsa_key(*key) : p256_key(*key);
    if (!parsed) continue;
    set.keys_.push_back(
        {*algorithm, std::optional<std::string>(string_member(*key, "kid")), std::move(parsed)});
  }
  ERR_clear_error();
  set.usable_count_ = set.keys_.size();
  set.skipped_count_ = keys->get_array().size() - set.usable_count_;
  return set;
}

void KeySet::note_removed_keys(const KeySet& previous) {
  for (const Key& old : previous.keys_) {
    const auto is_same = [&old](const Key& key) {
      return key.id == old.id && EVP_PKEY_eq(key.key.get(), old.key.get()) == 1;
    };
    if (keys_.size() == usable_count_ + kMaxKeys) break;
    if (std::ranges::none_of(keys_, is_same)) keys_.push_back(old);
  }
  ERR_clear_error();
}

KeySet::Signature KeySet::verify(Algorithm algorithm, std::optional<std::string_view> key_id,
                                 std::string_view signed_text, std::string_view signature) const {
  const std::string encoded =
      algorithm == Algorithm::es256 ? ecdsa_signature_as_der(signature) : std::string(signature);
  size_t tried = 0;
  for (size_t index = 0; index < keys_.size(); ++index) {
    const Key& key = keys_[index];
    if (key.algorithm != algorithm || (key_id && key.id && *key.id != *key_id)) continue;
    if (is_signed_by(key.key.get(), signed_text, encoded)) {
      return index < usable_count_ ? Signature::valid : Signature::removed_key;
    }
    if (++tried == kMaxTriedKeys) break;
  }
  return tried == 0 ? Signature::no_key : Signature::invalid;
}

}  // namespace grey::jwt
