#include "tls_listener.h"

#include <cstring>
#include <mutex>
#include <shared_mutex>

#include "tls_transport.h"

namespace grey::tls {
namespace {

constexpr uint64_t kHandshakeNs = 10'000'000'000;

}  // namespace

// What handshakes share with the listener, which may be closed while they go on. Other loops hold
// the lock shared while they call the acceptor; close() takes it alone, so that no call is under
// way when it returns. On loop 0 there is none: close() comes there only, perhaps from inside the
// call.
struct TlsListener::Gate {
  std::shared_mutex mutex;
  Acceptor* acceptor = nullptr;  // null once closed

  void hand_over(Ref<SecureStream> stream) {
    std::shared_lock lock(mutex, std::defer_lock);
    if (stream->loop()->index() != 0) lock.lock();
    if (acceptor) acceptor->on_accept(stream.detach());
  }
};

TlsListener::TlsListener(TlsTransport* transport, const char* purpose, Acceptor* acceptor)
    : transport_(transport),
      purpose_(purpose),
      acceptor_(acceptor),
      gate_(std::make_shared<Gate>()) {
  gate_->acceptor = acceptor;
}

TlsListener::~TlsListener() {
  close();
}

Status TlsListener::open(TlsTransport* transport, const char* purpose, const char* address,
                         Acceptor* acceptor, Listener** out, ErrorText* error) {
  Ref<TlsListener> listener =
      Ref<TlsListener>::adopt(new TlsListener(transport, purpose, acceptor));
  Listener* raw = nullptr;
  const Status status =
      transport->net()->listen(address, static_cast<Acceptor*>(listener.get()), &raw, error);
  if (!status.ok()) return status;
  listener->raw_ = Ref<Listener>::adopt(raw);
  *out = listener.detach();
  return status;
}

void TlsListener::close() noexcept {
  if (raw_) raw_->close();
  std::unique_lock lock(gate_->mutex);
  gate_->acceptor = nullptr;
}

void* TlsListener::extension(const char* interface_id) noexcept {
  const bool crowd = std::strcmp(interface_id, CrowdAcceptor::kInterfaceId) == 0;
  return crowd ? static_cast<CrowdAcceptor*>(this) : acceptor_->extension(interface_id);
}

// Those who shake hands are nobody else's so far.
void TlsListener::make_room(Loop* loop) noexcept {
  transport_->newcomers(loop)->make_room_in_crowd();
  void* extension = acceptor_->extension(CrowdAcceptor::kInterfaceId);
  if (extension) static_cast<CrowdAcceptor*>(extension)->make_room(loop);
}

void TlsListener::on_accept(Stream* stream) noexcept {
  const auto all = transport_->rules();
  const PortRules& rules = purpose_ == "peer"      ? all->peer
                           : purpose_ == "metrics" ? all->metrics
                           : purpose_ == "grpc"    ? all->grpc
                                                   : all->api;
  transport_->newcomers(stream->loop())
      ->greet(Ref<Stream>::adopt(stream), rules, kHandshakeNs,
              [gate = gate_](Status status, Ref<SecureStream> ready) {
                if (status.ok()) gate->hand_over(std::move(ready));
              });
}

}  // namespace grey::tls
