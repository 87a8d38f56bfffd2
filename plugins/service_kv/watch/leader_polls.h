// Sends the polls of one loop's NodeFeeds to the leaders. The quiet areas of a shard share a joint
// poll, so that an idle shard costs one request per second, however many areas are watched.
#ifndef GREY_SERVICE_KV_LEADER_POLLS_H_
#define GREY_SERVICE_KV_LEADER_POLLS_H_

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "watch/area_directory.h"
#include "watch/node_feed.h"

namespace grey::kv {

// Everything that the shard had committed by `current_at_ns` is at or before `position`.
struct IdleShard {
  uint32_t shard = 0;
  HistoryPosition position = 0;
  uint64_t current_at_ns = 0;
};

// On the router's loop. It and its arguments outlive the router's calls.
class LeaderPolls {
 public:
  using OnIdle = std::function<void(const std::vector<IdleShard>&)>;

  // While a shard's position stays the same, most joint replies go to `on_idle` instead of to each
  // poll, and the polls continue.
  LeaderPolls(Router* router, WatchPageReader* reader, OnIdle on_idle)
      : router_(router), reader_(reader), on_idle_(std::move(on_idle)) {}

  // The reply comes once, later.
  void ask(const AreaKey& key, FeedPoll poll);

 private:
  struct AreaPoll {
    std::string area;
    std::string prefix;
    HistoryPosition after;
    WatchPageReader::Done done;
    uint32_t repeats = 0;
  };

  void ask_alone(uint32_t shard, AreaPoll poll, uint32_t wait_ms);
  void ask_jointly(uint32_t shard, std::vector<AreaPoll> polls);
  void replied(uint32_t shard, std::vector<AreaPoll> polls, JointPage page);
  void enqueue(uint32_t shard, AreaPoll poll);
  void flush();

  Router* const router_;
  WatchPageReader* const reader_;
  const OnIdle on_idle_;
  std::vector<IdleShard> idle_;                      // of this loop iteration
  std::map<uint32_t, std::vector<AreaPoll>> quiet_;  // of this loop iteration, by shard
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_LEADER_POLLS_H_
