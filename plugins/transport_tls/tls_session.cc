#include "tls_session.h"

#include <openssl/err.h>
#include <openssl/x509_vfy.h>

#include <algorithm>
#include <cassert>
#include <cstring>

#include "grey/glue/bytes.h"

namespace grey::tls {
namespace {

// OpenSSL never renews keys by itself. With AES-GCM 2^24.5 full records are the most that RFC 8446,
// section 5.5, allows one key.
constexpr uint64_t kRecordsOfAKey = uint64_t{1} << 23;

// A new key costs more than a record, and the other side may ask for one after the other.
constexpr uint64_t kFreeUpdates = 16;
constexpr uint64_t kBytesForAnother = 1 << 20;

constexpr char kAnswerToHttp[] =
    "HTTP/1.1 400 Bad Request\r\nContent-Type: application/json\r\nContent-Length: 99\r\n"
    "Connection: close\r\n\r\n"
    "{\"error\":{\"code\":\"tls_required\",\"message\":\"this port speaks TLS: use "
    "https://\",\"retryable\":false}}\n";

// ERR_clear_error() is slow even when the queue is empty.
void clear_errors() {
  if (ERR_peek_error() != 0) ERR_clear_error();
}

}  // namespace

// Lets OpenSSL read from, and write to, the session's bytes in place.
struct BytesBio {
  static int read(BIO* bio, char* into, size_t size, size_t* got) {
    auto* session = static_cast<TlsSession*>(BIO_get_data(bio));
    BIO_clear_retry_flags(bio);
    *got = std::min<size_t>(size, session->received_.size);
    if (session->has_too_many_updates()) return 0;  // as if the connection had ended
    if (*got == 0) {
      BIO_set_retry_read(bio);
      return 0;
    }
    std::memcpy(into, session->received_.data, *got);
    session->received_ = {session->received_.data + *got, session->received_.size - *got};
    return 1;
  }
  static int write(BIO* bio, const char* bytes, size_t size, size_t* written) {
    static_cast<TlsSession*>(BIO_get_data(bio))->out_->append(bytes, size);
    *written = size;
    return 1;
  }
  static long control(BIO*, int command, long, void*) { return command == BIO_CTRL_FLUSH ? 1 : 0; }
  static int create(BIO* bio) {
    BIO_set_init(bio, 1);
    return 1;
  }

  static const BIO_METHOD* method() {
    static BIO_METHOD* const kMethod = [] {
      BIO_METHOD* made = BIO_meth_new(BIO_get_new_index() | BIO_TYPE_SOURCE_SINK, "bytes");
      BIO_meth_set_read_ex(made, read);
      BIO_meth_set_write_ex(made, write);
      BIO_meth_set_ctrl(made, control);
      BIO_meth_set_create(made, create);
      return made;
    }();
    return kMethod;
  }
};

TlsSession::TlsSession(std::shared_ptr<const TlsContext> context)
    : context_(std::move(context)), ssl_(SSL_new(context_->get())) {
  BIO* bio = BIO_new(BytesBio::method());
  BIO_set_data(bio, this);
  SSL_set_bio(ssl_.get(), bio, bio);
  SSL_set_app_data(ssl_.get(), this);
  SSL_set_msg_callback(ssl_.get(), on_message);
  SSL_set_msg_callback_arg(ssl_.get(), this);
  if (context_->policy().is_server) {
    SSL_set_accept_state(ssl_.get());
  } else {
    SSL_set_connect_state(ssl_.get());
  }
}

void TlsSession::on_message(int sent, int, int content_type, const void*, size_t, SSL*,
                            void* session) {
  auto* self = static_cast<TlsSession*>(session);
  if (self->shaken_ && !sent && content_type == SSL3_RT_HANDSHAKE) ++self->key_updates_;
}

bool TlsSession::has_too_many_updates() const {
  return key_updates_ > kFreeUpdates + opened_bytes_ / kBytesForAnother;
}

void TlsSession::attach(ByteView received, std::string* out) {
  received_ = received;
  out_ = out;
  clear_errors();
}

TlsSession::Progress TlsSession::handshake(ByteView* received, std::string* out) {
  attach(*received, out);
  const int result = SSL_do_handshake(ssl_.get());
  *received = received_;
  if (result == 1 && has_expired_since()) {
    failure_ = "resumed a session with an expired certificate";
    return Progress::failed;
  }
  if (result == 1 && !speaks_as_expected()) {
    failure_ = "did not negotiate the node protocol";
    return Progress::failed;
  }
  shaken_ = result == 1;
  if (result == 1) return Progress::done;
  const int error = SSL_get_error(ssl_.get(), result);
  if (error == SSL_ERROR_WANT_READ || error == SSL_ERROR_WANT_WRITE) return Progress::more;
  const bool speaks_http = ERR_GET_REASON(ERR_peek_error()) == SSL_R_HTTP_REQUEST;
  if (speaks_http && !context_->policy().is_peer) out->append(kAnswerToHttp);
  failure_ = explain(error);
  return Progress::failed;
}

// A ticket outlives a certificate; its chain was verified when the ticket was made.
bool TlsSession::has_expired_since() const {
  const X509* shown = SSL_get0_peer_certificate(ssl_.get());
  return shown && SSL_session_reused(ssl_.get()) &&
         credentials::time_ms(X509_get0_notAfter(shown)) <= context_->now_ms();
}

// Between nodes no other protocol is spoken; who names none at all has not been asked so far.
bool TlsSession::speaks_as_expected() const {
  if (!context_->policy().is_peer) return true;
  const uint8_t* chosen = nullptr;
  unsigned int size = 0;
  SSL_get0_alpn_selected(ssl_.get(), &chosen, &size);
  return size != 0;
}

std::string TlsSession::explain(int error) const {
  if (!failure_.empty()) return failure_;  // by verify()
  const unsigned long code = ERR_peek_error();
  ERR_clear_error();
  if (error != SSL_ERROR_SSL || ERR_GET_LIB(code) != ERR_LIB_SSL) return "aborted the handshake";
  const int reason = ERR_GET_REASON(code);
  switch (reason) {
    case SSL_R_HTTP_REQUEST:
    case SSL_R_WRONG_VERSION_NUMBER:
    case SSL_R_PACKET_LENGTH_TOO_LONG:
    case SSL_R_RECORD_LENGTH_MISMATCH:
      return "is not using TLS";
    case SSL_R_UNSUPPORTED_PROTOCOL:
    case SSL_R_NO_PROTOCOLS_AVAILABLE:
      return "offered no supported TLS version";
    case SSL_R_PEER_DID_NOT_RETURN_A_CERTIFICATE:
      return "did not present the required certificate";
    case SSL_R_NO_APPLICATION_PROTOCOL:
      return context_->policy().is_peer ? "did not negotiate the node protocol"
                                        : "did not offer HTTP/1.1";
    default:
      break;
  }
  // Above this number reasons are alerts: the other side says what it does not like.
  const char* text = ERR_reason_error_string(code);
  const std::string what = text ? text : "error " + std::to_string(reason);
  return (reason > SSL_AD_REASON_OFFSET ? "sent an alert: " : "caused a TLS error: ") + what;
}

int TlsSession::verify(X509_STORE_CTX* question, void*) {
  SSL* ssl =
      static_cast<SSL*>(X509_STORE_CTX_get_ex_data(question, SSL_get_ex_data_X509_STORE_CTX_idx()));
  auto* session = static_cast<TlsSession*>(SSL_get_app_data(ssl));
  // A resumed session does not remember what stood between it and its authority, so it could not be
  // reviewed: it gets no ticket.
  if (has_intermediates(X509_STORE_CTX_get0_untrusted(question), 1)) SSL_set_num_tickets(ssl, 0);
  const TlsContext& context = *session->context_;
  const std::string why = context.judge(context.credentials(), X509_STORE_CTX_get0_cert(question),
                                        X509_STORE_CTX_get0_untrusted(question));
  if (why.empty()) return 1;
  session->failure_ = "presented a certificate that " + why;
  // What the other side is told: not everything, but enough to look at the right file.
  const auto says = [&why](const char* word) { return why.find(word) != std::string::npos; };
  X509_STORE_CTX_set_error(question, says("expired") ? X509_V_ERR_CERT_HAS_EXPIRED
                                     : says("revoked")
                                         ? X509_V_ERR_CERT_REVOKED
                                         : X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY);
  return 0;
}

void TlsSession::seal(ByteView plain, std::string* out) {
  attach({}, out);
  while (plain.size > 0) {
    if (++sealed_records_ == kRecordsOfAKey && SSL_version(ssl_.get()) == TLS1_3_VERSION) {
      SSL_key_update(ssl_.get(), SSL_KEY_UPDATE_NOT_REQUESTED);
      sealed_records_ = 0;
    }
    size_t taken = 0;
    const size_t size = std::min<size_t>(plain.size, kRecordBytes);
    // It cannot wait: `out` takes everything. After a failure the connection is over, and reading
    // tells.
    if (SSL_write_ex(ssl_.get(), plain.data, size, &taken) != 1) break;
    plain = {plain.data + taken, plain.size - taken};
  }
  clear_errors();
}

TlsSession::Reading TlsSession::open(ByteView* received, uint8_t* into, size_t* size,
                                     std::string* out) {
  *size = 0;
  if (received->size == 0 && SSL_has_pending(ssl_.get()) == 0) return Reading::more;
  attach(*received, out);
  const int result = SSL_read_ex(ssl_.get(), into, kRecordBytes, size);
  *received = received_;
  opened_bytes_ += *size;
  if (result == 1) return Reading::more;
  const int error = SSL_get_error(ssl_.get(), result);
  refused_ = ERR_GET_REASON(ERR_peek_error()) > SSL_AD_REASON_OFFSET;
  ERR_clear_error();
  if (error == SSL_ERROR_WANT_READ) return Reading::more;
  return error == SSL_ERROR_ZERO_RETURN ? Reading::ended : Reading::failed;
}

void TlsSession::end(std::string* out) {
  attach({}, out);
  SSL_shutdown(ssl_.get());
  ERR_clear_error();
}

std::optional<credentials::CertificateInfo> TlsSession::peer_certificate() const {
  X509* shown = SSL_get0_peer_certificate(ssl_.get());
  if (!shown || context_->policy().verify == Verify::nobody) return std::nullopt;
  return credentials::describe_certificate(shown);
}

std::string TlsSession::review(const Credentials& by) const {
  X509* shown = SSL_get0_peer_certificate(ssl_.get());
  const std::string why =
      shown ? context_->judge(by, shown, SSL_get_peer_cert_chain(ssl_.get())) : "";
  return why.empty() ? "" : "presented a certificate that " + why;
}

}  // namespace grey::tls
