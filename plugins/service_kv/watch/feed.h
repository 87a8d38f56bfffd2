// Follows one area of one shard for all watches of a loop, by polling the node's NodeFeed.
// Once the shard has been split, it reads the rest of its history from a live descendant.
#ifndef GREY_SERVICE_KV_FEED_H_
#define GREY_SERVICE_KV_FEED_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "watch/feed_exchange.h"
#include "watch/recent_sets.h"

namespace grey::kv {

class Feed;

// Change sets that can go into one batch: one part of a transaction, or others of limited size.
using SetRun = std::span<const ReceivedSet>;
// The first such run of `sets`, which is not empty.
SetRun first_run(SetRun sets);

class FeedObserver {
 public:
  // Calls `deliver` when the loop may spend time on a delivery, possibly inside the call.
  virtual void pace(const Feed& feed, std::function<void()> deliver) = 0;
  // Feed::position() moves past the run afterwards.
  virtual void feed_advances(Feed* feed, SetRun run) = 0;
  // The feed cannot continue from its position, so its followers must find out about their own.
  virtual void feed_failed(Feed* feed) = 0;
  // Its shard was split, and it has delivered everything up to the seal. Its followers must leave.
  virtual void feed_ended(Feed* feed) = 0;

 protected:
  ~FeedObserver() = default;
};

// It polls until a reply finds it without followers, so short watches do not pile up polls. Watches
// that are behind hold it without following it.
class Feed : public std::enable_shared_from_this<Feed> {
 public:
  // The pointers outlive its last poll.
  Feed(AreaKey key, Router* router, WatchPageReader* reader, FeedExchange* exchange,
       FeedObserver* observer)
      : key_(std::move(key)),
        router_(router),
        reader_(reader),
        exchange_(exchange),
        observer_(observer) {}

  const AreaKey& key() const { return key_; }
  uint64_t followers() const { return followers_; }
  bool is_polling() const { return polling_; }
  // Followers have been offered everything up to here.
  HistoryPosition position() const { return position_; }
  uint64_t current_at_ns() const;

  // Starts to follow, unless the feed has already passed `position`. All keys of the follower begin
  // with `prefix`.
  bool follow(HistoryPosition position, const std::string& prefix, uint64_t current_at_ns);
  void leave() { --followers_; }

  // A copy of the sets between `position` and position(), if they are still in memory and complete
  // for the prefix. Without that, a watch under constant load might never catch up with the feed.
  std::optional<std::vector<ReceivedSet>> recent(HistoryPosition position,
                                                 const std::string& prefix) const;

 private:
  void restart();
  void poll();
  void polled(const ReceivedPage& page);
  void progressed(HistoryPosition through, uint64_t current_at_ns);
  void read_to_seal();
  WatchPageReader::Done receiver(bool is_from_heir);

  const AreaKey key_;
  Router* const router_;
  WatchPageReader* const reader_;
  FeedExchange* const exchange_;
  FeedObserver* const observer_;
  uint64_t followers_ = 0;
  bool polling_ = false;
  std::string prefix_;       // common to the followers, so that the shard can leave out other keys
  uint64_t generation_ = 0;  // the reply to a poll of an earlier one is ignored
  HistoryPosition position_ = 0;
  uint64_t current_at_ns_ = 0;
  RecentSets recent_;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_FEED_H_
