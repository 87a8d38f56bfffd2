#include "tls_context.h"

#include <cassert>
#include <string_view>

#include "tls_session.h"

namespace grey::tls {
namespace {

// Application protocols as TLS writes them: each behind its length (RFC 7301).
constexpr std::string_view kPeerProtocol = "\x0bgrey-peer/1";
constexpr std::string_view kClientProtocol = "\x08http/1.1";
constexpr std::string_view kGrpcProtocols = "\x02h2\x08http/1.1";

// With these and nothing else an old key does not open what was recorded (forward secrecy).
constexpr char kCiphers[] = "ECDHE+AESGCM:ECDHE+CHACHA20";
constexpr char kGroups[] = "X25519:P-256:P-384:P-521:X448";  // TLS 1.2 also needs the keys' curves

const uint8_t* bytes_of(std::string_view text) {
  return reinterpret_cast<const uint8_t*>(text.data());
}

// A client may leave its protocol open, a node may not: so nobody can pass a client's connection
// off as a node's, nor the other way round.
int choose_protocol(SSL*, const uint8_t** out, uint8_t* out_size, const uint8_t* offered,
                    unsigned int size, void* context) {
  const TlsPolicy& policy = static_cast<TlsContext*>(context)->policy();
  const std::string_view own = policy.is_peer        ? kPeerProtocol
                               : policy.offers_http2 ? kGrpcProtocols
                                                     : kClientProtocol;
  uint8_t* chosen = nullptr;
  const int found = SSL_select_next_proto(&chosen, out_size, bytes_of(own),
                                          static_cast<unsigned int>(own.size()), offered, size);
  *out = chosen;
  return found == OPENSSL_NPN_NEGOTIATED ? SSL_TLSEXT_ERR_OK : SSL_TLSEXT_ERR_ALERT_FATAL;
}

// A ticket does not hold the client's intermediate certificates, so a session resumed from it could
// not be verified again after a reload. TLS 1.2 promises a ticket before the client's chain is
// known; such a ticket is marked, and then ignored.
int mark_ticket(SSL* ssl, void*) {
  if (!has_intermediates(SSL_get_peer_cert_chain(ssl), 0)) return 1;
  return SSL_SESSION_set1_ticket_appdata(SSL_get_session(ssl), "chain", 5);
}

SSL_TICKET_RETURN check_ticket(SSL*, SSL_SESSION* session, const unsigned char*, size_t,
                               SSL_TICKET_STATUS status, void*) {
  if (status != SSL_TICKET_SUCCESS && status != SSL_TICKET_SUCCESS_RENEW) {
    return SSL_TICKET_RETURN_IGNORE_RENEW;
  }
  void* mark = nullptr;
  size_t size = 0;
  SSL_SESSION_get0_ticket_appdata(session, &mark, &size);
  if (size != 0) return SSL_TICKET_RETURN_IGNORE_RENEW;
  return status == SSL_TICKET_SUCCESS ? SSL_TICKET_RETURN_USE : SSL_TICKET_RETURN_USE_RENEW;
}

}  // namespace

bool has_intermediates(STACK_OF(X509) * chain, int first) {
  for (int i = first; i < sk_X509_num(chain); ++i) {
    if (X509_self_signed(sk_X509_value(chain, i), 0) != 1) return true;
  }
  return false;
}

TlsContext::TlsContext(const TlsPolicy& policy, std::shared_ptr<const Credentials> credentials,
                       Clock* clock)
    : policy_(policy),
      credentials_(std::move(credentials)),
      clock_(clock),
      context_(SSL_CTX_new(policy.is_server ? TLS_server_method() : TLS_client_method())) {
  SSL_CTX* context = context_.get();
  SSL_CTX_set_min_proto_version(context, policy.is_peer ? TLS1_3_VERSION : TLS1_2_VERSION);
  SSL_CTX_set_security_level(context, 2);
  SSL_CTX_set_cipher_list(context, kCiphers);
  SSL_CTX_set1_groups_list(context, kGroups);
  SSL_CTX_set_options(context, SSL_OP_NO_RENEGOTIATION | SSL_OP_NO_COMPRESSION);
  // An idle connection keeps no buffers.
  SSL_CTX_set_mode(context, SSL_MODE_RELEASE_BUFFERS);
  // Nodes stay connected, so they have no use for tickets; a client gets one.
  SSL_CTX_set_num_tickets(context, policy.is_peer ? 0 : 1);
  constexpr std::string_view kSessions = "grey";
  SSL_CTX_set_session_id_context(context, bytes_of(kSessions), kSessions.size());
  if (policy.is_server || policy.shows_certificate) {
    SSL_CTX_use_certificate(context, credentials_->certificate());
    SSL_CTX_use_PrivateKey(context, credentials_->key());
    for (size_t i = 1; i < credentials_->chain().size(); ++i) {
      SSL_CTX_add1_chain_cert(context, credentials_->chain()[i].get());
    }
  }
  if (policy.is_server) {
    SSL_CTX_set_session_ticket_cb(context, mark_ticket, check_ticket, nullptr);
    SSL_CTX_set_alpn_select_cb(context, choose_protocol, this);
  } else if (policy.is_peer) {
    SSL_CTX_set_alpn_protos(context, bytes_of(kPeerProtocol), kPeerProtocol.size());
  }
  assert(policy.verify == Verify::nobody || credentials_->trust());
  int mode = SSL_VERIFY_NONE;
  if (policy.verify != Verify::nobody) mode = SSL_VERIFY_PEER;
  if (policy.verify == Verify::everybody) mode |= SSL_VERIFY_FAIL_IF_NO_PEER_CERT;
  SSL_CTX_set_verify(context, mode, nullptr);
  SSL_CTX_set_cert_verify_callback(context, TlsSession::verify, nullptr);
}

std::string TlsContext::judge(const Credentials& by, X509* shown, STACK_OF(X509) * chain) const {
  // Asked of servers also where nobody is to be verified.
  if (policy_.verify == Verify::nobody) return {};
  if (!by.trust()) return "cannot be verified without security.tls.ca_file";
  const auto role = policy_.is_server ? credentials::Role::client : credentials::Role::server;
  return by.trust()->verify(shown, chain, role, {now_ms(), policy_.expired_grace_ms});
}

}  // namespace grey::tls
