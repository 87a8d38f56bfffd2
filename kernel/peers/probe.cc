#include "peers/probe.h"

#include <cstring>
#include <utility>

#include "peers/loop_links.h"

namespace greyd {
namespace {

// Together below the five seconds that are promised.
constexpr uint64_t kConnectNs = 3'000'000'000;
constexpr uint64_t kAnswerNs = 1'500'000'000;

}  // namespace

Probe::Probe(LoopLinks* links, std::string address, grey::ProbeDone* done)
    : links_(links), address_(std::move(address)), done_(done) {
  timer_ = grey::Ref<grey::Timer>::adopt(links->loop()->make_timer(this));
}

Probe::~Probe() {
  if (stream_) stream_->abort();
}

void Probe::begin() {
  connecting_ = true;
  links_->owner().world().transport->connect(links_->loop(), "peer", address_.c_str(), kConnectNs,
                                             this);
}

void Probe::end(std::unique_ptr<Probe> probe) {
  probe->links_ = nullptr;
  probe->timer_->cancel();
  probe->tell(grey::StatusCode::cancelled, "this node is shutting down");
  if (probe->connecting_) (void)probe.release();  // connected() follows
}

void Probe::connected(grey::Status status, grey::Stream* stream) noexcept {
  connecting_ = false;
  stream_ = grey::Ref<grey::Stream>::adopt(stream);
  if (!links_) {
    delete this;
    return;
  }
  if (status.code == grey::StatusCode::refused) {
    return finish(status.code, "connection refused");
  }
  if (status.code == grey::StatusCode::permission_denied) return rejected(grey::describe(status));
  if (!status.ok()) return finish(grey::StatusCode::unreachable, grey::describe(status));
  reader_.set_limit(kMaxHelloBytes);
  stream_->set_handler(this);
  timer_->arm(links_->loop()->now_ns() + kAnswerNs);
  greet();
}

// As somebody outside of all clusters, who wants no link and so proves nothing: see
// InboundLink::acknowledge.
void Probe::greet() {
  Hello hello;
  hello.info = links_->owner().own_info();
  hello.info.number = 0;
  std::memset(hello.info.cluster_id, 0, sizeof(hello.info.cluster_id));
  std::memset(hello.info.instance_uuid, 0, sizeof(hello.info.instance_uuid));
  const std::string bytes = encode_hello(hello);
  const grey::ByteView part = grey::view_of(bytes);
  (void)stream_->write(encode_frame({.type = FrameType::hello}, &part, 1).view());
}

void Probe::on_data(grey::Stream*, grey::ByteView bytes) noexcept {
  const grey::Status status =
      reader_.feed(bytes, [this](const FrameHeader& header, const grey::Buffer& payload) {
        if (header.type == FrameType::alive) return;
        reader_.stop();
        Hello answer;
        if (header.type == FrameType::hello_ack && decode_hello(payload.view(), &answer)) {
          return on_answer(answer);
        }
        finish(grey::StatusCode::unreachable, "the remote node is shutting down");
      });
  if (!status.ok())
    rejected("the address is not a node's network.raft_addr: it sent " + std::string(status.text));
}

void Probe::on_answer(const Hello& answer) {
  const grey::PeerInfo own = links_->owner().own_info();
  if (answer.refusal) {
    return rejected(std::string("it rejected this node: ") + own.node_id + " " +
                    answer.refusal.text);
  }
  const bool is_named = *answer.info.node_id != '\0';
  const std::string name = is_named ? answer.info.node_id : "the remote node";
  if (const Refusal refusal = refusal_by_level(answer, own)) {
    return rejected(name + " " + refusal.text);
  }
  if (is_named) {
    const Refusal refusal = links_->owner().certificate_refusal(stream_.get(), 0, &answer.info);
    if (refusal) return rejected(name + " " + refusal.text);
  }
  finish(grey::StatusCode::ok, "", &answer.info);
}

void Probe::rejected(const std::string& why) {
  finish(grey::StatusCode::permission_denied, why);
}

void Probe::run() noexcept {
  finish(grey::StatusCode::unreachable, "handshake timed out");
}

void Probe::on_closed(grey::Stream*, grey::Status status) noexcept {
  stream_ = {};
  if (status.code == grey::StatusCode::permission_denied) {
    return rejected("it does not trust this node's certificate; see its log");
  }
  finish(grey::StatusCode::unreachable, "connection closed during the handshake");
}

void Probe::tell(grey::StatusCode code, const std::string& why, const grey::PeerInfo* info) {
  grey::ProbeDone* done = std::exchange(done_, nullptr);
  if (done) done->probed(grey::make_status(code), info, why.c_str());
}

void Probe::finish(grey::StatusCode code, const std::string& why, const grey::PeerInfo* info) {
  if (!done_) return;
  timer_->cancel();
  if (stream_) std::exchange(stream_, {})->abort();
  LoopLinks* links = links_;
  tell(code, why, info);
  links->bury(this);
}

}  // namespace greyd
