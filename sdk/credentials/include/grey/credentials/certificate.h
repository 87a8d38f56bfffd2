// One X.509 certificate, and what it says of its owner.
#ifndef GREY_CREDENTIALS_CERTIFICATE_H_
#define GREY_CREDENTIALS_CERTIFICATE_H_

#include <openssl/x509.h>

#include <array>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

namespace grey::credentials {

template <auto kFree>
struct FreeWith {
  template <typename T>
  void operator()(T* object) const {
    kFree(object);
  }
};
using X509Ptr = std::unique_ptr<X509, FreeWith<X509_free>>;

struct CertificateInfo {
  // Its DNS and IP names; without a DNS name, its common name, too. Lower case, addresses in their
  // usual form.
  std::vector<std::string> names;
  std::string common_name;  // as in grey/certificate_subject.h
  std::string subject;  // "CN=node-1.grey.internal, O=Grey"
  std::string issuer;
  uint64_t begins_ms = 0;  // since 1970; 0: before
  uint64_t expires_ms = 0;
  std::array<uint8_t, 32> fingerprint = {};  // SHA-256 of the certificate
};

CertificateInfo describe_certificate(X509* certificate);
std::string fingerprint_text(const CertificateInfo& info);  // in hex

// All certificates of a PEM file's text, in order; other blocks are skipped. Empty with `error`
// filled when there is none or one cannot be read.
std::vector<X509Ptr> parse_certificates(const std::string& pem, std::string* error);

uint64_t time_ms(const ASN1_TIME* time);  // since 1970; 0: before

// "2027-01-31 12:00 UTC"
std::string date_text(uint64_t ms);

// What OpenSSL said last on this thread, or `otherwise`. Forgets it.
std::string last_openssl_error(const std::string& otherwise);

}  // namespace grey::credentials

#endif  // GREY_CREDENTIALS_CERTIFICATE_H_
