#include "versioned/keyspace_feeds.h"

#include <vector>

#include "versioned/keyspace_watch.h"

namespace grey::kv {

namespace {

constexpr uint64_t kFeedWaitMs = 1000;
constexpr uint64_t kFeedTimeoutNs = 3'000'000'000;
constexpr uint32_t kConcurrentHistoryReads = 4;

// A watcher's callback may end any watch.
std::vector<std::shared_ptr<KeyspaceWatch>> retained(const KeyspaceWatches& watches) {
  std::vector<std::shared_ptr<KeyspaceWatch>> all;
  all.reserve(watches.size());
  for (const auto& [number, watch] : watches) all.push_back(watch->shared_from_this());
  return all;
}

}  // namespace

bool ends_keyspace_watch(KvCode code) {
  return code == kRevisionCompacted || code == kNoKeyspace || code == KvCode::starting;
}

void KeyspaceFeeds::stop() {
  for (const auto& watch : retained(watches_)) watch->end(KvCode::starting);
}

uint64_t KeyspaceFeeds::add(KeyspaceWatch* watch) {
  if (++shared_->counted > shared_->max_watches) {
    --shared_->counted;
    return 0;
  }
  shared_->watches->add(1);
  watches_.emplace(++last_number_, watch);
  return last_number_;
}

void KeyspaceFeeds::remove(uint64_t number) {
  --shared_->counted;
  shared_->watches->add(-1);
  watches_.erase(number);
}

std::shared_ptr<KeyspaceFeed> KeyspaceFeeds::feed(const std::string& root, uint64_t keyspace_id,
                                                  int64_t position) {
  std::shared_ptr<KeyspaceFeed>& known = feeds_[{root, keyspace_id}];
  if (known) return known;
  known = std::make_shared<KeyspaceFeed>(
      KeyspaceFeed{root, keyspace_id, position, router_->own_loop()->now_ns()});
  router_->calls()->soon([this, created = known] { poll(created); });
  return known;
}

void KeyspaceFeeds::poll(const std::shared_ptr<KeyspaceFeed>& feed) {
  if (feed->followers.empty()) {
    feeds_.erase({feed->root, feed->keyspace_id});
    return;
  }
  constexpr uint8_t kNoEnd = 0;
  KvVersionedOperation read{};
  read.verb = kReadChanges;
  read.flags = feed->wants_previous ? uint32_t{kKvWithItems} : 0;
  read.end = {&kNoEnd, 1};
  read.number = feed->position;
  read.lease = static_cast<int64_t>(feed->keyspace_id);
  read.limit = kFeedWaitMs;
  call_keyspace(router_,
                {encode_keyspace_command(feed->root, {&read, 1}),
                 router_->own_loop()->now_ns() + kFeedTimeoutNs},
                [this, feed, with_previous = feed->wants_previous](const KeyspaceReply& reply) {
                  polled(feed, with_previous, reply);
                });
}

void KeyspaceFeeds::polled(const std::shared_ptr<KeyspaceFeed>& feed, bool with_previous,
                           const KeyspaceReply& reply) {
  if (reply.code == KvCode::ok) {
    const EventPage page(reply, with_previous);
    for (const auto& watch : retained(feed->followers)) watch->follow(page);
    feed->position = page.through;
    feed->heard_ns = router_->own_loop()->now_ns();
    return poll(feed);
  }
  // A follower may be ahead of the feed, so each finds out for itself.
  const bool is_over = ends_keyspace_watch(reply.code);
  for (const auto& watch : retained(feed->followers)) {
    if (watch->is_permitted() && is_over) watch->fall_behind();
  }
  if (is_over) return poll(feed);
  router_->calls()->after(kKeyspaceRetryNs, [this, feed] { poll(feed); });
}

void KeyspaceFeeds::queue_read(uint64_t number, uint64_t delay_ns) {
  if (delay_ns != 0)
    return router_->calls()->after(delay_ns, [this, number] { queue_read(number); });
  queued_.push_back(number);
  start_reads();
}

void KeyspaceFeeds::read_ended() {
  --reading_;
  start_reads();
}

void KeyspaceFeeds::start_reads() {
  while (!queued_.empty() && reading_ < kConcurrentHistoryReads) {
    const auto found = watches_.find(queued_.front());
    queued_.pop_front();
    if (found == watches_.end()) continue;
    ++reading_;
    found->second->read();
  }
}

}  // namespace grey::kv
