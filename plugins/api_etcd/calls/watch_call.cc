#include "calls/watch_call.h"

#include <algorithm>
#include <utility>

#include "grey/common/client_identity.h"
#include "grey/kv_watch.h"

namespace grey::etcd {

namespace {

constexpr int64_t kNoWatchId = -1;

constexpr uint64_t kQueuedRequestOverheadBytes = 64;
// A smaller batch of events is copied for each watch.
constexpr uint64_t kSharedBatchBytes = 2 << 10;
constexpr uint64_t kProgressRetryNs = 2'000'000;
constexpr uint64_t kProgressPatienceNs = 2'000'000'000;
// An idle leader responds every second, and etcd waits for three election timeouts.
constexpr uint64_t kLeaderlessMs = 4000;

}  // namespace

// The call may finish, and so destroy this, in each callback.
struct WatchCall::Watcher final : KvVersionedWatcher {
  void opened(const KvKeyspaceStatus* status) noexcept override {
    const auto alive = call->shared_from_this();
    call->opened(this, *status);
  }
  bool events(const KvVersionedEvent* events, uint64_t count,
              const KvKeyspaceStatus* status) noexcept override {
    const auto alive = call->shared_from_this();
    return call->deliver(this, {events, count}, *status);
  }
  void ended(KvCode code, const char* message, const KvKeyspaceStatus* status) noexcept override {
    const auto alive = call->shared_from_this();
    call->ended(this, code, message, *status);
  }

  WatchCall* call = nullptr;
  int64_t id = 0;
  bool is_open = false;
  bool has_start = false;
  WatchOptions options;
  bool notifies = false;
  uint64_t sent_ns = 0;
  Ref<KvVersionedWatch> watch;
};

WatchCall::WatchCall(CallSetting setting, RpcChannel* channel)
    : RpcCall(std::move(setting), channel),
      loop_load_(query_interface<LoopLoad>(RpcCall::setting().loop)) {}

WatchCall::~WatchCall() = default;

// Nothing is charged from now on, but a stream that is not read can keep the call for long.
void WatchCall::closed() {
  progress_timer_ = {};
  resume_timer_ = {};
  watchers_.clear();
  paused_ = {};
  requests_.clear();
}

template <typename Fill>
void WatchCall::send_response(int64_t id, int64_t revision, Fill fill, SharedBytes events) {
  if (!is_open()) return;
  std::string message = new_message();
  Response out(&message);
  write_header(&out, revision);
  out.integer("watch_id", id);
  fill(&out);
  events ? channel()->send(std::move(message), std::move(events)) : send(std::move(message));
}

void WatchCall::received(std::string_view request) {
  if (!enqueue(request.size() + kQueuedRequestOverheadBytes)) return;
  requests_.emplace_back(request);
  serve_requests();
}

void WatchCall::input_ended() {
  has_input_ended_ = true;
  finish_if_exhausted();
}

// Such a stream can never send anything again. Some clients of the JSON gateway ignore the
// cancellation, and rely on the stream's end to notice a restore.
void WatchCall::finish_if_exhausted() {
  if (has_input_ended_ && has_lost_watch_ && watchers_.empty() && requests_.empty()) finish();
}

void WatchCall::serve_requests() {
  while (is_open() && !is_busy_ && !requests_.empty() && !channel()->is_blocked()) {
    // The current request keeps its place and its memory until it has taken effect.
    const std::string& request = requests_.front();
    const MessageView<Message::watch_request> view(request);
    const MessageView<Message::watch_cancel> cancelled(view.bytes("cancel_request"));
    if (!view.is_valid() || !cancelled.is_valid()) return finish(malformed_request());
    if (view.has("create_request")) {
      create(view.bytes("create_request"));
    } else if (view.has("cancel_request")) {
      cancel(cancelled.integer("watch_id"));
    } else if (view.has("progress_request")) {
      request_progress();
    }
    if (!is_busy_) end_request();
  }
  finish_if_exhausted();
}

void WatchCall::end_request() {
  is_busy_ = false;
  if (!is_open()) return;
  dequeue(requests_.front().size() + kQueuedRequestOverheadBytes);
  requests_.pop_front();
  if (!requests_.empty() && loop_load_ && loop_load_->has_client_time() == 0)
    wait_for_next_iteration();
}

// The backlogs of many streams could otherwise delay heartbeats. A stream still serves one request
// in each iteration, so other clients cannot starve it.
void WatchCall::wait_for_next_iteration() {
  is_busy_ = true;
  Loop* loop = setting().loop;
  if (!resume_timer_) resume_timer_ = Ref<Timer>::adopt(loop->make_timer(&resume_task_));
  resume_timer_->arm(loop->now_ns() + 1);
}

// Timers run early in an iteration, where a backlog would take the time of all other clients.
void WatchCall::resume_after_other_clients() {
  auto resume = [this, alive = shared_from_this()] { resume_requests(); };
  setting().loop->defer(TurnPhase::step, new OnceTask(std::move(resume)));
}

void WatchCall::resume_requests() {
  is_busy_ = false;
  serve_requests();
}

void WatchCall::create(std::string_view request) {
  constexpr std::string_view kZeroByte{"\0", 1};
  const MessageView<Message::watch_create> view(request);
  if (!view.is_valid()) return finish(malformed_request());
  const std::string_view key = view.bytes("key").empty() ? kZeroByte : view.bytes("key");
  const std::string_view end = view.bytes("range_end");
  if (!end.empty() && end != kZeroByte && key >= end)
    return refuse_watch("mvcc: watcher range is empty");
  int64_t id = view.integer("watch_id");
  if (id != 0 && watchers_.contains(id))
    return refuse_watch("mvcc: duplicate watch ID provided on the WatchStream");
  if (id == 0) {
    while (watchers_.contains(next_id_)) ++next_id_;
    id = next_id_++;
  }
  Watcher& watcher = *(watchers_[id] = std::make_unique<Watcher>());
  watcher.call = this;
  watcher.id = id;
  watcher.options.fragments = view.flag("fragment");
  watcher.notifies = view.flag("progress_notify");
  constexpr FieldName<Message::watch_create> kFilters = "filters";
  visit_fields(Message::watch_create, request, [&](size_t index, const FieldValue& value) {
    if (index == kFilters.index && value.number == 0) watcher.options.skips_puts = true;
    if (index == kFilters.index && value.number == 1) watcher.options.skips_deletes = true;
    return true;
  });
  const int64_t start = view.integer("start_revision");
  watcher.has_start = start != 0;
  const KvVersionedWatchRequest watch{
      sizeof(watch),
      keyspace_flags() | (view.flag("prev_kv") ? uint32_t{kKvWithItems} : 0),
      view_of(endpoint().keyspace),
      view_of(key),
      view_of(end),
      start < 0 ? 1 : start,
      setting().loop->now_ns() + setting().timeout_ns};
  is_busy_ = true;
  watcher.watch = Ref<KvVersionedWatch>::adopt(
      setting().caller.keyspaces->watch(setting().loop, &watch, &watcher));
}

void WatchCall::refuse_watch(const std::string& reason) {
  send_response(kNoWatchId, endpoint().raise_revision(revision_), [&reason](Response* out) {
    out->integer("created", true);
    out->integer("canceled", true);
    out->bytes("cancel_reason", reason);
  });
}

bool WatchCall::remove_watch(int64_t id) {
  if (watchers_.erase(id) == 0) return false;
  paused_.remove(id);
  resume_watches();
  return true;
}

void WatchCall::cancel(int64_t id) {
  if (!remove_watch(id)) return;
  send_response(id, endpoint().raise_revision(revision_),
                [](Response* out) { out->integer("canceled", true); });
}

void WatchCall::opened(Watcher* watcher, const KvKeyspaceStatus& status) {
  watcher->is_open = true;
  watcher->sent_ns = setting().loop->now_ns();
  revision_ = std::max(revision_, status.revision);
  endpoint().raise_term(status.term);
  // Without a start, the client resumes from this revision. With one, the status may be a little
  // old.
  const int64_t revision =
      watcher->has_start ? endpoint().raise_revision(revision_) : status.revision;
  send_response(watcher->id, revision, [](Response* out) { out->integer("created", true); });
  end_request();
  serve_requests();
}

bool WatchCall::deliver(Watcher* watcher, std::span<const KvVersionedEvent> events,
                        const KvKeyspaceStatus& status) {
  const int64_t id = watcher->id;
  if (channel()->is_blocked() || !send_events(watcher, events, status)) {
    paused_.refuse(id);
    return false;
  }
  paused_.accept(id);
  resume_watches();
  return true;
}

bool WatchCall::send_events(Watcher* watcher, std::span<const KvVersionedEvent> events,
                            const KvKeyspaceStatus& status) {
  const EventBatch batch(events, watcher->options);
  std::shared_ptr<const SharedEvents::Fragments> shared;
  if (batch.bytes() >= kSharedBatchBytes) {
    shared = share(batch, status);
    if (!shared) return false;
  }
  endpoint().raise_term(status.term);
  // The header does not claim more than the response holds.
  const int64_t revision = events.back().item.mod_revision;
  revision_ = std::max(revision_, revision);
  if (batch.empty()) return true;
  watcher->sent_ns = setting().loop->now_ns();
  if (!shared) {
    send_response(watcher->id, revision, [&batch](Response* out) { batch.write(out); });
    return true;
  }
  const int64_t id = watcher->id;
  for (const std::string& fragment : *shared) {
    send_response(
        id, revision, [](Response*) {}, SharedBytes(shared, &fragment));
  }
  return true;
}

// The term keeps the batches from before and after a recovery apart.
std::shared_ptr<const SharedEvents::Fragments> WatchCall::share(const EventBatch& batch,
                                                                const KvKeyspaceStatus& status) {
  SharedEvents& events = shared_events();
  std::string id = endpoint().keyspace + (channel()->is_json() ? " json " : " protobuf ") +
                   std::to_string(status.term) + ' ' + batch.id();
  if (auto found = events.find(id)) return found;
  if (!events.is_full()) {
    SharedEvents::Fragments fragments = batch.fragments();
    for (std::string& fields : fragments) fields = channel()->encode_fields(std::move(fields));
    return events.add(std::move(id), std::move(fragments));
  }
  if (std::exchange(waits_for_memory_, true)) return nullptr;
  events.wait(batch.bytes(), [this, alive = weak_from_this()] {
    if (alive.expired() || !is_open()) return false;
    waits_for_memory_ = false;
    resume_watches();
    return !paused_.empty();
  });
  return nullptr;
}

void WatchCall::ended(Watcher* watcher, KvCode code, const char* message,
                      const KvKeyspaceStatus& status) {
  const int64_t id = watcher->id;
  const bool was_open = watcher->is_open;
  remove_watch(id);
  // A client that resumed in a new keyspace of the same name would miss the deletion.
  const bool is_compacted = code == static_cast<KvCode>(kKvCompacted) ||
                            (was_open && code == static_cast<KvCode>(kKvNoKeyspace));
  const RpcStatus error = status_of(code, message);
  if (!was_open && code == KvCode::busy) {
    retries_ = true;
    return;
  }
  // The client opens the stream again, possibly on another node, and resumes its watches. After
  // etcd's "no leader", it would end them instead.
  if (!is_compacted && error.code == GrpcCode::unavailable) {
    return finish(setting().needs_leader ? error : RpcStatus{error.code, message});
  }
  const char* name = error.code == GrpcCode::permission_denied  ? "PermissionDenied"
                     : error.code == GrpcCode::unauthenticated  ? "Unauthenticated"
                     : error.code == GrpcCode::invalid_argument ? "InvalidArgument"
                                                                : nullptr;
  const std::string reason =
      name ? std::string("rpc error: code = ") + name + " desc = " + error.message : message;
  if (!was_open) {
    refuse_watch(reason);
    end_request();
    return serve_requests();
  }
  send_response(
      id, endpoint().raise_revision(std::max(revision_, status.revision)), [&](Response* out) {
        out->integer("canceled", true);
        is_compacted ? out->integer("compact_revision", std::max<int64_t>(status.compacted, 1))
                     : out->bytes("cancel_reason", reason);
      });
  has_lost_watch_ = has_lost_watch_ || is_compacted;
  finish_if_exhausted();
}

// The response covers every write that was acknowledged before the request.
void WatchCall::request_progress() {
  if (watchers_.empty()) return;
  is_busy_ = true;
  const KvVersionedOperation read = operation_of(KvVersionedVerb::status);
  submit({&read, 1}, KvConsistency::linearizable, [this](const KvVersionedResponse& response) {
    end_request();
    if (response.code == KvCode::ok) {
      wanted_progress_ = response.status.revision;
      progress_deadline_ns_ = setting().loop->now_ns() + kProgressPatienceNs;
      run();
    }
    serve_requests();
  });
}

// A client resumes all its watches after the revision of this response, so none may be behind it,
// and none may have had a later event.
void WatchCall::run() noexcept {
  const auto alive = shared_from_this();
  int64_t reached = watchers_.empty() ? 0 : INT64_MAX;
  for (const auto& [id, watcher] : watchers_)
    reached = std::min(reached, watcher->watch->progress());
  if (reached >= std::max(wanted_progress_, revision_) && !channel()->is_blocked()) {
    if (progress_timer_) progress_timer_->cancel();
    return send_response(kNoWatchId, reached, [](Response*) {});
  }
  const uint64_t now_ns = setting().loop->now_ns();
  if (now_ns >= progress_deadline_ns_) return;
  if (!progress_timer_) progress_timer_ = Ref<Timer>::adopt(setting().loop->make_timer(this));
  progress_timer_->arm(now_ns + kProgressRetryNs);
}

void WatchCall::resume_watches() {
  if (paused_.empty() || !is_open() || waits_for_memory_ || channel()->is_blocked()) return;
  for (const int64_t id : paused_.next_round()) watchers_.at(id)->watch->resume();
}

void WatchCall::writable() {
  resume_watches();
  serve_requests();
}

void WatchCall::tick() {
  if (waits_for_memory_) shared_events().resume_waiters();
  if (std::exchange(retries_, false)) resume_requests();
  const uint64_t now_ns = setting().loop->now_ns();
  for (const auto& [id, watcher] : watchers_) {
    if (setting().needs_leader && watcher->watch->silent_ms() > kLeaderlessMs)
      return finish(no_leader());
    const int64_t reached = watcher->watch->progress();
    if (!watcher->notifies || reached == 0 || channel()->is_blocked() ||
        now_ns < watcher->sent_ns + endpoint().settings.progress_interval_ns) {
      continue;
    }
    watcher->sent_ns = now_ns;
    send_response(id, reached, [](Response*) {});
    if (!is_open()) return;
  }
}

}  // namespace grey::etcd
