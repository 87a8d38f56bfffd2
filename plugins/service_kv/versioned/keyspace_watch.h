// One client's watch of a versioned keyspace. Its whole state is a revision, because the keyspace's
// history is the buffer.
#ifndef GREY_SERVICE_KV_VERSIONED_KEYSPACE_WATCH_H_
#define GREY_SERVICE_KV_VERSIONED_KEYSPACE_WATCH_H_

#include <cstdint>
#include <memory>
#include <string>

#include "versioned/event_page.h"
#include "versioned/keyspace_feeds.h"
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

  // For KeyspaceFeeds. Reads one page of the history, and then calls read_ended().
  void read();
  // Takes the feed's next page.
  void follow(const EventPage& page);
  // Leaves the feed, if it follows it, and reads for itself.
  void fall_behind();
  // Otherwise it ends.
  bool is_permitted();

 private:
  KvVersionedOperation history_read() const;
  void opened(const KeyspaceReply& reply);
  void page_read(const KeyspaceReply& reply);
  // After all events up to the revision `reached` have been accepted.
  void follow_or_read(int64_t reached);
  void leave_feed();
  bool offer(std::vector<KvVersionedEvent> events, const EventPage& page);
  bool wants_previous() const { return (flags_ & kKvWithItems) != 0; }

  const std::string root_;
  const KeyInterval keys_;
  const uint32_t flags_;
  const int64_t start_;
  const uint64_t deadline_ns_;
  KvVersionedWatcher* watcher_;     // null once it has ended
  KeyspaceFeeds* feeds_ = nullptr;  // from start() until it has ended
  WatchGuard guard_;
  uint64_t number_ = 0;
  uint64_t keyspace_id_ = 0;
  int64_t after_ = 0;    // it needs no event up to here, nor up to its feed's position
  int64_t reached_ = 0;  // a revision that the keyspace is known to have reached
  uint64_t heard_ns_ = 0;
  std::shared_ptr<KeyspaceFeed> feed_;  // while it follows
  bool awaits_page_ = false;            // from a read of the history until one succeeds
  bool is_offering_ = false;
  bool is_paused_ = false;
};

// Releasing the result closes the watch.
KvVersionedWatch* make_watch_handle(std::shared_ptr<KeyspaceWatch> watch);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_VERSIONED_KEYSPACE_WATCH_H_
