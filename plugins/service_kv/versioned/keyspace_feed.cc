#include "versioned/keyspace_feed.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "grey/glue/mark.h"
#include "versioned/keyspace_watch.h"

namespace grey::kv {

namespace {

constexpr uint64_t kFeedWaitMs = 1000;
constexpr uint64_t kFeedTimeoutNs = 3'000'000'000;
constexpr uint64_t kFeedRetryNs = 100'000'000;
constexpr uint64_t kNextIterationNs = 1;
constexpr uint64_t kPermissionCheckNs = 900'000'000;  // less than an idle poll
// For so few lagging watches, the leader leaves out the keys around theirs.
constexpr size_t kFilteredWatches = 16;

// Whether repeating a read of events cannot help.
bool ends_keyspace_watch(KvCode code) {
  return code == kRevisionCompacted || code == kNoKeyspace || code == KvCode::starting;
}

}  // namespace

KeyspaceFeed::KeyspaceFeed(Router* router, std::string root, uint64_t keyspace_id)
    : router_(router),
      root_(std::move(root)),
      keyspace_id_(keyspace_id),
      heard_ns_(now_ns()),
      checked_ns_(now_ns()) {}

void KeyspaceFeed::confirm(const KvKeyspaceStatus& status) {
  note_status(status);
  pace_.note_status(now_ns());
}

// A watch without a start must not get the writes that were acknowledged before it.
bool KeyspaceFeed::can_open(int64_t start) const {
  return start != 0 && start - 1 <= status_.revision && pace_.reuses_status(now_ns());
}

void KeyspaceFeed::note_status(const KvKeyspaceStatus& status) {
  if (std::tie(status.revision, status.compacted) >=
      std::tie(status_.revision, status_.compacted)) {
    status_ = status;
  }
}

void KeyspaceFeed::add(KeyspaceWatch* watch) {
  watches_.emplace(watch->follower()->number, watch);
  index_.add(&watch->keys(), watch->follower()->number);
}

void KeyspaceFeed::remove(KeyspaceWatch* watch) {
  pause(watch->follower());
  watches_.erase(watch->follower()->number);
  overtaken_.erase(watch->follower()->number);
  unchecked_.erase(watch->follower()->number);
  index_.remove(&watch->keys(), watch->follower()->number);
}

void KeyspaceFeed::pause(Follower* follower) {
  if (is_live(*follower)) return live_.remove(follower);
  if (follower->group) lagging_.remove(follower);
}

void KeyspaceFeed::resume(Follower* follower, bool is_new) {
  if (!is_polling_) live_.position = live_from_ = status_.revision;
  if (follower->after >= live_from_) {
    live_.add(follower);
    if (std::exchange(is_polling_, true)) return;
    return router_->calls()->spawn(poll());
  }
  const bool was_holding = pace_.is_holding();
  const bool is_held = is_new && pace_.hold(now_ns());
  lagging_.add(follower, is_held);
  if (!is_held) return start_reading_history();
  if (!was_holding) router_->calls()->spawn(release_when_due());
}

Async<> KeyspaceFeed::release_when_due() {
  const auto alive = shared_from_this();
  while (pace_.release_ns() > now_ns() && !router_->calls()->stopping()) {
    co_await router_->calls()->sleep_until(pace_.release_ns());
  }
  pace_.release();
  lagging_.release();
  start_reading_history();
}

Async<const KeyspaceReply*> KeyspaceFeed::send(const Read& read, bool is_poll) {
  const KeyInterval all_keys;
  keyspace_op::ReadChanges changes{.keyspace_id = keyspace_id_,
                                   .after = read.after,
                                   .wait_ms = is_poll ? kFeedWaitMs : 0,
                                   .with_previous = read.with_previous,
                                   .reads_compacted = true};
  (read.keys ? *read.keys : all_keys).write_to(&changes);
  KeyspaceCall call{keyspace_op::encode(root_, changes),
                    now_ns() + (is_poll ? kFeedTimeoutNs : kDefaultTimeoutNs)};
  return ask_keyspace(router_, std::move(call));
}

void KeyspaceFeed::note_reply(const KeyspaceReply& reply) {
  if (reply.code == KvCode::ok) heard_ns_ = now_ns();
  if (reply.code == KvCode::ok || reply.code == kRevisionCompacted) note_status(reply.state.status);
  check_permissions();
}

Async<> KeyspaceFeed::poll() {
  const auto alive = shared_from_this();
  co_await router_->calls()->yield();
  while (!live_.members.empty()) {
    const Read read{live_.position, live_.previous_wanted != 0};
    const KeyspaceReply* reply = co_await send(read, true);
    note_reply(*reply);
    if (reply->code == KvCode::ok) {
      const EventPage page(*reply, read.with_previous);
      WatchGroup* const group = &live_;
      live_from_ = page.through;
      deliver({&group, 1}, read, page);
      live_.position = page.through;
    } else if (reply->code == kRevisionCompacted) {
      // A member may be ahead of the group, so each continues from its own position.
      const Watches overtaken = members_of(live_);
      for (const auto& watch : overtaken) pause(watch->follower());
      live_.position = live_from_ = status_.revision;
      for (const auto& watch : overtaken) resume(watch->follower());
    } else if (ends_keyspace_watch(reply->code)) {
      for (const auto& watch : members_of(live_)) watch->end(reply->code, reply->message);
    } else {
      co_await router_->calls()->sleep(kFeedRetryNs);
    }
  }
  is_polling_ = false;
}

void KeyspaceFeed::start_reading_history() {
  if (!std::exchange(is_reading_, true)) router_->calls()->spawn(read_history());
}

// The watches that resume in one loop iteration share the first read. Like poll(), it ends at
// shutdown because the watches do.
Async<> KeyspaceFeed::read_history() {
  const auto alive = shared_from_this();
  uint64_t delay_ns = kNextIterationNs;
  while (lagging_.size() != 0) {
    co_await router_->calls()->sleep(delay_ns);
    const WatchGroup* group = lagging_.next();
    if (!group) break;
    GREY_MARK("keyspace: a watch reads the history");
    Read read{group->position, group->previous_wanted != 0};
    if (lagging_.size() == 1 && group->members.size() <= kFilteredWatches) {
      for (const auto& watch : members_of(*group)) {
        if (!read.keys) read.keys = watch->keys();
        read.keys->extend(watch->keys());
      }
    }
    read.started_ns = now_ns();
    const KeyspaceReply* reply = co_await send(read, false);
    note_reply(*reply);
    delay_ns = serve_lagging(read, *reply) ? kNextIterationNs : kFeedRetryNs;
  }
  is_reading_ = false;
}

bool KeyspaceFeed::serve_lagging(const Read& read, const KeyspaceReply& reply) {
  // A new leader may not have applied the revisions yet.
  const bool has_page = reply.code == KvCode::ok && reply.results.front().revision > read.after;
  if (has_page) {
    pace_.note_history_read(read.started_ns, now_ns());
    const EventPage page(reply, read.with_previous);
    LaggingGroups::Groups taken = lagging_.take(read.after, page.through);
    std::vector<WatchGroup*> groups;
    for (const auto& group : taken) groups.push_back(group.get());
    deliver(groups, read, page);
    lagging_.put_back(std::move(taken), page.through);
    if (page.through >= (is_polling_ ? live_from_ : status_.revision)) {
      for (const auto& group : lagging_.take(page.through, page.through + 1)) {
        for (const auto& watch : members_of(*group)) {
          group->remove(watch->follower());
          resume(watch->follower());
        }
      }
    }
  } else if (ends_keyspace_watch(reply.code)) {
    for (const auto& group : lagging_.take(read.after, read.after + 1)) {
      for (const auto& watch : members_of(*group)) {
        if (reply.code != kRevisionCompacted) {
          watch->end(reply.code, reply.message, reply.state.status);
        } else if (watch->follower()->group == group.get()) {  // it may have ended meanwhile
          group->remove(watch->follower());
          check_overtaken(watch.get(), reply.state.status);
        }
      }
    }
  }
  return has_page || ends_keyspace_watch(reply.code);
}

// Afterwards, the groups' remaining members need nothing up to the page's end. It takes time for
// each member or for each event, whichever are fewer, and for each watch of a changed key.
void KeyspaceFeed::deliver(std::span<WatchGroup* const> groups, const Read& read,
                           const EventPage& page) {
  size_t members = 0;
  for (WatchGroup* group : groups) {
    group->is_served = true;
    members += group->members.size();
  }
  std::vector<uint64_t> numbers;
  if (read.keys || members <= page.keys().size()) {
    for (const WatchGroup* group : groups) {
      for (const auto& [number, follower] : group->members) numbers.push_back(number);
    }
  } else {
    numbers = index_.find(page.keys());
  }
  std::ranges::sort(numbers);
  // The watches beyond it read the page again, in a later iteration of the loop.
  constexpr uint64_t kMaxSelectedEvents = 500'000;
  uint64_t selected_events = 0;
  for (const uint64_t number : numbers) {
    const auto found = watches_.find(number);  // a watcher's callback may end any watch
    if (found == watches_.end()) continue;
    Follower* follower = found->second->follower();
    if (!follower->group || !follower->group->is_served) continue;
    if (selected_events < kMaxSelectedEvents &&
        (!read.keys || read.keys->covers(found->second->keys()))) {
      found->second->shared_from_this()->follow(page, &selected_events);
    } else {
      pause(follower);
      resume(follower);
    }
  }
  for (WatchGroup* group : groups) group->is_served = false;
}

// Each delivery checks its own watch. This ends the idle ones.
void KeyspaceFeed::check_permissions() {
  if (now_ns() < checked_ns_ + kPermissionCheckNs) return;
  checked_ns_ = now_ns();
  for (auto next = watches_.begin(); next != watches_.end();) {
    const uint64_t number = next->first;
    if (next->second->follower()->group) next->second->shared_from_this()->is_permitted();
    next = watches_.upper_bound(number);
  }
}

KeyspaceFeed::Watches KeyspaceFeed::members_of(const WatchGroup& group) const {
  Watches all;
  all.reserve(group.members.size());
  for (const auto& [number, follower] : group.members) {
    all.push_back(watches_.at(number)->shared_from_this());
  }
  return all;
}

}  // namespace grey::kv
