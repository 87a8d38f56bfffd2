#include "peers/inbound_link.h"

#include <cstring>
#include <utility>

#include "grey/host_load.h"
#include "peers/loop_links.h"

namespace greyd {
namespace {

// Who says nothing for so long has gone without a word. Long, since the beat is the dialler's, and
// the dialler notices silence much sooner.
constexpr uint32_t kIdleBeats = 10 * kSilentBeats;
constexpr uint64_t kFrameTimeoutNs = 60'000'000'000;  // from its first byte to its last
constexpr uint64_t kMaxOutsiderBytes = 64 << 10;      // then it has to dial again
constexpr uint32_t kMaxOutsiderBeats = 1600;          // likewise; ten minutes with usual settings

}  // namespace

InboundLink::InboundLink(LoopLinks* links, grey::Stream* stream)
    : links_(links), stream_(grey::Ref<grey::Stream>::adopt(stream)) {
  timer_ = grey::Ref<grey::Timer>::adopt(links->loop()->make_timer(this));
  arm(links->owner().options().dial_timeout_ns);
  reader_.set_limit(kMaxHelloBytes);
  stream_->set_handler(this);
}

InboundLink::~InboundLink() {
  if (stream_) stream_->abort();
}

void InboundLink::arm(uint64_t after_ns) {
  timer_->arm(links_->loop()->now_ns() + after_ns);
}

void InboundLink::close_because(grey::LogLevel level, const char* why) {
  links_->log(level, "closed the link from ", stream_->remote_address(), ": ", why);
  reader_.stop();
  end();
}

void InboundLink::run() noexcept {
  if (!stream_ || retired_) return;
  if (info_ || outsider_) return beat();
  links_->owner().count_refused();
  close_because(grey::LogLevel::info,
                hello_.info.boot_nonce == 0
                    ? "no handshake received"
                    : "cannot verify its identity: the member it claims to be is not responding");
}

void InboundLink::beat() {
  silent_beats_ = heard_ ? 0 : silent_beats_ + 1;
  heard_ = false;
  const bool stuck =
      frame_began_ns_ != 0 && links_->loop()->now_ns() > frame_began_ns_ + kFrameTimeoutNs;
  if (stuck || silent_beats_ > kIdleBeats) {
    return close_because(grey::LogLevel::info,
                         stuck ? "timed out receiving a frame" : "idle timeout");
  }
  if (outsider_ && !info_ && ++outsider_beats_ > kMaxOutsiderBeats) return end();
  if (!info_ && silent_beats_ == 0) report_if_foreign();
  arm(links_->owner().beat_ns());
}

void InboundLink::report_if_foreign() {
  PeerLinks& owner = links_->owner();
  if (!is_in_cluster(hello_.info) || is_same_cluster(hello_.info, owner.own_info())) return;
  if (owner.certificate_refusal(stream_.get(), 0, &hello_.info)) return;
  owner.foreign().report_caller(hello_.info);
}

void InboundLink::on_data(grey::Stream*, grey::ByteView bytes) noexcept {
  links_->owner().count_received(bytes.size);
  heard_ = true;
  if (!info_) outsider_bytes_ += bytes.size;
  if (outsider_bytes_ > kMaxOutsiderBytes) {
    links_->owner().count_refused();
    return close_because(grey::LogLevel::info, "too much data from an unverified peer");
  }
  const grey::Status status =
      reader_.feed(bytes, [this](const FrameHeader& header, grey::Buffer payload) {
        frame_began_ns_ = 0;
        on_frame(header, std::move(payload));
      });
  if (!stream_ || retired_) return;
  if (!status.ok()) {
    links_->owner().count_bad_frame();
    return close_because(grey::LogLevel::warning, status.text);
  }
  if (!hold_frame()) {
    return close_because(grey::LogLevel::warning, "too many large frames in flight");
  }
  answer_alive();
}

// Accounts for what is held of a frame that has not arrived whole. False if that is too much.
bool InboundLink::hold_frame() {
  if (reader_.in_frame() && frame_began_ns_ == 0) frame_began_ns_ = links_->loop()->now_ns();
  // Small ones are bounded by the number of links.
  const uint64_t holds = reader_.held_bytes() > kMaxGenesisBytes ? reader_.held_bytes() : 0;
  links_->owner().release_bytes(std::exchange(held_bytes_, 0));
  if (!links_->owner().hold_bytes(holds)) return false;
  held_bytes_ = holds;
  return true;
}

// Not only a beat is answered but any bytes, so that a large frame on a slow way shows progress.
// One answer at a time: who does not read them gets no more.
void InboundLink::answer_alive() {
  const uint64_t now = links_->loop()->now_ns();
  if ((!info_ && !outsider_) || now < answer_ns_ || stream_->unsent_bytes() > 0) return;
  answer_ns_ = now + links_->owner().beat_ns() / 2;
  write(FrameType::alive, {});
}

void InboundLink::on_frame(const FrameHeader& header, grey::Buffer payload) {
  if (take(header, std::move(payload))) return;
  links_->owner().count_bad_frame();
  close_because(grey::LogLevel::warning, "unexpected frame");
}

bool InboundLink::take(const FrameHeader& header, grey::Buffer payload) {
  switch (header.type) {
    case FrameType::hello:
      return on_hello(payload.view());
    case FrameType::ask:
      return on_ask(payload.view());
    case FrameType::message:
      if (info_) deliver(header, std::move(payload));
      return info_ || doubted_;
    case FrameType::alive:
      answer_ns_ = 0;
      return info_ || outsider_ || doubted_;
    case FrameType::goodbye:
      reader_.stop();
      end();
      return true;
    default:
      return false;
  }
}

bool InboundLink::on_hello(grey::ByteView payload) {
  Hello hello;
  if (!decode_hello(payload, &hello) || hello.info.boot_nonce == 0) return false;
  hello_ = hello;
  if (stream_) report_if_foreign();
  acknowledge();
  return true;
}

bool InboundLink::on_ask(grey::ByteView payload) {
  TokenList asked;
  if (!decode_tokens(payload, &asked) || !links_->owner().may_be_member(stream_.get()))
    return false;
  write(FrameType::vouch, encode_tokens(links_->owner().own_tokens(asked)));
  return true;
}

void InboundLink::acknowledge() {
  if (!stream_ || retired_ || hello_.info.boot_nonce == 0) return;
  PeerLinks& owner = links_->owner();
  const grey::PeerInfo own = owner.own_info();
  const bool same_cluster = is_same_cluster(hello_.info, own);
  // A removed member must learn of its removal even if its feature level is too old by now.
  const Refusal removed = owner.refusal_of_expelled(hello_.info);
  if (removed && same_cluster) return refuse(removed);
  if (const Refusal refusal = refusal_of(hello_, own)) return refuse(refusal);
  if (removed) return refuse(removed);
  if (const Refusal refusal = owner.refusal_of_plaintext(hello_.info)) return refuse(refusal);
  if (owner.is_own(hello_.token)) {
    // This process has dialled itself, sees that from the answer, and closes.
    outsider_ = true;
    return write(FrameType::hello_ack, encode_hello({.info = own, .refusal = {}}));
  }
  const uint32_t number = owner.number_of(hello_.info, own);
  if (const Refusal refusal = owner.certificate_refusal(stream_.get(), number, &hello_.info)) {
    return refuse(refusal);
  }
  if (same_cluster && number == 0 && owner.may_be(hello_.info.number, hello_.info)) {
    owner.foreign().report_unknown_member(hello_.info);
  }
  if (!owner.may_be_member(stream_.get())) {
    return refuse(
        {RefusalCode::certificate, "presented a certificate that matches no cluster member"});
  }
  // It asks who is here, and wants no link: nothing has to be proven, and nobody's place is at
  // stake.
  const bool asks_only =
      hello_.token == Token{} && hello_.info.number == 0 && !is_in_cluster(hello_.info);
  if (asks_only) return welcome_outsider(own);
  if (number) return judge(number, own);
  if (is_in_cluster(own) && is_in_cluster(hello_.info)) {
    return refuse({RefusalCode::number,
                   owner.may_be(hello_.info.number, hello_.info)
                       ? "has a member number that is unknown in this cluster"
                       : "has a different data directory than the member it claims to be"});
  }
  welcome_outsider(own);
}

void InboundLink::judge(uint32_t number, const grey::PeerInfo& own) {
  PeerLinks& owner = links_->owner();
  if (!claim_ || claim_->number != number || claim_->token != hello_.token) {
    claim_ = owner.claims().make(number, hello_.token, owner.new_address_of(number, hello_.info));
  }
  switch (claim_->standing) {
    case Standing::proven:
      return accept(own);
    case Standing::refuted:
      if (is_in_cluster(own) && !is_in_cluster(hello_.info)) return welcome_outsider(own);
      if (std::strcmp(hello_.info.node_id, own.node_id) == 0) {
        return refuse(
            {RefusalCode::address, "has the same node.id as this node: change one of them"});
      }
      return refuse({RefusalCode::address, "is not the process at " + owner.address_of(number) +
                                               ", the address of " + owner.name_of(number) +
                                               ": its data directory is a copy, or " +
                                               "cluster.bootstrap_peers differ"});
    case Standing::open:
      // The node has another address now: what is said in its name does not count meanwhile.
      if (std::exchange(info_, nullptr)) {
        doubted_ = true;
        arm(owner.options().dial_timeout_ns);
      }
      return owner.call_back(number);  // claim_settled() follows
  }
}

void InboundLink::claim_settled() {
  if (!claim_ || claim_->standing == Standing::open) return;
  // Its number is another one when this node has joined a cluster meanwhile.
  const bool is_known = info_ && info_->number == claim_->number;
  if (!is_known || claim_->standing == Standing::refuted) acknowledge();
}

void InboundLink::accept(const grey::PeerInfo& own) {
  PeerLinks& owner = links_->owner();
  if (!links_->has_room_for(claim_.get()))
    return refuse({RefusalCode::links, "has too many links"});
  write(FrameType::hello_ack, encode_hello({.info = own, .refusal = {}}));
  outsider_bytes_ = 0;
  auto info = std::make_shared<grey::PeerInfo>(hello_.info);
  info->number = claim_->number;
  info_ = std::move(info);
  doubted_ = false;
  member_ = is_same_cluster(*info_, own);
  reader_.set_limit(member_ ? kMaxFrameBytes : kMaxGenesisBytes);
  // Heartbeats share the link with the values of all clients. At one client's share of each
  // iteration, they would wait for longer than an election timeout.
  const auto priority = grey::query_interface<grey::StreamPriority>(stream_.get());
  if (member_ && priority) priority->prioritize();
  arm(owner.beat_ns());
  owner.hurry(info_->number, info_->boot_nonce);
}

// A blank node has to know whether there is a cluster already, and nothing else. Of one that is
// blank itself a cluster has to know whom it would take in.
void InboundLink::welcome_outsider(const grey::PeerInfo& own) {
  Hello hello;
  if (!is_in_cluster(own)) hello.info = own;
  hello.info.number = 0;
  hello.info.boot_nonce = 0;
  std::copy(std::begin(own.cluster_id), std::end(own.cluster_id), hello.info.cluster_id);
  write(FrameType::hello_ack, encode_hello(hello));
  outsider_ = true;
  info_ = nullptr;
  claim_ = nullptr;
  arm(links_->owner().beat_ns());
}

void InboundLink::refuse(const Refusal& why) {
  write(FrameType::hello_ack, encode_hello({.refusal = why}));
  links_->owner().count_refused();
  links_->log(grey::LogLevel::warning, "refused a node from ", stream_->remote_address(), ": ",
              hello_.info.node_id, " ", why.text);
  retired_ = true;
  info_ = nullptr;
  claim_ = nullptr;
  timer_->cancel();
  reader_.stop();
  stream_->close();
}

void InboundLink::deliver(const FrameHeader& header, grey::Buffer payload) {
  // With a node that belongs to no cluster yet, or no more, only the service speaks: it forms them.
  if (!member_ && header.channel != grey::kChannelService) return;
  if (header.channel == kChannelRelay) {
    return links_->relay_service().receive(info_->number, payload);
  }
  links_->deliver(info_, header.channel, header.route, std::move(payload));
}

void InboundLink::retire() {
  if (!stream_ || retired_) return;
  retired_ = true;
  claim_ = nullptr;
  timer_->cancel();
  write(FrameType::goodbye, {});
  stream_->close();
}

void InboundLink::write(FrameType type, const std::string& bytes) {
  const grey::ByteView part = grey::view_of(bytes);
  const grey::Buffer frame = encode_frame({.type = type}, &part, 1);
  const grey::BufferRef ref = frame.ref();
  (void)stream_->write_buffer(&ref);  // a closed stream tells through on_closed
}

void InboundLink::on_closed(grey::Stream*, grey::Status) noexcept {
  stream_ = {};
  end();
}

void InboundLink::end() {
  if (stream_) stream_->abort();
  stream_ = {};
  claim_ = nullptr;
  links_->owner().release_bytes(std::exchange(held_bytes_, 0));
  timer_->cancel();
  links_->bury(this);
}

}  // namespace greyd
