#include "versioned/keyspace_watch.h"

#include <algorithm>
#include <utility>

#include "grey/common/keyspace_names.h"
#include "versioned/keyspace_feed.h"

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

void KeyspaceWatch::start(KeyspaceFeeds* feeds, WatchGuard guard) {
  if (!watcher_) return;
  Router* router = feeds->router();
  if (const KvCode code = router->refusal(); code != KvCode::ok) return end(code);
  if (!is_keyspace_name(keyspace_name(root_))) return end(KvCode::bad_request, kKeyspaceNameRule);
  if ((flags_ & ~(kKvWithItems | kKvCreateKeyspace)) != 0 || start_ < 0) {
    return end(KvCode::bad_request, "unknown flag, or a negative revision");
  }
  KvVersionedOperation read{};
  keys_.write_to(&read);
  if (const char* problem = keyspace_size_problem(*router, root_, read)) {
    return end(KvCode::too_large, problem);
  }
  follower_.wants_previous = (flags_ & kKvWithItems) != 0;
  follower_.number = feeds->add(this);
  if (follower_.number == 0) {
    return end(KvCode::no_space,
               "this node has too many watches; use another node, or raise "
               "plugins.options.kv.max_watches");
  }
  feeds_ = feeds;
  guard_ = std::move(guard);
  const auto self = shared_from_this();
  if (const auto feed = feeds->find(root_); feed && feed->can_open(start_)) {
    return open(feed, feed->status());
  }
  call_keyspace(router,
                {keyspace_op::encode<keyspace_op::ReadStatus>(root_), deadline_ns_,
                 KvConsistency::linearizable, (flags_ & kKvCreateKeyspace) != 0},
                [this, self](const KeyspaceReply& reply) {
                  if (!feeds_) return;
                  if (reply.code != KvCode::ok) return end(reply.code, reply.message);
                  open(feeds_->feed_of(root_, reply.state), reply.state.status);
                });
}

// Only an open watch may read compacted changes, so this checks the start. Revision 1 means the
// beginning, and any other from before the creation is of an earlier keyspace.
void KeyspaceWatch::open(std::shared_ptr<KeyspaceFeed> feed, KvKeyspaceStatus status) {
  const auto created = static_cast<int64_t>(feed->keyspace_id());
  feed_ = std::move(feed);
  feed_->add(this);
  follower_.after = start_ != 0 ? start_ - 1 : status.revision;
  compacted_ = status.compacted;
  resumed_ns_ = feeds_->router()->own_loop()->now_ns();
  watcher_->opened(&status);
  if (!feed_) return;
  if (start_ > 1 && start_ < created) {
    status.compacted = std::max(status.compacted, created);
    return end(kRevisionCompacted, "", status);
  }
  if (start_ != 0 && start_ < status.compacted) return feed_->check_overtaken(this, status);
  feed_->resume(&follower_, true);
}

void KeyspaceWatch::follow(const EventPage& page, uint64_t* selected_events) {
  std::vector<KvVersionedEvent> events = page.select(keys_, follower_.position());
  *selected_events += events.size();
  if (events.empty() || !is_permitted()) return;
  // It needs nothing before these, should it have to read them again.
  follower_.after = events.front().item.mod_revision - 1;
  if (page.has_previous || !follower_.wants_previous) return offer(events, page);
  feed_->pause(&follower_);
  feed_->resume(&follower_);
}

void KeyspaceWatch::offer(std::span<KvVersionedEvent> events, const EventPage& page) {
  for (KvVersionedEvent& event : events) {
    // What the compaction revision replaced is stored, but belongs to a compacted revision.
    if (!follower_.wants_previous || event.item.mod_revision <= compacted_) event.previous = {};
  }
  is_paused_ = is_offering_ = true;  // before the call, in which the watcher may resume
  const bool is_accepted = watcher_->events(events.data(), events.size(), &page.status);
  is_offering_ = false;
  if (!feed_) return;
  if (is_accepted) {
    is_paused_ = false;
    follower_.after = page.through;
    return feeds_->shared()->events->add(static_cast<double>(events.size()));
  }
  feed_->pause(&follower_);
  if (!is_paused_) feed_->resume(&follower_);
}

void KeyspaceWatch::resume() {
  if (!feed_ || !std::exchange(is_paused_, false) || is_offering_) return;
  resumed_ns_ = feeds_->router()->own_loop()->now_ns();
  feed_->resume(&follower_);
}

int64_t KeyspaceWatch::progress() const {
  if (!feed_ || !feed_->is_live(follower_)) return 0;
  const int64_t reached = std::min(follower_.position(), feed_->status().revision);
  return reached + 1 < start_ ? 0 : reached;  // a client would resume before its start
}

uint64_t KeyspaceWatch::silent_ms() const {
  if (!feed_ || (!follower_.group && !feed_->is_overtaken(follower_))) return 0;
  const uint64_t heard_ns = std::max(resumed_ns_, feed_->heard_ns());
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
  if (feed_) std::exchange(feed_, nullptr)->remove(this);
  if (KeyspaceFeeds* feeds = std::exchange(feeds_, nullptr)) feeds->remove(follower_.number);
}

}  // namespace grey::kv
