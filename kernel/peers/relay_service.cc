#include "peers/relay_service.h"

#include <string>

#include "peers/loop_links.h"

namespace greyd {

void RelayService::receive(uint32_t from, const grey::Buffer& payload) {
  const auto message = decode_relay_message(payload.view());
  if (!message) return links_->owner().count_bad_frame();
  const RelayHeader& header = message->header;
  if (!header.forwarded) return forward(from, *message);
  if (header.kind == RelayKind::ack || header.kind == RelayKind::broken) {
    // The capture of `payload` keeps the message's body alive.
    return links_->owner().on_loop(header.loop, [from, message, payload](LoopLinks& links) {
      links.on_relay_response(from, *message);
    });
  }
  const grey::Buffer body = payload.slice(kRelayHeaderBytes, message->body.size);
  if (header.kind == RelayKind::ping ? on_ping(from, *message) : on_data(from, header, body)) {
    return;
  }
  sessions_.erase({header.node, header.loop, from});
  RelayHeader response = header;
  response.forwarded = false;
  respond(from, response, RelayKind::broken);
}

// The destination trusts the relay to name the sender. The relay uses direct links only, so
// messages cannot circulate.
void RelayService::forward(uint32_t from, const RelayMessage& message) {
  RelayHeader header = message.header;
  header.forwarded = true;
  header.node = from;
  if (header.kind == RelayKind::ack) {
    links_->owner().relay_drain().record_use(links_->loop()->now_ns());
  }
  if (links_->send_to_relay(message.header.node, header, &message.body, 1).ok()) return;
  if (header.kind != RelayKind::ping && header.kind != RelayKind::data) return;
  header.node = message.header.node;
  respond(from, header, RelayKind::broken);
}

RelayService::Session* RelayService::continued_session(uint32_t via, const RelayHeader& header) {
  const auto found = sessions_.find({header.node, header.loop, via});
  if (found == sessions_.end()) return nullptr;
  Session& session = found->second;
  return session.id == header.session && session.offset == header.offset ? &session : nullptr;
}

bool RelayService::on_ping(uint32_t via, const RelayMessage& message) {
  RelayHeader header = message.header;
  Hello hello;
  if (!decode_hello(message.body, &hello) || !links_->owner().accepts_relayed(header.node, hello)) {
    return false;
  }
  if (links_->is_rejected(header.node)) return false;
  if (header.offset != 0 && !continued_session(via, header)) return false;
  sessions_[{header.node, header.loop, via}] = {header.session, header.offset, hello,
                                                std::make_shared<grey::PeerInfo>(hello.info)};
  const std::string own = encode_hello({.info = links_->owner().own_info(), .refusal = {}});
  header.forwarded = false;
  respond(via, header, RelayKind::ack, grey::view_of(own));
  return true;
}

bool RelayService::on_data(uint32_t via, const RelayHeader& header, const grey::Buffer& body) {
  Session* session = continued_session(via, header);
  if (!session) return false;
  session->offset += kRelayHeaderBytes + body.size();
  links_->deliver(session->info, header.channel, header.route, body);
  return true;
}

// A lost response is noticed by the origin's timeout.
void RelayService::respond(uint32_t via, RelayHeader header, RelayKind kind, grey::ByteView body) {
  header.kind = kind;
  (void)links_->send_to_relay(via, header, &body, 1);
}

void RelayService::review() {
  std::erase_if(sessions_, [this](const auto& entry) {
    return !links_->owner().accepts_relayed(std::get<0>(entry.first), entry.second.hello);
  });
}

}  // namespace greyd
