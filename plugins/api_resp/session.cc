#include "session.h"

#include <algorithm>
#include <utility>

#include "grey/glue/plugin.h"
#include "grey/glue/string_buffer.h"

namespace grey::resp {
namespace {

constexpr size_t kMostPending = 128;
// A client that sends half a command or a large half transaction, or takes nothing of its answers,
// is not waited for any longer.
constexpr uint64_t kPatienceNs = 60'000'000'000;

}  // namespace

Session::Session(Context* context, RequestMetrics* metrics, ByteBudget* budget, Stream* stream)
    : PipelinedConnection(stream, budget, {kMostPending, context->most_bytes}),
      context_(context),
      metrics_(metrics),
      parser_(context->most_bytes),
      dialog_(context, stream),
      answers_(context->most_bytes) {
  metrics_->connections(1);
}

Session::~Session() {
  metrics_->connections(-1);
}

Session::Load Session::load() const {
  return {pending_.size(), held_, parser_.held_bytes() + dialog_.held_bytes()};
}

bool Session::parse(ByteView* bytes) {
  uint64_t taken = 0;
  const auto outcome = parser_.feed(*bytes, &taken);
  *bytes = {bytes->data + taken, bytes->size - taken};
  Call call;
  if (outcome == RequestParser::Outcome::command) {
    call = dialog_.next(parser_.take());
  } else if (outcome == RequestParser::Outcome::fault && parser_.fault().empty()) {
    give_up();
    return false;
  } else if (outcome == RequestParser::Outcome::fault) {
    call = dialog_.end(parser_.fault());
  } else if (budget()->full() && parser_.held_bytes() > kSmallRequestBytes) {
    call = dialog_.end("TRYAGAIN request buffers are full");
  } else {
    return false;
  }
  if (call.closes) stop_accepting();
  held_ += call.held_bytes;
  pending_.push_back(
      std::make_shared<Pending>(Pending{std::move(call), loop()->now_ns(), false, false}));
  schedule();
  return true;
}

void Session::advance() {
  if (!blocked()) begin_ready();
  write_answers();
}

bool Session::input_ended() const {
  return !accepting() || (half_closed_ && !has_unread());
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
  if (budget()->may_begin_answer()) return true;
  wait_for_budget();
  return false;
}

void Session::begin(const std::shared_ptr<Pending>& pending) {
  pending->begun = true;
  if (pending->call.reads) {
    answers_.begin();
    budget()->answer_begins();
  }
  // The answer comes also when the client has gone, and nobody keeps the command any more.
  pending->call.work->begin([this, weak = std::weak_ptr(pending)] {
    if (const auto waiting = weak.lock()) answered(waiting.get());
  });
}

void Session::answered(Pending* pending) {
  std::string& bytes = pending->call.work->reply.bytes();
  const bool may_be_left_out = pending->call.reads && !pending->call.changes;
  if (may_be_left_out && bytes.size() > kCopyLimitBytes && !budget()->has_room(bytes.size())) {
    bytes = "-TRYAGAIN response buffers are full\r\n";
  }
  const uint64_t size = bytes.size();
  if (pending->call.reads) {
    answers_.end(size);
    budget()->answer_ended(size);
  }
  pending->done = true;
  held_ += size;
  account();
  metrics_->answered(pending->call.work->reply.bytes().starts_with('-'),
                     loop()->now_ns() - pending->since_ns);
  schedule();
}

void Session::write_answers() {
  while (!blocked() && !pending_.empty() && pending_.front()->done) {
    std::string& bytes = pending_.front()->call.work->reply.bytes();
    held_ -= pending_.front()->call.held_bytes + bytes.size();
    if (bytes.size() <= kCopyLimitBytes) {
      output().append(bytes);
    } else {
      send(StringOwner::wrap(std::move(bytes)));
    }
    if (output().size() > kCopyLimitBytes) send(StringOwner::wrap(std::exchange(output(), {})));
    pending_.pop_front();
  }
  flush();
}

// What has been read is answered; clients find another node then.
void Session::continue_drain() {
  stop_accepting();
  schedule();
}

bool Session::half_closed() {
  half_closed_ = !pending_.empty() || has_unread() || unsent_bytes() != 0;
  schedule();
  return half_closed_;
}

uint64_t Session::write_timeout_ns() const {
  return kPatienceNs;
}

void Session::check_timeouts(uint64_t now_ns) {
  const bool half_asked = parser_.in_command() || dialog_.held_bytes() > kSmallRequestBytes;
  if (half_asked && pending_.empty() && idle_ns(now_ns) > kPatienceNs) give_up();
}

bool Session::can_be_spared(uint64_t now_ns) const {
  return pending_.empty() && unsent_bytes() == 0 && ServerSession::can_be_spared(now_ns);
}

void Session::refuse() {
  stop_accepting();
  (void)write("-ERR max number of clients reached\r\n");
  close();
}

void Session::abandon_requests() {
  for (const auto& pending : pending_) {
    pending->call.work->is_cancelled = true;
    if (pending->begun && !pending->done && pending->call.reads) budget()->answer_ended(0);
  }
  pending_.clear();
}

}  // namespace grey::resp
