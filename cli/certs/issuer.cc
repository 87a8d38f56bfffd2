#include "certs/issuer.h"

#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/rand.h>
#include <openssl/x509v3.h>

#include <array>
#include <boost/asio/ip/address.hpp>

#include "clock.h"
#include "failure.h"

namespace greyctl {
namespace {

using namespace grey::credentials;

constexpr uint64_t kAuthorityDays = 3653;  // ten years
// The clocks of machines differ, and a new certificate is used at once.
constexpr uint64_t kSlackMs = 3'600'000;
constexpr size_t kLongestCommonName = 64;  // RFC 5280

// OpenSSL fails here only when memory or randomness do.
void require(bool done) {
  if (!done) throw Failure(kFailed, "OpenSSL: " + last_openssl_error("out of memory"));
}

template <typename Write>
std::string to_pem(Write write) {
  const std::unique_ptr<BIO, FreeWith<BIO_free_all>> text(BIO_new(BIO_s_mem()));
  require(text && write(text.get()) == 1);
  char* data = nullptr;
  const long size = BIO_get_mem_data(text.get(), &data);
  return std::string(data, static_cast<size_t>(size));
}

std::string pem_of(X509* certificate) {
  return to_pem([&](BIO* text) { return PEM_write_bio_X509(text, certificate); });
}

std::string pem_of(EVP_PKEY* key) {
  return to_pem([&](BIO* text) {
    return PEM_write_bio_PrivateKey(text, key, nullptr, nullptr, 0, nullptr, nullptr);
  });
}

KeyPtr new_key() {
  KeyPtr key(EVP_EC_gen("P-256"));
  require(key != nullptr);
  return key;
}

void set_random_serial(X509* certificate) {
  const std::unique_ptr<BIGNUM, FreeWith<BN_free>> number(BN_new());
  require(number && BN_rand(number.get(), 127, BN_RAND_TOP_ONE, BN_RAND_BOTTOM_ANY) == 1);
  require(BN_to_ASN1_INTEGER(number.get(), X509_get_serialNumber(certificate)) != nullptr);
}

// Version 3, without names, extensions and signature.
X509Ptr blank(EVP_PKEY* key, uint64_t days, uint64_t now_ms) {
  X509Ptr certificate(X509_new());
  require(certificate != nullptr);
  X509* const made = certificate.get();
  set_random_serial(made);
  require(X509_set_version(made, X509_VERSION_3) == 1 && X509_set_pubkey(made, key) == 1);
  ASN1_TIME_set(X509_getm_notBefore(made), static_cast<time_t>((now_ms - kSlackMs) / 1000));
  ASN1_TIME_set(X509_getm_notAfter(made), static_cast<time_t>((now_ms + days * kDayMs) / 1000));
  return certificate;
}

void set_common_name(X509* made, const std::string& common_name) {
  require(X509_NAME_add_entry_by_txt(X509_get_subject_name(made), "CN", MBSTRING_UTF8,
                                     reinterpret_cast<const uint8_t*>(common_name.c_str()), -1, -1,
                                     0) == 1);
}

// `value` as openssl.cnf would have it.
void extend(X509* certificate, X509* issuer, int nid, const std::string& value) {
  X509V3_CTX context;
  X509V3_set_ctx(&context, issuer, certificate, nullptr, nullptr, 0);
  const std::unique_ptr<X509_EXTENSION, FreeWith<X509_EXTENSION_free>> extension(
      X509V3_EXT_conf_nid(nullptr, &context, nid, value.c_str()));
  require(extension && X509_add_ext(certificate, extension.get(), -1) == 1);
}

// "DNS:node-1.grey.internal,IP:10.0.0.1"
std::string alternative_names(const std::vector<std::string>& names) {
  std::string text;
  for (const std::string& name : names) {
    boost::system::error_code not_an_address;
    (void)boost::asio::ip::make_address(name, not_an_address);
    text += (text.empty() ? "" : ",") + std::string(not_an_address ? "DNS:" : "IP:") + name;
  }
  return text;
}

// A long host name stands among the alternative names; its first label has room here, too.
std::string common_name_of(const std::string& name) {
  return name.size() <= kLongestCommonName ? name : name.substr(0, name.find('.'));
}

}  // namespace

PemPair Issuer::create(uint64_t now_ms) {
  // Authorities of one name are hard to tell apart, for people and for OpenSSL.
  std::array<uint8_t, 4> random = {};
  require(RAND_bytes(random.data(), random.size()) == 1);
  std::string name = "Grey CA ";
  for (const uint8_t byte : random) {
    name += "0123456789abcdef"[byte >> 4];
    name += "0123456789abcdef"[byte & 15];
  }
  const KeyPtr key = new_key();
  const X509Ptr certificate = blank(key.get(), kAuthorityDays, now_ms);
  X509* const made = certificate.get();
  set_common_name(made, name);
  require(X509_set_issuer_name(made, X509_get_subject_name(made)) == 1);
  extend(made, made, NID_basic_constraints, "critical,CA:TRUE");
  extend(made, made, NID_key_usage, "critical,keyCertSign,cRLSign");
  extend(made, made, NID_subject_key_identifier, "hash");
  require(X509_sign(made, key.get(), EVP_sha256()) > 0);
  return {pem_of(made), pem_of(key.get())};
}

Issuer::Issuer(const PemPair& files, uint64_t now_ms) {
  CredentialError error = {"security.tls.cert_file", ""};
  for (const X509Ptr& one : parse_certificates(files.certificate, &error.message)) {
    authority_ = Credentials::make({pem_of(one.get()), files.key, {}, {}}, {}, {now_ms}, &error);
    if (authority_) break;
  }
  const bool is_key = error.key == "security.tls.key_file";
  if (!authority_) throw Failure(kFailed, (is_key ? "ca.key " : "ca.crt ") + error.message);
  if (X509_check_ca(authority_->certificate()) != 1) {
    throw Failure(kFailed, "ca.crt is not a CA certificate (CA:TRUE)");
  }
}

PemPair Issuer::issue(const Subject& subject, uint64_t days, uint64_t now_ms) const {
  const auto describe = [&subject, issuer = authority_->certificate()](X509* made) {
    set_common_name(made, common_name_of(subject.names.front()));
    // Nodes dial one another, so they are clients as well.
    extend(made, issuer, NID_ext_key_usage,
           subject.is_client ? "clientAuth" : "serverAuth,clientAuth");
    if (!subject.is_client) {
      extend(made, issuer, NID_subject_alt_name, alternative_names(subject.names));
    }
  };
  return sign(describe, days, now_ms);
}

PemPair Issuer::renew(const X509* previous, uint64_t days, uint64_t now_ms) const {
  const auto describe = [previous](X509* made) {
    require(X509_set_subject_name(made, X509_get_subject_name(previous)) == 1);
    for (const int nid : {NID_ext_key_usage, NID_subject_alt_name}) {
      const int index = X509_get_ext_by_NID(previous, nid, -1);
      if (index >= 0) require(X509_add_ext(made, X509_get_ext(previous, index), -1) == 1);
    }
  };
  return sign(describe, days, now_ms);
}

bool Issuer::has_signed(X509* certificate) const {
  const bool is_valid = X509_verify(certificate, authority_->key()) == 1;
  ERR_clear_error();
  return is_valid;
}

PemPair Issuer::sign(const std::function<void(X509*)>& describe, uint64_t days,
                     uint64_t now_ms) const {
  if (now_ms + days * kDayMs > info().expires_ms) {
    throw Failure(kFailed, "the CA in ca.crt expires on " + date_text(info().expires_ms) +
                               ", before the new certificates would; reduce --days or create a new "
                               "CA in another directory");
  }
  const KeyPtr key = new_key();
  const X509Ptr certificate = blank(key.get(), days, now_ms);
  X509* const made = certificate.get();
  X509* const issuer = authority_->certificate();
  require(X509_set_issuer_name(made, X509_get_subject_name(issuer)) == 1);
  extend(made, issuer, NID_basic_constraints, "critical,CA:FALSE");
  extend(made, issuer, NID_key_usage, "critical,digitalSignature");
  extend(made, issuer, NID_subject_key_identifier, "hash");
  if (X509_get0_subject_key_id(issuer)) {
    extend(made, issuer, NID_authority_key_identifier, "keyid");
  }
  describe(made);
  require(X509_sign(made, authority_->key(), EVP_sha256()) > 0);
  return {pem_of(made), pem_of(key.get())};
}

}  // namespace greyctl
