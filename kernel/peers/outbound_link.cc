#include "peers/outbound_link.h"

#include <cstring>
#include <utility>

#include "grey/glue/transient_series.h"
#include "grey/host_load.h"
#include "peers/loop_links.h"

namespace greyd {
namespace {

grey::PeerDown reason_of(grey::Status status) {
  switch (status.code) {
    case grey::StatusCode::refused:
      return grey::PeerDown::refused;
    case grey::StatusCode::closed:
      return grey::PeerDown::closed;
    case grey::StatusCode::permission_denied:
      return grey::PeerDown::rejected;
    default:
      return grey::PeerDown::unreachable;
  }
}

}  // namespace

OutboundLink::OutboundLink(LoopLinks* links, uint32_t number, std::string address)
    : links_(links), number_(number), address_(std::move(address)) {
  timer_ = grey::Ref<grey::Timer>::adopt(links->loop()->make_timer(this));
  backoff_ns_ = links->owner().options().first_backoff_ns;
  const std::string labels = "peer=\"" + std::to_string(number) + "\"";
  queue_bytes_ = grey::transient_series(
      links->owner().world().meter, grey::MetricKind::gauge, "grey_peer_send_queue_bytes",
      "Bytes queued for sending to a peer, sampled several times a second.", labels);
}

OutboundLink::~OutboundLink() {
  drop_stream();
}

void OutboundLink::dial() {
  if (state_ != State::waiting || connecting_) return;
  state_ = State::connecting;
  connecting_ = true;
  timer_->cancel();
  const PeerLinks& owner = links_->owner();
  owner.world().transport->connect(links_->loop(), "peer", address_.c_str(),
                                   owner.options().dial_timeout_ns, this);
}

void OutboundLink::take_place() {
  spare_ = false;
  holds_back_ = true;
  held_beats_ = 0;
}

void OutboundLink::go_on() {
  holds_back_ = false;
  held_bytes_ = 0;
  for (const grey::Buffer& frame : std::exchange(held_back_, {})) write_frame(frame);
}

void* OutboundLink::extension(const char* interface_id) noexcept {
  if (std::strcmp(interface_id, grey::RenewalHandler::kInterfaceId) != 0) return nullptr;
  return static_cast<grey::RenewalHandler*>(this);
}

void OutboundLink::on_renewal_wanted() noexcept {
  if (state_ == State::up) links_->renew(number_);
}

void OutboundLink::hurry(uint64_t boot_nonce) {
  if (state_ == State::up && info_.boot_nonce != boot_nonce) reset();
  if (state_ != State::waiting) return;
  backoff_ns_ = links_->owner().options().first_backoff_ns;
  dial();
}

// Whether somebody answers, or may be about to.
bool OutboundLink::has_other_end() const {
  return state_ == State::greeting || state_ == State::outside || state_ == State::up;
}

void OutboundLink::reset() {
  if (!has_other_end()) return;
  drop_stream();
  down(grey::PeerDown::closed, true);
}

void OutboundLink::check_instance() {
  if (state_ != State::up) return;
  PeerLinks& owner = links_->owner();
  if (!owner.may_be(number_, info_) || owner.refusal_of_plaintext(info_)) reset();
}

void OutboundLink::retire() {
  if (state_ == State::retired) return;
  const bool open = has_other_end();
  state_ = State::retired;
  timer_->cancel();
  if (open && stream_) {
    write({.type = FrameType::goodbye}, nullptr, 0);
    stream_->close();
  }
}

void OutboundLink::run() noexcept {
  if (state_ == State::waiting) {
    dial();
  } else if (state_ == State::greeting) {
    drop_stream();
    down(grey::PeerDown::unreachable, false);
  } else if (state_ == State::up || state_ == State::outside) {
    beat();
  }
}

// Silence is counted in beats and not in time: after a pause of this process itself the answers
// that came meanwhile are read before the second beat.
void OutboundLink::beat() {
  silent_beats_ = heard_ ? 0 : silent_beats_ + 1;
  heard_ = false;
  if (silent_beats_ > kSilentBeats) {
    links_->log(grey::LogLevel::warning, "the link to the node at ", address_,
                " timed out; reconnecting");
    drop_stream();
    down(grey::PeerDown::unreachable, true);
    return;
  }
  if (!steady_ && silent_beats_ == 0) {
    steady_ = true;
    backoff_ns_ = links_->owner().options().first_backoff_ns;
  }
  show_unsent();
  const uint64_t left = holds_back_ ? links_->left_to_send(number_) : 0;
  if (left < std::exchange(left_to_send_, left)) held_beats_ = 0;
  if (holds_back_ && ++held_beats_ > kSilentBeats) {
    holds_back_ = false;
    links_->log(grey::LogLevel::warning, "the previous link to the node at ", address_,
                " did not close in time; reconnecting");
    links_->cut_retired(number_);
    drop_stream();
    return down(grey::PeerDown::closed, true);
  }
  // What still waits to be sent asks for an answer as well as a beat does.
  if (stream_->unsent_bytes() == 0) write({.type = FrameType::alive}, nullptr, 0);
  timer_->arm(links_->loop()->now_ns() + links_->owner().beat_ns());
}

void OutboundLink::connected(grey::Status status, grey::Stream* stream) noexcept {
  connecting_ = false;
  grey::Ref<grey::Stream> opened = grey::Ref<grey::Stream>::adopt(stream);
  if (state_ == State::retired) {
    if (opened) opened->abort();
    links_->link_ended();
    return;
  }
  if (!status.ok()) {
    state_ = State::waiting;
    down(reason_of(status), false);
    return;
  }
  state_ = State::greeting;
  stream_ = std::move(opened);
  // Before it hears the token by which it could pass for this node.
  if (const Refusal refusal =
          links_->owner().certificate_refusal(stream_.get(), number_, nullptr)) {
    return reject("it " + refusal.text);
  }
  reader_ = FrameReader();
  reader_.set_limit(kMaxHelloBytes);
  stream_->set_handler(this);
  // Heartbeats must not wait for the large responses of all clients.
  const auto priority = grey::query_interface<grey::StreamPriority>(stream_.get());
  if (priority) priority->prioritize();
  timer_->arm(links_->loop()->now_ns() + links_->owner().options().dial_timeout_ns);
  greet();
}

void OutboundLink::greet() {
  if (!has_other_end()) return;
  Hello hello;
  hello.info = links_->owner().own_info();
  hello.token = links_->owner().token_for(number_);
  const std::string bytes = encode_hello(hello);
  const grey::ByteView part = grey::view_of(bytes);
  write({.type = FrameType::hello}, &part, 1);
}

void OutboundLink::on_data(grey::Stream*, grey::ByteView bytes) noexcept {
  heard_ = true;
  const grey::Status status =
      reader_.feed(bytes, [this](const FrameHeader& header, const grey::Buffer& payload) {
        on_frame(header, payload);
      });
  if (status.ok() || !stream_ || state_ == State::retired) return;
  links_->owner().count_bad_frame();
  links_->log(grey::LogLevel::warning, "node at ", address_, " sent ", status.text,
              "; closing the link");
  drop_stream();
  down(grey::PeerDown::closed, false);
}

void OutboundLink::on_frame(const FrameHeader& header, const grey::Buffer& payload) {
  if (state_ == State::retired) return;
  if (header.type == FrameType::goodbye) {
    reader_.stop();
    drop_stream();
    down(grey::PeerDown::goodbye, false);
    return;
  }
  if (header.type == FrameType::alive) return;
  Hello hello;
  if (header.type != FrameType::hello_ack || !decode_hello(payload.view(), &hello)) {
    reader_.stop();
    links_->owner().count_bad_frame();
    drop_stream();
    down(grey::PeerDown::closed, false);
    return;
  }
  on_ack(hello);
}

void OutboundLink::on_ack(const Hello& hello) {
  timer_->cancel();
  const grey::PeerInfo own = links_->owner().own_info();
  if (hello.info.boot_nonce == own.boot_nonce &&
      std::memcmp(hello.info.instance_uuid, own.instance_uuid, 16) == 0) {
    reader_.stop();
    drop_stream();
    state_ = State::self;
    links_->self_found(number_);
    return;
  }
  if (hello.refusal) {
    const std::string why = std::string(own.node_id) + " " + hello.refusal.text;
    if (hello.refusal.code == RefusalCode::removed) links_->owner().tell_expelled(why);
    if (hello.refusal.code == RefusalCode::cluster) {
      links_->owner().foreign().report_callee(number_, address_);
    }
    return reject("it rejected this node: " + why, grey::PeerDown::rejected,
                  hello.refusal.code == RefusalCode::address);
  }
  if (const Refusal refusal = refusal_of(hello, own)) {
    return reject(std::string(hello.info.node_id) + " " + refusal.text);
  }
  if (hello.info.boot_nonce == 0) return on_outside(hello.info, own);
  if (const Refusal refusal =
          links_->owner().certificate_refusal(stream_.get(), number_, &hello.info)) {
    return reject(std::string(hello.info.node_id) + " " + refusal.text);
  }
  if (!links_->owner().may_be(number_, hello.info)) {
    return reject(
        "its data directory differs from the one recorded for " + links_->owner().name_of(number_),
        grey::PeerDown::another);
  }
  if (is_in_cluster(own) && is_in_cluster(hello.info) && hello.info.number != number_) {
    return reject("expected " + links_->owner().name_of(number_) + ", found " + hello.info.node_id +
                  " (member #" + std::to_string(hello.info.number) + ")");
  }
  if (const Refusal refusal = links_->owner().refusal_of_plaintext(hello.info)) {
    links_->owner().learn_info(hello.info);  // so that the status can say why it is down
    return reject(std::string(hello.info.node_id) + " " + refusal.text);
  }
  const bool rebooted = note_process(hello.info);
  const bool was_up = state_ == State::up;
  state_ = State::up;
  rejected_.clear();
  if (!was_up) {
    steady_ = false;
    silent_beats_ = 0;
  }
  timer_->arm(links_->loop()->now_ns() + links_->owner().beat_ns());
  links_->owner().learn_info(info_);
  if (rebooted && !was_up && !spare_) links_->direct_down(number_, grey::PeerDown::rebooted);
  told_down_ = false;
  if (spare_) return links_->replace_by_spare(number_);
  links_->direct_up(this);
}

bool OutboundLink::note_process(const grey::PeerInfo& info) {
  const bool rebooted = info_.boot_nonce != 0 && info_.boot_nonce != info.boot_nonce;
  info_ = info;
  info_.number = number_;
  return rebooted;
}

void OutboundLink::reject(const std::string& why, grey::PeerDown reason, bool unverified) {
  if (std::exchange(unverified_, unverified) != unverified) told_down_ = false;
  // Another node may stay there for days.
  const bool known = reason == grey::PeerDown::another && told_down_ && told_reason_ == reason;
  // When members change, some hear of it a moment later than others.
  const bool again = std::exchange(rejected_, why) == why;
  if (again && !known)
    links_->log(grey::LogLevel::error, "cannot connect to the node at ", address_, ": ", why);
  reader_.stop();
  drop_stream();
  down(reason, false);
}

// It tells whether there is a cluster, which is what a blank node has to know, and answers again
// when it has found out who this process is.
void OutboundLink::on_outside(const grey::PeerInfo& info, const grey::PeerInfo& own) {
  if (state_ == State::up && !spare_) links_->direct_down(number_, grey::PeerDown::closed);
  state_ = State::outside;
  silent_beats_ = 0;
  timer_->arm(links_->loop()->now_ns() + links_->owner().beat_ns());
  if (spare_ || is_in_cluster(own) || !is_in_cluster(info)) return;
  grey::PeerInfo told = info;
  told.number = number_;
  told_down_ = false;
  links_->tell_up(told);
}

void OutboundLink::on_closed(grey::Stream*, grey::Status status) noexcept {
  stream_ = {};
  show_unsent();
  if (state_ == State::retired) {
    links_->link_ended();
    return;
  }
  if (status.code == grey::StatusCode::permission_denied) {
    return reject("it does not trust this node's certificate; see its log");
  }
  down(grey::PeerDown::closed, state_ == State::up && steady_);
}

grey::Status OutboundLink::send(uint32_t channel, uint32_t route, const grey::ByteView* parts,
                                uint32_t count) {
  if (state_ != State::up) return grey::make_status(grey::StatusCode::unreachable, "no link");
  if (stream_->unsent_bytes() + held_bytes_ <= links_->owner().options().max_queued_bytes) {
    reserve_.refill();
  } else if (!reserve_.take(channel, {parts, count})) {
    return grey::make_status(grey::StatusCode::busy, "the link's queue is full");
  }
  const FrameHeader header = {.type = FrameType::message, .channel = channel, .route = route};
  if (!holds_back_) {
    write(header, parts, count);
    return grey::ok_status();
  }
  held_back_.push_back(encode_frame(header, parts, count));
  held_bytes_ += held_back_.back().size();
  return grey::ok_status();
}

void OutboundLink::write(const FrameHeader& header, const grey::ByteView* parts, uint32_t count) {
  write_frame(encode_frame(header, parts, count));
}

void OutboundLink::write_frame(const grey::Buffer& frame) {
  links_->owner().count_sent(frame.size());
  const grey::BufferRef ref = frame.ref();
  // A closed stream drops the frame and on_closed tells; send() bounds a full one.
  (void)stream_->write_buffer(&ref);
}

void OutboundLink::down(grey::PeerDown reason, bool at_once) {
  state_ = State::waiting;
  holds_back_ = false;
  held_back_.clear();
  held_bytes_ = 0;
  if (spare_) return links_->drop_spare(number_);
  if (!told_down_ || told_reason_ != reason) links_->direct_down(number_, reason);
  told_down_ = true;
  told_reason_ = reason;
  // Half of the wait is chance, so that nodes do not dial each other in step.
  const uint64_t wait = backoff_ns_ / 2 + links_->owner().world().random->next() % backoff_ns_;
  timer_->arm(links_->loop()->now_ns() + (at_once ? 0 : wait));
  if (!at_once) {
    backoff_ns_ = std::min(backoff_ns_ * 2, links_->owner().options().last_backoff_ns);
  }
}

void OutboundLink::show_unsent() {
  const uint64_t now = stream_ ? stream_->unsent_bytes() : 0;
  if (now == shown_bytes_) return;
  queue_bytes_->add(static_cast<double>(now) - static_cast<double>(shown_bytes_));
  shown_bytes_ = now;
}

void OutboundLink::drop_stream() {
  if (!stream_) return;
  stream_->abort();
  stream_ = {};
  show_unsent();
}

}  // namespace greyd
