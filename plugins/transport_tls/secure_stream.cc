#include "secure_stream.h"

#include <cassert>
#include <cstring>
#include <utility>

#include "grey/certificate_subject.h"
#include "grey/glue/string_buffer.h"
#include "grey/host_extras.h"
#include "grey/host_load.h"
#include "verified_streams.h"

namespace grey::tls {
namespace {

constexpr size_t kSealAtOnce = 64 << 10;   // of what is gathered
constexpr size_t kNotGathered = 16 << 10;  // larger pieces are sealed where they are
constexpr size_t kCopied = 32 << 10;       // up to here the stream below gathers, too
constexpr size_t kCopiedIntoBacklog = 1 << 20;
// A handshake's messages are some KiB; more is held back in the network.
constexpr size_t kMaxAhead = 16 << 10;
constexpr char kHungUp[] = "disconnected during the handshake";

// TLS begins with a handshake record: its type, and the version that all say they speak. Neither a
// line of HTTP does, nor a first frame between nodes, which would be longer than those may be.
enum class Greeting { unclear, tls, plain };
Greeting greeting_of(const std::string& first) {
  constexpr char kHandshakeRecord[] = {0x16, 0x03};
  for (size_t i = 0; i < first.size() && i < sizeof(kHandshakeRecord); ++i) {
    if (first[i] != kHandshakeRecord[i]) return Greeting::plain;
  }
  if (first.size() < 3) return Greeting::unclear;
  return first[2] >= 1 && first[2] <= 3 ? Greeting::tls : Greeting::plain;
}

Status ended() {
  return make_status(StatusCode::closed, "the connection is closed");
}

}  // namespace

class SecureStream::ShownCertificate final : public Implements<PeerCertificate> {
 public:
  explicit ShownCertificate(credentials::CertificateInfo info)
      : info_(std::move(info)), subject_(Ref<Subject>::adopt(new Subject(info_.common_name))) {}
  Object* query(const char* interface_id) noexcept override {
    if (std::strcmp(interface_id, CertificateSubject::kInterfaceId) == 0) {
      return subject_->query(interface_id);
    }
    return Implements<PeerCertificate>::query(interface_id);
  }
  uint32_t name_count() noexcept override { return static_cast<uint32_t>(info_.names.size()); }
  const char* name(uint32_t index) noexcept override {
    return index < info_.names.size() ? info_.names[index].c_str() : nullptr;
  }
  const char* issuer() noexcept override { return info_.issuer.c_str(); }
  uint64_t expires_ms() noexcept override { return info_.expires_ms; }
  const uint8_t* fingerprint() noexcept override { return info_.fingerprint.data(); }

 private:
  struct Subject final : Implements<CertificateSubject> {
    explicit Subject(std::string given) : name(std::move(given)) {}
    const char* common_name() noexcept override { return name.c_str(); }
    const std::string name;
  };

  const credentials::CertificateInfo info_;
  const Ref<Subject> subject_;
};

SecureStream::SecureStream(Ref<Stream> raw, const PortRules& rules, HandshakeQueue* handshakes)
    : raw_(std::move(raw)),
      loop_(raw_->loop()),
      remote_address_(raw_->remote_address()),
      context_(rules.context),
      plaintext_(rules.plaintext),
      plain_connections_(rules.plain_connections),
      session_(context_ ? std::make_unique<TlsSession>(context_) : nullptr),
      handshakes_(handshakes),
      too_late_([this] {
        const Hold hold(this);
        if (state_ != State::refusing) {
          failure_ = "did not finish the handshake in time";
          failure_status_ = make_status(StatusCode::timed_out, "the TLS handshake timed out");
        }
        if (raw_) raw_->abort();
        tell_ready(failure_status_);
      }) {}

SecureStream::~SecureStream() {
  leave_list();
}

void SecureStream::leave_list() {
  if (list_) list_->remove(list_entry_);
  list_ = nullptr;
}

void SecureStream::begin(uint64_t timeout_ns, Ready ready) {
  const Hold hold(this);
  ready_ = std::move(ready);
  timeout_ = Ref<Timer>::adopt(loop_->make_timer(&too_late_));
  timeout_->arm(loop_->now_ns() + timeout_ns);
  raw_->set_handler(this);
  if (!session_) return get_ready();
  if (context_->policy().is_server) return;
  state_ = State::shaking;
  shake();
}

void SecureStream::on_data(Stream*, ByteView bytes) noexcept {
  const Hold hold(this);
  addressed_ = true;
  if (state_ == State::open && received_.empty()) {
    deliver(&bytes);
    received_ = string_of(bytes);
    return;
  }
  received_.append(text_of(bytes));
  if (state_ == State::greeting) greet();
  if (state_ == State::shaking) shake();
  if (state_ == State::open) deliver_received();
}

void SecureStream::greet() {
  const Greeting greeting =
      plaintext_ == Plaintext::refuse ? Greeting::tls : greeting_of(received_);
  if (greeting == Greeting::unclear) return;
  state_ = State::shaking;
  if (greeting == Greeting::tls) return;
  session_ = nullptr;
  get_ready();
}

// One step at a time: what arrives meanwhile is the next one's.
void SecureStream::shake() {
  if (stepping_) {
    if (received_.size() > kMaxAhead) raw_->pause_reading();
    return;
  }
  const TlsPolicy& policy = context_->policy();
  const Rank rank = !policy.is_server ? Rank::dialled
                    : policy.is_peer  ? Rank::node
                    : begun_          ? Rank::begun
                                      : Rank::beginning;
  stepping_ = begun_ = true;
  step_in_ = std::exchange(received_, {});
  take_hold();
  if (handshakes_->submit(this, rank)) return;
  stepping_ = false;
  drop_hold();  // the caller has one, too
  fail(make_status(StatusCode::busy, "too many concurrent TLS handshakes"),
       "was rejected (too many concurrent handshakes)");
}

void SecureStream::run() noexcept {
  ByteView rest = view_of(step_in_);
  if (!gone_) progress_ = session_->handshake(&rest, &step_out_);
  step_in_.erase(0, step_in_.size() - rest.size);
  post(loop_, [this] {
    step_done();
    handshakes_->known();
    drop_hold();
  });
}

void SecureStream::step_done() {
  stepping_ = false;
  if (state_ != State::shaking) return;  // given up meanwhile
  if (!step_out_.empty()) (void)raw_->write(view_of(step_out_));
  std::string().swap(step_out_);
  const bool has_more = !received_.empty();
  received_.insert(0, std::exchange(step_in_, {}));
  if (progress_ == TlsSession::Progress::failed) {
    return fail(make_status(StatusCode::permission_denied, "the TLS handshake failed"),
                session_->failure());
  }
  if (progress_ == TlsSession::Progress::done) return get_ready();
  if (raw_ended_ && !has_more) return fail(ended(), kHungUp);
  raw_->resume_reading();
  if (has_more) shake();
}

void SecureStream::get_ready() {
  state_ = State::open;
  if (session_) {
    if (auto info = session_->peer_certificate()) {
      certificate_ = make_ref<ShownCertificate>(std::move(*info));
    }
  } else if (plain_connections_) {
    counted_as_plain_ = plain_connections_->enter(!context_ || context_->policy().is_peer);
  }
  // Nothing is delivered before there is a handler.
  pause_reading();
  tell_ready(ok_status());
}

// What has been written by now says why; it is sent first.
void SecureStream::fail(Status status, std::string why) {
  failure_ = std::move(why);
  failure_status_ = status;
  state_ = State::refusing;
  raw_->close();
}

void SecureStream::tell_ready(Status status) {
  timeout_ = {};
  if (!status.ok()) {
    state_ = State::over;
    raw_ = {};
  }
  const Ready ready = std::exchange(ready_, nullptr);
  if (ready) ready(status);
}

std::string SecureStream::remark() const {
  if (!certificate_ || certificate_->expires_ms() > context_->now_ms()) return {};
  return "presented a certificate that expired on " +
         credentials::date_text(certificate_->expires_ms()) +
         "; accepted within security.tls.expired_grace";
}

void SecureStream::enlist(std::shared_ptr<VerifiedStreams> list) {
  if (!certificate_) return;
  list_ = std::move(list);
  list_entry_ = list_->add(this);
}

std::string SecureStream::review(const Credentials& by) const {
  return state_ == State::open && session_ ? session_->review(by) : "";
}

void SecureStream::ask_for_renewal() {
  if (state_ != State::open || !handler_ || context_->policy().is_server) return;
  void* const handler = handler_->extension(RenewalHandler::kInterfaceId);
  if (handler) static_cast<RenewalHandler*>(handler)->on_renewal_wanted();
}

void SecureStream::disown() {
  if (state_ != State::open) return;
  raw_->abort();
  on_closed(nullptr, make_status(StatusCode::permission_denied, "untrusted peer certificate"));
}

Object* SecureStream::query(const char* interface_id) noexcept {
  if (certificate_ && std::strcmp(interface_id, PeerCertificate::kInterfaceId) == 0) {
    return certificate_->query(interface_id);
  }
  if (raw_ && (std::strcmp(interface_id, StreamEndpoint::kInterfaceId) == 0 ||
               std::strcmp(interface_id, StreamPriority::kInterfaceId) == 0 ||
               std::strcmp(interface_id, StreamBuffering::kInterfaceId) == 0))
    return raw_->query(interface_id);
  if (is_encrypted() && std::strcmp(interface_id, EncryptedStream::kInterfaceId) == 0) {
    retain();
    return &encryption_;
  }
  return LoopObject::query(interface_id);
}

void SecureStream::set_handler(StreamHandler* handler) noexcept {
  assert(!handler_);
  if (state_ == State::over) return;
  handler_ = handler;
  resume_reading();
}

void SecureStream::pause_reading() noexcept {
  reading_ = false;
  if (raw_) raw_->pause_reading();
}

void SecureStream::resume_reading() noexcept {
  reading_ = true;
  if (state_ != State::open || !handler_) return;
  raw_->resume_reading();
  if (received_.empty() && !raw_ended_) return;
  if (std::exchange(delivery_planned_, true)) return;
  defer(TurnPhase::step, [this] {
    delivery_planned_ = false;
    if (state_ == State::open) deliver_received();
  });
}

void SecureStream::deliver_received() {
  const std::string bytes = std::exchange(received_, {});
  ByteView rest = view_of(bytes);
  deliver(&rest);
  received_ = string_of(rest);
}

// Leaves in `bytes` what the handler does not want to hear now.
void SecureStream::deliver(ByteView* bytes) {
  bool more = true;
  if (session_) {
    more = open_records(bytes);
  } else if (reading_ && bytes->size > 0) {
    handler_->on_data(this, std::exchange(*bytes, {}));
  }
  if (state_ != State::open || !reading_) return;
  if (raw_ended_) more = false;
  if (!more && !tell_end()) finish();
}

// False when the other side sends nothing more, or nothing that makes sense.
bool SecureStream::open_records(ByteView* bytes) {
  std::string answers;
  uint8_t plain[TlsSession::kRecordBytes];
  auto reading = TlsSession::Reading::more;
  while (state_ == State::open && reading_) {
    size_t size = 0;
    reading = session_->open(bytes, plain, &size, &answers);
    if (size == 0) break;
    handler_->on_data(this, {plain, size});
  }
  if (!answers.empty() && state_ == State::open) send(std::move(answers));
  if (reading == TlsSession::Reading::failed && state_ == State::open) {
    broken_ =
        session_->is_refused()
            ? make_status(StatusCode::permission_denied, "the peer rejected the TLS connection")
            : make_status(StatusCode::corruption, "received invalid TLS data");
    finish();
  }
  return reading == TlsSession::Reading::more;
}

// The other side says so by TLS and by TCP, or by only one of them; the handler hears it once.
bool SecureStream::tell_end() {
  if (!std::exchange(end_told_, true)) open_after_end_ = handler_->on_end(this);
  return open_after_end_;
}

// Nobody listens any more: what is queued is sent, and on_closed follows.
void SecureStream::finish() {
  if (state_ != State::open) return;
  seal_pending();
  state_ = State::closing;
  raw_->close();
}

bool SecureStream::on_end(Stream*) noexcept {
  const Hold hold(this);
  raw_ended_ = true;
  if (state_ == State::shaking && stepping_) return true;
  if (state_ != State::open) return false;
  if (!received_.empty() || !reading_) return true;
  const bool stays = tell_end();
  if (!stays) seal_pending();
  return stays;
}

void SecureStream::on_closed(Stream*, Status status) noexcept {
  const Hold hold(this);
  const State before = std::exchange(state_, State::over);
  raw_ = {};
  gone_ = true;
  counted_as_plain_ = nullptr;
  leave_list();
  if (before == State::greeting || before == State::shaking) {
    failure_ = kHungUp;
    failure_status_ = addressed_ ? make_status(StatusCode::permission_denied,
                                               "peer disconnected in the handshake")
                                 : ended();
  }
  if (ready_) return tell_ready(failure_status_);
  if (StreamHandler* const handler = std::exchange(handler_, nullptr)) {
    handler->on_closed(this, broken_.ok() ? status : broken_);
  }
}

void SecureStream::on_writable(Stream*) noexcept {
  const Hold hold(this);
  blocked_ = false;
  if (std::exchange(told_busy_, false) && handler_) handler_->on_writable(this);
}

Status SecureStream::write(ByteView bytes) noexcept {
  if (state_ != State::open) return ended();
  if (!session_) {
    blocked_ = raw_->write(bytes).code == StatusCode::busy || blocked_;
    return after_writing();
  }
  if (bytes.size >= kNotGathered) {
    seal_pending();
    seal(bytes);
    return after_writing();
  }
  pending_.append(text_of(bytes));
  if (pending_.size() >= kSealAtOnce) {
    seal_pending();
  } else {
    schedule_seal();
  }
  return after_writing();
}

Status SecureStream::write_buffer(const BufferRef* buffer) noexcept {
  if (state_ != State::open) return ended();
  if (session_) return write(view_of(*buffer));
  blocked_ = raw_->write_buffer(buffer).code == StatusCode::busy || blocked_;
  return after_writing();
}

Status SecureStream::after_writing() {
  if (!blocked_) return ok_status();
  told_busy_ = true;
  return make_status(StatusCode::busy, "the peer is reading too slowly");
}

uint64_t SecureStream::unsent_bytes() noexcept {
  return pending_.size() + (raw_ ? raw_->unsent_bytes() : 0);
}

void SecureStream::schedule_seal() {
  if (std::exchange(seal_planned_, true)) return;
  defer(TurnPhase::flush, [this] {
    seal_planned_ = false;
    if (state_ == State::open) seal_pending();
  });
}

void SecureStream::seal_pending() {
  if (pending_.empty()) return;
  seal(view_of(pending_));
  pending_.clear();
  if (pending_.capacity() > kNotGathered) std::string().swap(pending_);
}

void SecureStream::seal(ByteView bytes) {
  std::string sealed;
  constexpr size_t kOverhead = 32;  // of a record, at most
  sealed.reserve(bytes.size + (bytes.size / TlsSession::kRecordBytes + 1) * kOverhead);
  session_->seal(bytes, &sealed);
  send(std::move(sealed));
}

void SecureStream::send(std::string bytes) {
  Status status = ok_status();
  // The stream below packs copies into equal chunks, so a backlog does not fragment the heap.
  const bool joins_backlog = raw_->unsent_bytes() > kCopied && bytes.size() <= kCopiedIntoBacklog;
  if (bytes.size() <= kCopied || joins_backlog) {
    status = raw_->write(view_of(bytes));
  } else {
    const Buffer buffer = StringOwner::wrap(std::move(bytes));
    const BufferRef ref = buffer.ref();
    status = raw_->write_buffer(&ref);
  }
  blocked_ = status.code == StatusCode::busy || blocked_;
}

void SecureStream::close() noexcept {
  if (state_ != State::open) return;
  if (session_) {
    seal_pending();
    std::string farewell;
    session_->end(&farewell);
    send(std::move(farewell));
  }
  state_ = State::closing;
  raw_->close();
}

void SecureStream::abort() noexcept {
  state_ = State::over;
  handler_ = nullptr;
  gone_ = true;
  leave_list();
  ready_ = nullptr;
  timeout_ = {};
  if (raw_) raw_->abort();
  raw_ = {};
}

template <typename Function>
void SecureStream::defer(TurnPhase phase, Function function) {
  take_hold();
  auto task = [this, function] {
    function();
    drop_hold();
  };
  loop_->defer(phase, new OnceTask<decltype(task)>(std::move(task)));
}

}  // namespace grey::tls
