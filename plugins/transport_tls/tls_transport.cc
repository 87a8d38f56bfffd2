#include "tls_transport.h"

#include <atomic>
#include <cstring>

#include "tls_dial.h"
#include "tls_listener.h"

namespace grey::tls {

TlsTransport::TlsTransport(Host* host)
    : PluginBase(host), layer_(this), files_(host), failures_(host), plain_connections_(host) {
  expose(Transport::kInterfaceId, &layer_);
}

Status TlsTransport::start(ErrorText* error) noexcept {
  std::string why;
  const auto credentials = files_.read(&why);
  if (!credentials) {
    set_error(error, why);
    return make_status(StatusCode::invalid_argument, "cannot load the security.tls files");
  }
  use(credentials);
  const uint32_t loops = host()->loop_count();
  handshakes_ =
      std::make_unique<HandshakeQueue>(host()->loop(0), host()->workers(), (loops + 1) / 2);
  for (uint32_t i = 0; i < loops; ++i) {
    newcomers_.push_back(
        std::make_unique<Newcomers>(host(), host()->loop(i), &failures_, handshakes_.get()));
  }
  files_.watch(*credentials, [this](auto changed) { change(std::move(changed)); });
  say_what_is_open();
  return ok_status();
}

// Newcomers go on their loops; then only steps are left that workers are at.
void TlsTransport::stop(Completion* done) noexcept {
  if (newcomers_.empty()) return done->complete(ok_status());
  files_.stop([this, done] {
    auto left = std::make_shared<std::atomic<size_t>>(newcomers_.size());
    for (uint32_t i = 0; i < newcomers_.size(); ++i) {
      post(host()->loop(i), [this, i, left, done] {
        newcomers_[i]->end();
        if (left->fetch_sub(1) == 1) handshakes_->stop(done);
      });
    }
  });
}

bool TlsTransport::says(const char* key, const char* value) const {
  const char* text = host()->config()->text(key);
  return text && std::strcmp(text, value) == 0;
}

void TlsTransport::use(std::shared_ptr<const Credentials> credentials) {
  const uint64_t grace_ms =
      host()->config()->duration_ns("security.tls.expired_grace", 0) / 1'000'000;
  const auto context = [&](const TlsPolicy& policy) {
    return std::make_shared<const TlsContext>(policy, credentials, host()->clock());
  };
  const Verify clients = says("security.tls.client_auth", "require")   ? Verify::everybody
                         : says("security.tls.client_auth", "request") ? Verify::whoever_shows
                                                                       : Verify::nobody;
  const Verify dialler =
      says("security.mtls.verify_client", "true") ? Verify::everybody : Verify::nobody;
  const Verify dialled = credentials->trust() ? Verify::everybody : Verify::nobody;
  const Plaintext plaintext =
      says("security.tls.plaintext", "accept") ? Plaintext::accept : Plaintext::refuse;
  PlainConnections* const counted = plaintext == Plaintext::accept ? &plain_connections_ : nullptr;

  auto rules = std::make_shared<Rules>();
  rules->api = {context({.verify = clients}), plaintext, counted};
  rules->grpc = {context({.verify = clients, .offers_http2 = true}), plaintext, counted};
  rules->metrics = {
      context({}), says("security.tls.metrics", "require") ? Plaintext::refuse : Plaintext::accept};
  rules->peer = {context({.verify = dialler, .is_peer = true, .expired_grace_ms = grace_ms}),
                 plaintext, counted};
  rules->dialled_peer = {context({.is_server = false,
                                  .verify = dialled,
                                  .shows_certificate = says("security.mtls.enabled", "true"),
                                  .is_peer = true,
                                  .expired_grace_ms = grace_ms}),
                         plaintext};
  rules->dialled_plain_peer = {nullptr, plaintext, counted};
  std::lock_guard lock(mutex_);
  rules_ = std::move(rules);
}

void TlsTransport::change(std::shared_ptr<const Credentials> credentials) {
  use(credentials);
  for (uint32_t i = 0; i < newcomers_.size(); ++i) {
    post(host()->loop(i),
         [this, i, credentials] { newcomers_[i]->verified().review(credentials); });
  }
}

void TlsTransport::say_what_is_open() {
  if (says("security.tls.plaintext", "accept")) plain_connections_.show();
  const auto notices = query_interface<Notices>(host());
  if (!notices) return;
  const auto notice = [&](const char* topic, const char* text) {
    notices->set(topic, NoticeKind::notice, text);
  };
  if (says("security.tls.client_auth", "none")) {
    notice("tls.clients", "clients need no certificate (security.tls.client_auth)");
  }
  if (!says("security.mtls.verify_client", "true")) {
    notice("tls.nodes", "nodes are not authenticated (security.mtls)");
  }
}

std::shared_ptr<const Rules> TlsTransport::rules() const {
  std::lock_guard lock(mutex_);
  return rules_;
}

Status TlsTransport::Layer::listen(const char* purpose, const char* address, Acceptor* acceptor,
                                   Listener** out, ErrorText* error) noexcept {
  return TlsListener::open(owner_, purpose, address, acceptor, out, error);
}

void TlsTransport::Layer::connect(Loop* loop, const char*, const char* address, uint64_t timeout_ns,
                                  ConnectDone* done) noexcept {
  TlsDial::begin(owner_, loop, address, timeout_ns, done);
}

}  // namespace grey::tls
