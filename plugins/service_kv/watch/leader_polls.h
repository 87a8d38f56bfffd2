// Sends the polls of one loop's NodeFeeds to the leaders. The quiet areas of a shard share a joint
// poll, so that an idle shard costs one request per second, however many areas are watched.
#ifndef GREY_SERVICE_KV_LEADER_POLLS_H_
#define GREY_SERVICE_KV_LEADER_POLLS_H_

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "watch/area_directory.h"
#include "watch/node_feed.h"

namespace grey::kv {

// On the router's loop. It and its arguments outlive the router's calls.
class LeaderPolls {
 public:
  LeaderPolls(Router* router, WatchPageReader* reader) : router_(router), reader_(reader) {}

  // The reply comes once, later.
  void ask(const AreaKey& key, FeedPoll poll);

 private:
  struct AreaPoll {
    std::string area;
    std::string prefix;
    HistoryPosition after;
    WatchPageReader::Done done;
  };

  void ask_alone(uint32_t shard, AreaPoll poll, uint32_t wait_ms);
  void ask_jointly(uint32_t shard, std::vector<AreaPoll> polls);
  void flush();

  Router* const router_;
  WatchPageReader* const reader_;
  std::map<uint32_t, std::vector<AreaPoll>> quiet_;  // of this loop iteration, by shard
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_LEADER_POLLS_H_
