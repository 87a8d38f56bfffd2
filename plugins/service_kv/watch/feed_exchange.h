// Carries the polls of one loop's Feeds to the NodeFeeds, which run on their shards' loops, and
// owns the NodeFeeds of this loop.
#ifndef GREY_SERVICE_KV_FEED_EXCHANGE_H_
#define GREY_SERVICE_KV_FEED_EXCHANGE_H_

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <vector>

#include "watch/area_directory.h"
#include "watch/leader_polls.h"
#include "watch/node_feed.h"

namespace grey::kv {

// On the router's loop. The arguments outlive stop().
class FeedExchange {
 public:
  // Adds itself to `shared`. Those of all loops are created before any is used.
  FeedExchange(Router* router, WatchPageReader* reader, WatchShared* shared);

  // The reply comes later, unless another poll of the key or stop() comes first.
  // The poll must have a `progress`.
  void poll(const AreaKey& key, FeedPoll poll);
  // This loop no longer polls the key.
  void leave(const AreaKey& key);
  // A time at which the idle shard had committed nothing after `position`; 0: unknown.
  uint64_t current_at_ns(uint32_t shard, HistoryPosition position) const;
  // It then neither sends nor accepts messages.
  void stop();

 private:
  // Runs on the receiver's loop. It must own nothing that belongs to the sender's.
  using Message = std::function<void(FeedExchange* receiver)>;

  struct Pending {
    uint64_t id = 0;
    WatchPageReader::Done done;
    FeedPoll::Progress progress;
  };

  uint32_t home_of(const AreaKey& key) const;
  NodeFeed* node_feed(const AreaKey& key);
  WatchPageReader::Done reply_to(uint32_t loop, const AreaKey& key, uint64_t id);
  void replied(const AreaKey& key, uint64_t id, ReceivedPage page);
  FeedPoll::Progress progress_to(uint32_t loop, const AreaKey& key, uint64_t id);
  void announce(const std::vector<IdleShard>& shards);
  void send(uint32_t loop, Message message);
  void flush();
  void receive(const std::vector<Message>& messages);

  Loop* const loop_;
  InternalCalls* const calls_;
  WatchPageReader* const reader_;
  const WatchShared* const shared_;
  LeaderPolls leader_polls_;
  std::map<AreaKey, Pending> pending_;
  std::vector<IdleShard> idle_;  // by shard
  uint64_t last_id_ = 0;
  std::map<AreaKey, std::shared_ptr<NodeFeed>> node_feeds_;
  std::map<uint32_t, std::vector<Message>> outboxes_;  // by loop
  bool stopped_ = false;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_FEED_EXCHANGE_H_
