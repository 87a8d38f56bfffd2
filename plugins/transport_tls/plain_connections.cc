#include "plain_connections.h"

#include <string>

namespace grey::tls {

PlainConnections::PlainConnections(Host* host) : notices_(query_interface<Notices>(host)) {}

std::shared_ptr<void> PlainConnections::enter(bool is_peer) {
  add(is_peer, 1);
  return {this, [is_peer](PlainConnections* self) { self->add(is_peer, -1); }};
}

void PlainConnections::show() {
  shown_ = true;
  add(true, 0);
}

void PlainConnections::add(bool is_peer, int64_t count) {
  const std::lock_guard lock(mutex_);
  (is_peer ? peers_ : clients_) += count;
  if (!shown_ || !notices_) return;
  const std::string text = "security.tls.plaintext is \"accept\"; open plaintext connections: " +
                           std::to_string(peers_) + " peer, " + std::to_string(clients_) +
                           " client";
  notices_->set("tls.plaintext", NoticeKind::notice, text.c_str());
}

}  // namespace grey::tls
