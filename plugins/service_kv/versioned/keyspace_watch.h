// One client's watch of a versioned keyspace. Its whole state is a revision, because the keyspace's
// history is the buffer.
#ifndef GREY_SERVICE_KV_VERSIONED_KEYSPACE_WATCH_H_
#define GREY_SERVICE_KV_VERSIONED_KEYSPACE_WATCH_H_

#include <cstdint>
#include <memory>
#include <span>
#include <string>

#include "versioned/event_page.h"
#include "versioned/keyspace_feeds.h"
#include "versioned/watch_groups.h"
#include "watch/watch.h"

namespace grey::kv {

// On its loop. The methods without a comment are those of KvVersionedWatch.
class KeyspaceWatch : public std::enable_shared_from_this<KeyspaceWatch> {
 public:
  // The deadline is not 0.
  KeyspaceWatch(const KvVersionedWatchRequest& request, KvVersionedWatcher* watcher);

  const std::string& root() const { return root_; }
  const KeyInterval& keys() const { return keys_; }
  // Call it once, not inside KvVersioned::watch(). It does nothing after close().
  void start(KeyspaceFeeds* feeds, WatchGuard guard);
  // Reports the end to the watcher, unless it has ended or is closed.
  void end(KvCode code, const char* message = "", const KvKeyspaceStatus& status = {});
  // Ends it without telling the watcher.
  void close();

  void resume();
  int64_t progress() const;
  uint64_t silent_ms() const;

  // The rest is for its feed.
  Follower* follower() { return &follower_; }
  // Offers the events that it needs of a page which has all its keys.
  void follow(const EventPage& page, uint64_t* selected_events);
  // Otherwise it ends.
  bool is_permitted();

 private:
  void open(std::shared_ptr<KeyspaceFeed> feed, KvKeyspaceStatus status);
  void offer(std::span<KvVersionedEvent> events, const EventPage& page);

  const std::string root_;
  const KeyInterval keys_;
  const uint32_t flags_;
  const int64_t start_;
  const uint64_t deadline_ns_;
  KvVersionedWatcher* watcher_;     // null once it has ended
  KeyspaceFeeds* feeds_ = nullptr;  // from start() until it has ended
  WatchGuard guard_;
  std::shared_ptr<KeyspaceFeed> feed_;  // from its opening until it has ended
  Follower follower_;
  int64_t compacted_ = 0;  // when it opened
  uint64_t resumed_ns_ = 0;
  bool is_offering_ = false;
  bool is_paused_ = false;
};

// Releasing the result closes the watch.
KvVersionedWatch* make_watch_handle(std::shared_ptr<KeyspaceWatch> watch);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_VERSIONED_KEYSPACE_WATCH_H_
