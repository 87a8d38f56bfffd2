#include "session.h"

#include <algorithm>
#include <utility>

#include "call_later.h"
#include "grey/glue/plugin.h"
#include "grey/glue/string_buffer.h"
#include "introspection/command_stats.h"
#include "request_metrics.h"

namespace grey::resp {
namespace {

constexpr size_t kMostPending = 128;
// A client that sends half a command or a large half transaction, or takes nothing of its answers,
// is not waited for any longer.
constexpr uint64_t kPatienceNs = 60'000'000'000;
// Enough that a client can send a moderate pipeline and close without losing any of it.
constexpr uint64_t kReadAheadBytes = 1 << 20;
// A client that neither reads nor can write for so long is waiting for this node.
constexpr uint64_t kDeadlockNs = 2'000'000'000;
// A client that has left may be back with newer writes, so its commands do not start much later.
constexpr uint64_t kAfterCloseNs = 5'000'000'000;
constexpr uint64_t kLongReadNs = 2 * kCommandTimeoutNs;
constexpr uint32_t kMaxHalfClosedReaders = 4;
constexpr uint64_t kMaxHalfClosedReadNs = 30'000'000'000;

}  // namespace

Session::Session(Context* context, Ref<MemoryAccount> account, Stream* stream)
    : AccountedConnection(stream, std::move(account), {kMostPending, context->settings.most_bytes}),
      context_(context),
      hold_(context->calls->hold()),
      parser_(context->settings.most_bytes),
      dialog_(
          context, stream, memory(), [this](const Buffer& bytes) { push(bytes); },
          [this](std::string_view reason) { disconnect(reason); }),
      pipeline_(context, stream->loop(), this) {
  context_->metrics->connections(1);
}

// The members and the base class still use the plugin.
Session::~Session() {
  if (is_half_closed_reader_) --context_->half_closed_readers;
  post(loop(), [hold = std::move(hold_)] {});
}

Session::Load Session::load() const {
  return {pipeline_.calls().size(), command_bytes_ + reply_bytes_,
          parser_.held_bytes() + push_bytes_, input_held_};
}

Session::Footprint Session::footprint() const {
  return {command_bytes_, parser_.held_bytes(), parser_.expected_bytes(), dialog_.held_bytes()};
}

void Session::refuse_input() {
  enqueue(dialog_.end("TRYAGAIN request buffers are full"));
}

void Session::report_eviction() {
  report_slow_client("it is too slow, and other clients need its memory");
}

bool Session::parse(ByteView* bytes) {
  uint64_t taken = 0;
  const auto outcome = parser_.feed(*bytes, &taken);
  *bytes = {bytes->data + taken, bytes->size - taken};
  context_->stats->transferred(loop(), taken, 0);
  Call call;
  if (outcome == RequestParser::Outcome::command) {
    call = dialog_.next(parser_.take());
  } else if (outcome == RequestParser::Outcome::fault && parser_.fault().empty()) {
    stop_accepting();
    give_up();
    return false;
  } else if (outcome == RequestParser::Outcome::fault) {
    call = dialog_.end(parser_.fault());
  } else {
    return false;
  }
  enqueue(std::move(call));
  return true;
}

void Session::enqueue(Call call) {
  if (is_closing_) return;
  is_closing_ = call.closes;
  if (is_closing_) stop_accepting();
  input_held_ = input_held_ || call.holds_input;
  command_bytes_ += call.held_bytes;
  pipeline_.add(std::move(call));
  schedule();
}

void Session::advance() {
  if (!blocked()) pipeline_.start_ready();
  write_answers(!pushes_.empty());
  push_bytes_ = 0;
  for (const Buffer& message : std::exchange(pushes_, {})) {
    if (message.size() > kCopyLimitBytes) {
      send(message);
    } else {
      output().append(message.text());
    }
  }
  flush();
}

// Replies must not pile up behind a slow command, or before the client has shown that it reads.
bool Session::may_start(const Call& call) {
  if (reply_bytes_ <= kCopyLimitBytes || &call == &pipeline_.calls().front()->call) return true;
  return reply_bytes_ < context_->settings.most_bytes && memory()->has_space() != 0;
}

std::function<void()> Session::starting(const std::shared_ptr<Pending>& pending) {
  if (!stream() && !pending->call.changes) pending->call.work->is_cancelled = true;
  pending->call.work->start_by_ns = start_by_ns_;
  // The pipeline keeps the call until it is done.
  return [this, self = shared_from_this(), call = pending.get()] { answered(call); };
}

void Session::retry_later(uint64_t delay_ns) {
  if (std::exchange(retry_due_, true)) return;
  call_later(loop(), delay_ns, [this, self = shared_from_this()] {
    retry_due_ = false;
    schedule();
  });
}

void Session::answered(Pending* pending) {
  std::string& bytes = pending->call.work->reply.bytes();
  // A batch has reserved the replies of all its connections on the first one's account.
  const bool may_be_left_out =
      pending->call.reads && !pending->call.changes && pending->call.batching != Batching::computed;
  if (may_be_left_out && bytes.size() > kCopyLimitBytes && memory()->may_keep(bytes.size()) == 0) {
    bytes = "-TRYAGAIN response buffers are full\r\n";
  }
  if (pending->call.work->is_cancelled && bytes.starts_with('-')) {
    bytes = "-TRYAGAIN the read took too long for a half-closed connection; keep it open\r\n";
  }
  const uint64_t size = bytes.size();
  pending->done = true;
  reply_bytes_ += size;
  account();
  const uint64_t duration_ns = loop()->now_ns() - pending->since_ns;
  if (size != 0) {
    context_->metrics->answered(bytes.starts_with('-'), duration_ns);
    context_->stats->record(dialog_.connection(), pending->call, duration_ns);
  }
  if (pending->call.holds_input) {
    input_held_ = false;
    if (std::optional<Call> next = dialog_.resume(pending->call)) enqueue(std::move(*next));
  }
  if (!stream()) dialog_.connection().subscriber.reset();
  schedule();
}

void Session::write_answers(bool even_if_blocked) {
  while (even_if_blocked || !blocked()) {
    const std::shared_ptr<Pending> first = pipeline_.take_ended();
    if (!first) break;
    std::string& bytes = first->call.work->reply.bytes();
    command_bytes_ -= first->call.held_bytes;
    reply_bytes_ -= bytes.size();
    context_->stats->transferred(loop(), 0, bytes.size());
    if (bytes.size() <= kCopyLimitBytes) {
      output().append(bytes);
    } else {
      send(StringOwner::wrap(std::move(bytes)));
    }
    if (output().size() > kCopyLimitBytes) send(StringOwner::wrap(std::exchange(output(), {})));
    // may_start() may have held it back behind this reply.
    if (!pipeline_.calls().empty() && !pipeline_.calls().front()->begun) schedule();
  }
  flush();
}

// advance() sends it after the replies that are ready, since one may confirm its subscription.
void Session::push(const Buffer& bytes) {
  if (!stream()) return;
  const uint64_t waiting = unsent_bytes() + push_bytes_;
  const bool starves_others = waiting > 2 * kCopyLimitBytes && memory()->may_buffer() == 0;
  if (starves_others ||
      (waiting != 0 && waiting + bytes.size() > context_->settings.subscriber_bytes)) {
    report_slow_client("its unread messages exceed subscriber_limit or buffer_limit");
    return give_up();
  }
  if (waiting == 0) mark_active();
  context_->stats->transferred(loop(), 0, bytes.size());
  pushes_.push_back(bytes);
  push_bytes_ += bytes.size();
  account();
  schedule();
}

void Session::disconnect(std::string_view reason) {
  dialog_.connection().subscriber.reset();
  if (!stream()) return;
  log_line(context_->host, LogLevel::warning, "disconnecting the Redis client ",
           stream()->remote_address(), ": ", reason);
  stop_accepting();
  schedule();
}

void Session::report_slow_client(const char* why) {
  context_->metrics->slow_client();
  log_line(context_->host, LogLevel::warning, "disconnecting the Redis client ",
           stream()->remote_address(), ": ", why);
}

// What has been read is answered; clients find another node then.
void Session::continue_drain() {
  stop_accepting();
  schedule();
}

bool Session::half_closed() {
  if (!pipeline_.calls().empty() || has_unread() || unsent_bytes() != 0) mark_half_closed();
  schedule();
  return is_half_closed();
}

uint64_t Session::write_timeout_ns() const {
  return kPatienceNs;
}

uint64_t Session::read_ahead_bytes() const {
  if (blocked()) return memory()->may_buffer() == 0 ? 0 : context_->settings.pipeline_bytes;
  return memory()->has_space() == 0 ? 0 : kReadAheadBytes;
}

// A closed connection looks half-closed until a write fails. Clients that time out and reconnect
// would otherwise pile up commands without a deadline, such as KEYS.
void Session::limit_long_reads(uint64_t now_ns) {
  if (blocked()) return;
  for (const auto& pending : pipeline_.calls()) {
    if (!pending->begun || pending->done || pending->call.changes) continue;
    const uint64_t age_ns = now_ns - pending->since_ns;
    if (age_ns < kLongReadNs) return;
    if (!is_half_closed_reader_) {
      is_half_closed_reader_ = ++context_->half_closed_readers <= kMaxHalfClosedReaders;
      if (!is_half_closed_reader_) --context_->half_closed_readers;
    }
    if (is_half_closed_reader_ && age_ns < kMaxHalfClosedReadNs) return;
    pending->call.work->is_cancelled = true;
  }
}

void Session::check_timeouts(uint64_t now_ns) {
  if (is_half_closed()) limit_long_reads(now_ns);
  if (accepting() && blocked() && paused() && idle_ns(now_ns) > kDeadlockNs) {
    report_slow_client("its pipeline exceeds pipeline_limit or buffer_limit");
    return enqueue(dialog_.end(
        "ERR the pipeline exceeds the node's buffer (plugins.options.resp.pipeline_limit); this "
        "command and the later ones did not run. Read replies while sending, or send fewer "
        "commands at a time"));
  }
  if (dialog_.is_subscribed() && !dialog_.connection().subscriber.is_still_allowed()) {
    return give_up();
  }
  const bool half_asked = parser_.in_command() || dialog_.transaction_bytes() > kSmallRequestBytes;
  if (half_asked && !has_unread() && pipeline_.calls().empty() && idle_ns(now_ns) > kPatienceNs)
    give_up();
}

bool Session::can_be_spared(uint64_t now_ns) const {
  return pipeline_.calls().empty() && !has_unread() && unsent_bytes() == 0 &&
         !dialog_.is_subscribed() && ServerSession::can_be_spared(now_ns);
}

void Session::refuse() {
  stop_accepting();
  (void)write("-ERR max number of clients reached\r\n");
  close();
}

// Clients that connect, send and leave could otherwise queue commands without limit.
void Session::abandon_requests() {
  context_->metrics->connections(-1);
  dialog_.connection().client.closed();
  dialog_.connection().subscriber.reset();
  start_by_ns_ = memory()->may_buffer() == 0 ? 0 : loop()->now_ns() + kAfterCloseNs;
  for (const auto& pending : pipeline_.calls()) {
    pending->call.work->start_by_ns = start_by_ns_;
    if (!pending->call.changes || context_->stopping) pending->call.work->is_cancelled = true;
  }
}

bool Session::outlives_client() const {
  return loop()->now_ns() < start_by_ns_ && !context_->stopping;
}

}  // namespace grey::resp
