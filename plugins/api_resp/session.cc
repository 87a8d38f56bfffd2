#include "session.h"

#include <algorithm>
#include <utility>

#include "grey/glue/plugin.h"
#include "grey/glue/string_buffer.h"

namespace grey::resp {
namespace {

constexpr size_t kMostPending = 128;
constexpr uint64_t kCopyLimit = 32 << 10;  // larger answers go out without a copy
// A command may grow so far even when the node has no memory left for commands.
constexpr uint64_t kSmallCommand = 16 << 10;
// A client that sends half a command or a large half transaction, or takes nothing of its answers,
// is not waited for any longer.
constexpr uint64_t kPatienceNs = 60'000'000'000;
constexpr uint64_t kDrainLimitNs = 4'000'000'000;

}  // namespace

Session::Session(Context* context, RequestMetrics* metrics, ByteBudget* budget, Stream* stream)
    : ServerSession(stream),
      context_(context),
      metrics_(metrics),
      budget_(budget),
      parser_(context->most_bytes),
      dialog_(context, loop(), stream->remote_address()),
      answers_(context->most_bytes),
      active_ns_(loop()->now_ns()) {
  metrics_->connections(1);
}

Session::~Session() {
  metrics_->connections(-1);
  budget_->change(counted_, 0);
}

void Session::received(ByteView bytes) {
  active_ns_ = loop()->now_ns();
  if (ends_) return;
  read(bytes);
  account();
}

// Only what ends by itself counts: commands under way, and answers that the client has not taken.
bool Session::full() const {
  if (blocked_ || pending_.size() >= kMostPending) return true;
  if (pending_.empty()) return false;
  return held_ + stream()->unsent_bytes() >= context_->most_bytes || budget_->full();
}

void Session::read(ByteView bytes) {
  while (bytes.size > 0 && !ends_ && stream()) {
    if (full()) {
      unread_.assign(text_of(bytes));
      if (!std::exchange(paused_, true)) stream()->pause_reading();
      return;
    }
    uint64_t taken = 0;
    const auto outcome = parser_.feed(bytes, &taken);
    bytes = {bytes.data + taken, bytes.size - taken};
    Call call;
    if (outcome == RequestParser::Outcome::command) {
      call = dialog_.next(parser_.take());
    } else if (outcome == RequestParser::Outcome::fault && parser_.fault().empty()) {
      return give_up();
    } else if (outcome == RequestParser::Outcome::fault) {
      call = dialog_.end(parser_.fault());
    } else if (budget_->full() && parser_.held_bytes() > kSmallCommand) {
      call = dialog_.end("TRYAGAIN request buffers are full");
    } else {
      return;
    }
    ends_ = call.closes;
    held_ += call.held_bytes;
    pending_.push_back(
        std::make_shared<Pending>(Pending{std::move(call), loop()->now_ns(), false, false}));
    schedule();
  }
}

void Session::schedule() {
  if (due_ || !stream()) return;
  due_ = shared_from_this();
  loop()->defer(TurnPhase::step, this);
}

void Session::run() noexcept {
  const auto keep = std::move(due_);
  if (stream()) {
    if (!blocked_) begin_ready();
    write_answers();
    resume();
    account();
    if (pending_.empty() && (ends_ || (half_closed_ && unread_.empty()))) close();
  }
  // What this one did not need is another's.
  if (std::exchange(has_room_, false)) budget_->wake();
}

// Some are done at once, and may let others begin.
void Session::begin_ready() {
  for (size_t i = 0; i < pending_.size(); ++i) {
    const std::shared_ptr<Pending> next = pending_[i];
    if (next->begun) continue;
    if (must_wait(i)) {
      if (next->call.is_alone) return;
      continue;
    }
    if (!may_answer(next->call)) return;
    begin(next);
  }
}

bool Session::must_wait(size_t index) const {
  const Call& call = pending_[index]->call;
  for (size_t i = 0; i < index; ++i) {
    const Pending& earlier = *pending_[i];
    if (earlier.done) continue;
    if (call.is_alone || earlier.call.is_alone) return true;
    if (call.is_direct && earlier.call.is_direct && earlier.call.work->is_submitted) continue;
    const std::vector<uint64_t>& theirs = earlier.call.keys;
    const bool shared = std::any_of(call.keys.begin(), call.keys.end(), [&](uint64_t key) {
      return std::find(theirs.begin(), theirs.end(), key) != theirs.end();
    });
    if (shared) return true;
  }
  return false;
}

// What answers may come to while the client takes none of them must fit.
bool Session::may_answer(const Call& call) {
  if (!call.reads) return true;
  if (answers_.room(held_ + stream()->unsent_bytes()) == 0) return false;
  if (budget_->may_begin_answer()) return true;
  budget_->wait(this);
  return false;
}

void Session::begin(const std::shared_ptr<Pending>& pending) {
  pending->begun = true;
  if (pending->call.reads) {
    answers_.begin();
    budget_->answer_begins();
  }
  // The answer comes also when the client has gone, and nobody keeps the command any more.
  pending->call.work->begin([this, weak = std::weak_ptr(pending)] {
    if (const auto waiting = weak.lock()) answered(waiting.get());
  });
}

void Session::answered(Pending* pending) {
  std::string& bytes = pending->call.work->reply.bytes();
  const bool may_be_left_out = pending->call.reads && !pending->call.changes;
  if (may_be_left_out && bytes.size() > kCopyLimit && !budget_->has_room(bytes.size())) {
    bytes = "-TRYAGAIN response buffers are full\r\n";
  }
  const uint64_t size = bytes.size();
  if (pending->call.reads) {
    answers_.end(size);
    budget_->answer_ended(size);
  }
  pending->done = true;
  held_ += size;
  account();
  metrics_->answered(pending->call.work->reply.bytes().starts_with('-'),
                     loop()->now_ns() - pending->since_ns);
  schedule();
}

void Session::write_answers() {
  std::string out;
  while (!blocked_ && !pending_.empty() && pending_.front()->done) {
    std::string& bytes = pending_.front()->call.work->reply.bytes();
    held_ -= pending_.front()->call.held_bytes + bytes.size();
    if (bytes.size() <= kCopyLimit) {
      out.append(bytes);
    } else {
      send(StringOwner::wrap(std::exchange(out, {})));
      send(StringOwner::wrap(std::move(bytes)));
    }
    if (out.size() > kCopyLimit) send(StringOwner::wrap(std::exchange(out, {})));
    pending_.pop_front();
  }
  if (!out.empty()) blocked_ = write(out).code == StatusCode::busy || blocked_;
}

void Session::send(const Buffer& bytes) {
  if (bytes.empty() || !stream()) return;
  const BufferRef sent = bytes.ref();
  blocked_ = stream()->write_buffer(&sent).code == StatusCode::busy || blocked_;
}

// Goes on with what was left unread.
void Session::resume() {
  if (!paused_ || !stream() || ends_ || full()) return;
  const std::string bytes = std::exchange(unread_, {});
  read(view_of(bytes));
  if (!unread_.empty() || !stream()) return;
  paused_ = false;
  stream()->resume_reading();
}

void Session::account() {
  const uint64_t held = held_ + unread_.size() + parser_.held_bytes() + dialog_.held_bytes() +
                        (stream() ? stream()->unsent_bytes() : 0);
  budget_->change(std::exchange(counted_, held), held);
}

void Session::room() {
  has_room_ = true;
  schedule();
}

void Session::writable() {
  blocked_ = false;
  active_ns_ = loop()->now_ns();
  schedule();
}

// What has been read is answered; clients find another node then.
void Session::drain() {
  if (!stream() || draining_since_ns_ != 0) return;
  draining_since_ns_ = loop()->now_ns();
  ends_ = true;
  schedule();
}

bool Session::half_closed() {
  half_closed_ = !pending_.empty() || !unread_.empty() || has_unsent();
  schedule();
  return half_closed_;
}

void Session::check_time(uint64_t now_ns) {
  const uint64_t unsent = stream()->unsent_bytes();
  if (unsent < std::exchange(last_unsent_, unsent)) active_ns_ = now_ns;
  const bool half_asked = parser_.in_command() || dialog_.held_bytes() > kSmallCommand;
  const bool waits_for_client = unsent != 0 || (half_asked && pending_.empty());
  const bool drained = draining_since_ns_ != 0 && now_ns - draining_since_ns_ >= kDrainLimitNs;
  if (drained || (waits_for_client && now_ns - active_ns_ > kPatienceNs)) return give_up();
  account();
}

bool Session::can_be_spared(uint64_t now_ns) const {
  return pending_.empty() && !has_unsent() && ServerSession::can_be_spared(now_ns);
}

void Session::refuse() {
  ends_ = true;
  (void)write("-ERR max number of clients reached\r\n");
  close();
}

void Session::gone() {
  budget_->forget(this);
  for (const auto& pending : pending_) {
    pending->call.work->is_cancelled = true;
    if (pending->begun && !pending->done && pending->call.reads) budget_->answer_ended(0);
  }
  pending_.clear();
}

}  // namespace grey::resp
