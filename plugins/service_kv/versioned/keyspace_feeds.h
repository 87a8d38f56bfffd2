// One loop's watches of versioned keyspaces, and the feed of each watched keyspace.
#ifndef GREY_SERVICE_KV_VERSIONED_KEYSPACE_FEEDS_H_
#define GREY_SERVICE_KV_VERSIONED_KEYSPACE_FEEDS_H_

#include <cstdint>
#include <map>
#include <memory>
#include <string>

#include "versioned/keyspace_call.h"
#include "watch/watch_shared.h"

namespace grey::kv {

class KeyspaceFeed;
class KeyspaceWatch;

// On the router's loop. The arguments outlive it.
class KeyspaceFeeds {
 public:
  KeyspaceFeeds(Router* router, WatchShared* shared) : router_(router), shared_(shared) {}

  Router* router() const { return router_; }
  WatchShared* shared() const { return shared_; }
  // Ends all watches.
  void stop();

  // Returns the watch's number. 0: the node has too many watches.
  uint64_t add(KeyspaceWatch* watch);
  void remove(uint64_t number);

  // Null if the keyspace has none.
  std::shared_ptr<KeyspaceFeed> find(const std::string& root) const;
  // With the result of a linearizable read.
  std::shared_ptr<KeyspaceFeed> feed_of(const std::string& root, const KeyspaceState& state);

 private:
  Router* const router_;
  WatchShared* const shared_;
  std::map<uint64_t, KeyspaceWatch*> watches_;  // by number
  uint64_t last_number_ = 0;
  // By root. The feed of an earlier keyspace of the same name lives on until its watches have
  // ended.
  std::map<std::string, std::weak_ptr<KeyspaceFeed>> feeds_;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_VERSIONED_KEYSPACE_FEEDS_H_
