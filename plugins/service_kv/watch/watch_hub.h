// The watches of one loop, and the feeds that they share.
#ifndef GREY_SERVICE_KV_WATCH_HUB_H_
#define GREY_SERVICE_KV_WATCH_HUB_H_

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <utility>
#include <vector>

#include "watch/feed.h"
#include "watch/watch_index.h"

namespace grey::kv {

// On the router's loop. The arguments outlive stop().
class WatchHub final : private FeedObserver, private Task {
 public:
  // `rules_version` changes whenever a permission may have been withdrawn.
  WatchHub(Router* router, WatchShared* shared, std::function<uint64_t()> rules_version)
      : router_(router), shared_(shared), rules_version_(std::move(rules_version)) {}

  // Ends all watches. Call it before the router stops.
  void stop();

  // The rest is for its watches.
  Router* router() const { return router_; }
  WatchShared* shared() const { return shared_; }
  WatchPageReader* reader() { return &reader_; }
  AreaDirectory* areas() { return &areas_; }
  // Returns the watch's id.
  uint64_t add(Watch* watch);
  void remove(const Watch& watch, uint64_t id);
  // The next tick visits the watches. Otherwise that happens only every few seconds.
  void request_tick() { visit_at_ns_ = 0; }
  std::shared_ptr<Feed> feed(const AreaKey& key);

 private:
  std::vector<std::shared_ptr<Watch>> all_watches() const;
  void pace(const Feed& feed, std::function<void()> deliver) override;
  void feed_advances(Feed* feed, SetRun run) override;
  void feed_failed(Feed* feed) override;
  void feed_ended(Feed* feed) override;
  void run() noexcept override;  // the tick

  Router* const router_;
  WatchShared* const shared_;
  const std::function<uint64_t()> rules_version_;
  uint64_t visited_rules_ = 0;
  uint64_t visit_at_ns_ = 0;
  uint64_t renew_at_ns_ = 0;
  WatchPageReader reader_{router_->calls()};
  AreaDirectory areas_{router_, &reader_, shared_};
  FeedExchange exchange_{router_, &reader_, shared_};
  std::map<uint64_t, Watch*> watches_;  // by id
  uint64_t last_id_ = 0;
  WatchIndex index_;
  std::map<AreaKey, std::weak_ptr<Feed>> feeds_;
  uint64_t delivered_ns_ = 0;
  uint64_t pause_until_ns_ = 0;
  std::vector<std::function<void()>> paused_;  // at most one page per feed
  Ref<Timer> tick_;                            // while there are watches
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_WATCH_HUB_H_
