// What all connections of one kind have in common: protocol, ciphers, credentials, who is verified.
#ifndef GREY_PLUGINS_TRANSPORT_TLS_TLS_CONTEXT_H_
#define GREY_PLUGINS_TRANSPORT_TLS_TLS_CONTEXT_H_

#include <openssl/ssl.h>

#include <memory>
#include <string>

#include "grey/credentials/credentials.h"
#include "grey/loop.h"

namespace grey::tls {

using credentials::Credentials;

enum class Verify { nobody, whoever_shows, everybody };

struct TlsPolicy {
  bool is_server = true;
  // Of the other side's certificate, by tls.ca_file.
  Verify verify = Verify::nobody;
  bool shows_certificate = true;  // a server always does
  // Between nodes: the newest protocol only, and an application protocol that no client speaks.
  bool is_peer = false;
  bool offers_http2 = false;      // to clients, beside HTTP/1.1
  uint64_t expired_grace_ms = 0;  // of the other side's certificate
};

// Whether `chain`, from index `first`, holds a certificate that is not a root. May be null.
bool has_intermediates(STACK_OF(X509) * chain, int first);

// Immutable; any thread. Outlived by none of its sessions.
class TlsContext {
 public:
  // `clock` is borrowed.
  TlsContext(const TlsPolicy& policy, std::shared_ptr<const Credentials> credentials, Clock* clock);

  SSL_CTX* get() const { return context_.get(); }
  const TlsPolicy& policy() const { return policy_; }
  const Credentials& credentials() const { return *credentials_; }
  uint64_t now_ms() const { return clock_->wall_ms(); }

  // Whether the other side's certificate is believed by these credentials, its own or newer ones:
  // empty, or why not, as a text that goes on from "shows a certificate that ".
  std::string judge(const Credentials& by, X509* shown, STACK_OF(X509) * chain) const;

 private:
  const TlsPolicy policy_;
  const std::shared_ptr<const Credentials> credentials_;
  Clock* const clock_;
  std::unique_ptr<SSL_CTX, credentials::FreeWith<SSL_CTX_free>> context_;
};

}  // namespace grey::tls

#endif  // GREY_PLUGINS_TRANSPORT_TLS_TLS_CONTEXT_H_
