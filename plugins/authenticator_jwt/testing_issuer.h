// Signs tokens for the tests.
#ifndef GREY_PLUGINS_AUTHENTICATOR_JWT_TESTING_ISSUER_H_
#define GREY_PLUGINS_AUTHENTICATOR_JWT_TESTING_ISSUER_H_

#include <openssl/bn.h>
#include <openssl/core_names.h>
#include <openssl/ec.h>
#include <openssl/evp.h>
#include <openssl/rsa.h>

#include <algorithm>
#include <boost/json/serialize.hpp>
#include <boost/json/value.hpp>
#include <memory>
#include <string>
#include <utility>

#include "grey/common/base64.h"

namespace grey::jwt {

inline std::string to_base64url(std::string_view bytes) {
  std::string text = to_base64(bytes);
  std::erase(text, '=');
  std::ranges::replace(text, '+', '-');
  std::ranges::replace(text, '/', '_');
  return text;
}

class TestKey {
 public:
  static TestKey rsa(std::string id, size_t bits = 2048) {
    return {std::move(id), EVP_PKEY_Q_keygen(nullptr, nullptr, "RSA", bits), true};
  }
  static TestKey p256(std::string id) {
    return {std::move(id), EVP_PKEY_Q_keygen(nullptr, nullptr, "EC", "P-256"), false};
  }

  boost::json::object jwk() const {
    if (is_rsa_) {
      return {{"kty", "RSA"},
              {"kid", id_},
              {"n", parameter(OSSL_PKEY_PARAM_RSA_N, 0)},
              {"e", parameter(OSSL_PKEY_PARAM_RSA_E, 0)}};
    }
    return {{"kty", "EC"},
            {"kid", id_},
            {"crv", "P-256"},
            {"x", parameter(OSSL_PKEY_PARAM_EC_PUB_X, 32)},
            {"y", parameter(OSSL_PKEY_PARAM_EC_PUB_Y, 32)}};
  }
  boost::json::object header() const {
    return {{"alg", is_rsa_ ? "RS256" : "ES256"}, {"kid", id_}};
  }

  std::string sign(const boost::json::object& claims) const {
    return sign(header(), boost::json::serialize(claims));
  }
  std::string sign(const boost::json::object& token_header, std::string_view claims) const {
    const std::string text =
        to_base64url(boost::json::serialize(token_header)) + '.' + to_base64url(claims);
    const std::unique_ptr<EVP_MD_CTX, void (*)(EVP_MD_CTX*)> context(EVP_MD_CTX_new(),
                                                                     EVP_MD_CTX_free);
    std::string signature(1024, '\0');
    size_t size = signature.size();
    auto* bytes = reinterpret_cast<unsigned char*>(signature.data());
    EVP_DigestSignInit(context.get(), nullptr, EVP_sha256(), nullptr, key_.get());
    EVP_DigestSign(context.get(), bytes, &size, reinterpret_cast<const unsigned char*>(text.data()),
                   text.size());
    if (is_rsa_) return text + '.' + to_base64url(signature.substr(0, size));
    const unsigned char* der = bytes;
    const std::unique_ptr<ECDSA_SIG, void (*)(ECDSA_SIG*)> pair(
        d2i_ECDSA_SIG(nullptr, &der, static_cast<long>(size)), ECDSA_SIG_free);
    return text + '.' +
           to_base64url(big_endian(ECDSA_SIG_get0_r(pair.get()), 32) +
                        big_endian(ECDSA_SIG_get0_s(pair.get()), 32));
  }

 private:
  TestKey(std::string id, EVP_PKEY* key, bool is_rsa)
      : id_(std::move(id)), key_(key, EVP_PKEY_free), is_rsa_(is_rsa) {}

  static std::string big_endian(const BIGNUM* number, int width) {
    if (width == 0) width = BN_num_bytes(number);
    std::string bytes(static_cast<size_t>(width), '\0');
    BN_bn2binpad(number, reinterpret_cast<unsigned char*>(bytes.data()), width);
    return bytes;
  }
  std::string parameter(const char* name, int width) const {
    BIGNUM* number = nullptr;
    EVP_PKEY_get_bn_param(key_.get(), name, &number);
    const std::string bytes = big_endian(number, width);
    BN_free(number);
    return to_base64url(bytes);
  }

  std::string id_;
  std::shared_ptr<EVP_PKEY> key_;
  bool is_rsa_;
};

inline std::string key_set_text(std::initializer_list<boost::json::object> keys) {
  return boost::json::serialize(
      boost::json::object{{"keys", boost::json::array(keys.begin(), keys.end())}});
}

}  // namespace grey::jwt

#endif  // GREY_PLUGINS_AUTHENTICATOR_JWT_TESTING_ISSUER_H_
