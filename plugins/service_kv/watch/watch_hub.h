// The watches of one loop, and the feeds that they share.
#ifndef GREY_SERVICE_KV_WATCH_HUB_H_
#define GREY_SERVICE_KV_WATCH_HUB_H_

#include <cstdint>
#include <map>
#include <memory>
#include <vector>

#include "watch/feed.h"
#include "watch/watch_index.h"

namespace grey::kv {

// On the router's loop. The arguments outlive stop().
class WatchHub final : private FeedObserver, private Task {
 public:
  WatchHub(Router* router, WatchShared* shared) : router_(router), shared_(shared) {}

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
  std::shared_ptr<Feed> feed(const AreaKey& key);

 private:
  std::vector<std::shared_ptr<Watch>> all_watches() const;
  void feed_advances(Feed* feed, SetRun run) override;
  void feed_compacted(Feed* feed) override;
  void run() noexcept override;  // the tick

  Router* const router_;
  WatchShared* const shared_;
  WatchPageReader reader_{router_->calls()};
  AreaDirectory areas_{router_, &reader_, shared_};
  std::map<uint64_t, Watch*> watches_;  // by id
  uint64_t last_id_ = 0;
  WatchIndex index_;
  std::map<AreaKey, std::weak_ptr<Feed>> feeds_;
  Ref<Timer> tick_;  // while there are watches
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_WATCH_HUB_H_
