// An authority of one's own, and the certificates that it signs.
#ifndef GREY_CLI_CERTS_ISSUER_H_
#define GREY_CLI_CERTS_ISSUER_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "grey/credentials/credentials.h"

namespace greyctl {

struct PemPair {
  std::string certificate;
  std::string key;
};

struct Subject {
  // A node's: host names and addresses, the first of which is also its common name. A client's: one
  // name of any kind, which is its common name alone.
  std::vector<std::string> names;
  bool is_client = false;
};

// Immutable. All times are those of the clock, in milliseconds since 1970.
class Issuer {
 public:
  // A new authority for ten years, with a name that no other one has.
  static PemPair create(uint64_t now_ms);

  // What ca.crt and ca.key hold. Of several certificates the one whose key it is counts. Throws
  // Failure when there is none, or when it is of no use now.
  Issuer(const PemPair& files, uint64_t now_ms);

  // Throws Failure when the authority would expire before the certificate.
  PemPair issue(const Subject& subject, uint64_t days, uint64_t now_ms) const;
  // Likewise, with a new key and the subject, alternative names and purposes of `previous`.
  PemPair renew(const X509* previous, uint64_t days, uint64_t now_ms) const;
  bool has_signed(X509* certificate) const;

  const grey::credentials::CertificateInfo& info() const { return authority_->info(); }

 private:
  // `describe` adds the names and purposes.
  PemPair sign(const std::function<void(X509*)>& describe, uint64_t days, uint64_t now_ms) const;

  std::shared_ptr<const grey::credentials::Credentials> authority_;
};

}  // namespace greyctl

#endif  // GREY_CLI_CERTS_ISSUER_H_
