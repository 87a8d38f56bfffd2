// Serves one loop's watches of versioned keyspaces. Each watched keyspace has a *feed*, which polls
// the leader for all its events. A watch that is behind the feed reads the history itself.
#ifndef GREY_SERVICE_KV_VERSIONED_KEYSPACE_FEEDS_H_
#define GREY_SERVICE_KV_VERSIONED_KEYSPACE_FEEDS_H_

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include "versioned/keyspace_call.h"
#include "watch/watch_shared.h"

namespace grey::kv {

class KeyspaceWatch;

// By the number that their KeyspaceFeeds gave them.
using KeyspaceWatches = std::map<uint64_t, KeyspaceWatch*>;

struct KeyspaceFeed {
  std::string root;
  uint64_t keyspace_id = 0;
  int64_t position = 0;  // the followers have accepted all events up to here
  uint64_t heard_ns = 0;
  bool wants_previous = false;
  KeyspaceWatches followers = {};
};

// On the router's loop. The arguments outlive it.
class KeyspaceFeeds {
 public:
  KeyspaceFeeds(Router* router, WatchShared* shared) : router_(router), shared_(shared) {}

  Router* router() const { return router_; }
  WatchShared* shared() const { return shared_; }
  // Ends all watches.
  void stop();

  // 0: the node has too many watches.
  uint64_t add(KeyspaceWatch* watch);
  void remove(uint64_t number);
  // The keyspace's feed. A new one starts at `position`, which the keyspace must have reached.
  std::shared_ptr<KeyspaceFeed> feed(const std::string& root, uint64_t keyspace_id,
                                     int64_t position);
  // Calls the watch's read() when it is its turn, and not before `delay_ns`.
  void queue_read(uint64_t number, uint64_t delay_ns = 0);
  void read_ended();

 private:
  void poll(const std::shared_ptr<KeyspaceFeed>& feed);
  void polled(const std::shared_ptr<KeyspaceFeed>& feed, bool with_previous,
              const KeyspaceReply& reply);
  void start_reads();

  Router* const router_;
  WatchShared* const shared_;
  KeyspaceWatches watches_;
  uint64_t last_number_ = 0;
  std::map<std::pair<std::string, uint64_t>, std::shared_ptr<KeyspaceFeed>> feeds_;
  std::deque<uint64_t> queued_;
  uint32_t reading_ = 0;
};

inline constexpr uint64_t kKeyspaceRetryNs = 100'000'000;

// Whether repeating a read of events cannot help.
bool ends_keyspace_watch(KvCode code);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_VERSIONED_KEYSPACE_FEEDS_H_
