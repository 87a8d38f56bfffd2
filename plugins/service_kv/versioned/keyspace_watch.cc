#include "versioned/keyspace_watch.h"

#include <algorithm>
#include <utility>

#include "grey/common/keyspace_names.h"
#include "grey/glue/mark.h"

namespace grey::kv {

namespace {

class KeyspaceWatchHandle final : public Implements<KvVersionedWatch> {
 public:
  explicit KeyspaceWatchHandle(std::shared_ptr<KeyspaceWatch> watch) : watch_(std::move(watch)) {}

  void resume() noexcept override { watch_->resume(); }
  int64_t progress() noexcept override { return watch_->progress(); }
  uint64_t silent_ms() noexcept override { return watch_->silent_ms(); }

 private:
  ~KeyspaceWatchHandle() override { watch_->close(); }

  const std::shared_ptr<KeyspaceWatch> watch_;
};

}  // namespace

KvVersionedWatch* make_watch_handle(std::shared_ptr<KeyspaceWatch> watch) {
  return new KeyspaceWatchHandle(std::move(watch));
}

KeyspaceWatch::KeyspaceWatch(const KvVersionedWatchRequest& request, KvVersionedWatcher* watcher)
    : root_(keyspace_root(text_of(request.keyspace))),
      keys_(request.key, request.end),
      flags_(request.flags),
      start_(request.start),
      deadline_ns_(request.deadline_ns),
      watcher_(watcher) {}

KvVersionedOperation KeyspaceWatch::history_read() const {
  constexpr std::string_view kNoEnd{"\0", 1};
  KvVersionedOperation read{};
  read.verb = kReadChanges;
  read.flags = flags_ & kKvWithItems;
  read.key = view_of(keys_.start);
  // The empty key alone also has the end "\0".
  if (keys_.end != keys_.start + '\0') read.end = view_of(keys_.end.empty() ? kNoEnd : keys_.end);
  read.number = after_;
  read.lease = static_cast<int64_t>(keyspace_id_);
  return read;
}

void KeyspaceWatch::start(KeyspaceFeeds* feeds, WatchGuard guard) {
  if (!watcher_) return;
  Router* router = feeds->router();
  if (const KvCode code = router->refusal(); code != KvCode::ok) return end(code);
  if (!is_keyspace_name(keyspace_name(root_))) return end(KvCode::bad_request, kKeyspaceNameRule);
  if ((flags_ & ~(kKvWithItems | kKvCreateKeyspace)) != 0 || start_ < 0) {
    return end(KvCode::bad_request, "unknown flag, or a negative revision");
  }
  if (const char* problem = keyspace_size_problem(*router, root_, history_read())) {
    return end(KvCode::too_large, problem);
  }
  number_ = feeds->add(this);
  if (number_ == 0) {
    return end(KvCode::no_space,
               "this node has too many watches; use another node, or raise "
               "plugins.options.kv.max_watches");
  }
  feeds_ = feeds;
  guard_ = std::move(guard);
  call_keyspace(router,
                {keyspace_verb(root_, KvVersionedVerb::status), deadline_ns_,
                 KvConsistency::linearizable, (flags_ & kKvCreateKeyspace) != 0},
                [self = shared_from_this()](const KeyspaceReply& reply) { self->opened(reply); });
}

void KeyspaceWatch::opened(const KeyspaceReply& reply) {
  if (!feeds_) return;
  if (reply.code != KvCode::ok) return end(reply.code, reply.message);
  const KvKeyspaceStatus& status = reply.state.status;
  keyspace_id_ = reply.state.id;
  after_ = start_ != 0 ? start_ - 1 : status.revision;
  reached_ = status.revision;
  heard_ns_ = feeds_->router()->own_loop()->now_ns();
  watcher_->opened(&status);
  if (feeds_) follow_or_read(status.revision);
}

void KeyspaceWatch::follow_or_read(int64_t reached) {
  if (after_ < reached) return feeds_->queue_read(number_);
  std::shared_ptr<KeyspaceFeed> feed = feeds_->feed(root_, keyspace_id_, reached);
  feed->wants_previous = feed->wants_previous || wants_previous();
  if (after_ < feed->position) return feeds_->queue_read(number_);
  feed->followers.emplace(number_, this);
  feed_ = std::move(feed);
}

void KeyspaceWatch::read() {
  GREY_MARK("keyspace: a watch reads the history");
  const KvVersionedOperation read = history_read();
  Router* router = feeds_->router();
  if (!std::exchange(awaits_page_, true)) heard_ns_ = router->own_loop()->now_ns();
  call_keyspace(router,
                {encode_keyspace_command(root_, {&read, 1}),
                 router->own_loop()->now_ns() + kDefaultTimeoutNs},
                [self = shared_from_this(), feeds = feeds_](const KeyspaceReply& reply) {
                  self->page_read(reply);
                  feeds->read_ended();
                });
}

void KeyspaceWatch::page_read(const KeyspaceReply& reply) {
  if (!is_permitted()) return;
  if (ends_keyspace_watch(reply.code)) return end(reply.code, reply.message, reply.state.status);
  if (reply.code != KvCode::ok) return feeds_->queue_read(number_, kKeyspaceRetryNs);
  heard_ns_ = feeds_->router()->own_loop()->now_ns();
  awaits_page_ = false;
  const EventPage page(reply, wants_previous());
  reached_ = std::max(reached_, page.status.revision);
  if (offer(page.select(keys_, after_), page)) follow_or_read(page.status.revision);
}

void KeyspaceWatch::follow(const EventPage& page) {
  if (!feed_ || !is_permitted()) return;
  after_ = std::max(after_, feed_->position);
  std::vector<KvVersionedEvent> events = page.select(keys_, after_);
  if (!events.empty() && wants_previous() && !page.has_previous) return fall_behind();
  offer(std::move(events), page);
}

// Returns false if the watcher has refused them, or the watch has ended.
bool KeyspaceWatch::offer(std::vector<KvVersionedEvent> events, const EventPage& page) {
  if (!events.empty()) {
    if (page.has_previous && !wants_previous()) {
      for (KvVersionedEvent& event : events) event.previous = {};
    }
    Instrument* delivered = feeds_->shared()->events.get();
    is_paused_ = is_offering_ = true;  // before the call, in which the watcher may resume
    const bool is_accepted = watcher_->events(events.data(), events.size(), &page.status);
    is_offering_ = false;
    if (!feeds_) return false;
    if (!is_accepted) {
      leave_feed();
      if (!is_paused_) feeds_->queue_read(number_, 1);
      return false;
    }
    is_paused_ = false;
    delivered->add(static_cast<double>(events.size()));
  }
  after_ = std::max(after_, page.through);
  return true;
}

void KeyspaceWatch::fall_behind() {
  if (!feed_) return;
  leave_feed();
  feeds_->queue_read(number_);
}

void KeyspaceWatch::leave_feed() {
  if (!feed_) return;
  after_ = std::max(after_, feed_->position);

  std::exchange(feed_, nullptr)->followers.erase(number_);
}

void KeyspaceWatch::resume() {
  if (!feeds_ || !std::exchange(is_paused_, false) || is_offering_) return;
  feeds_->queue_read(number_);
}

int64_t KeyspaceWatch::progress() const {
  const int64_t reached = feed_ ? std::max(feed_->position, std::min(after_, reached_)) : 0;
  return reached + 1 < start_ ? 0 : reached;  // a client would resume before its start
}

uint64_t KeyspaceWatch::silent_ms() const {
  if (!feeds_ || (!feed_ && !awaits_page_)) return 0;
  const uint64_t heard_ns = std::max(heard_ns_, feed_ ? feed_->heard_ns : 0);
  return (feeds_->router()->own_loop()->now_ns() - heard_ns) / kNsPerMs;
}

bool KeyspaceWatch::is_permitted() {
  if (!feeds_) return false;
  const std::optional<Denial> denied = guard_();
  if (denied) end(denied->code, denied->message.c_str());
  return !denied;
}

void KeyspaceWatch::end(KvCode code, const char* message, const KvKeyspaceStatus& status) {
  KvVersionedWatcher* watcher = watcher_;
  if (!watcher) return;
  const auto self = shared_from_this();
  if (code == kRevisionCompacted) feeds_->shared()->compacted->add(1);
  close();
  watcher->ended(code, *message != '\0' ? message : usual_message(code), &status);
}

void KeyspaceWatch::close() {
  watcher_ = nullptr;
  guard_ = nullptr;
  leave_feed();
  if (KeyspaceFeeds* feeds = std::exchange(feeds_, nullptr)) feeds->remove(number_);
}

}  // namespace grey::kv
