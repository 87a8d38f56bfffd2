// Follows one area of one shard for all loops of a node, with one long poll at the shard's leader.
// Loops ask for each page, so no events queue for a slow loop.
#ifndef GREY_SERVICE_KV_NODE_FEED_H_
#define GREY_SERVICE_KV_NODE_FEED_H_

#include <algorithm>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include "watch/page_reader.h"
#include "watch/recent_sets.h"

namespace grey::kv {

// Asks for the changes after a position. The reply may also have keys without the prefix.
struct FeedPoll {
  using Progress = std::function<void(HistoryPosition through, uint64_t current_at_ns)>;

  std::string prefix;
  HistoryPosition after = 0;
  WatchPageReader::Done done;
  // If set, it may be called in place of a reply without events, and the poll then continues.
  Progress progress = nullptr;
  bool is_quiet = false;  // the previous reply had no events
};

inline void keep_common_prefix(std::string* prefix, const std::string& other) {
  prefix->erase(std::ranges::mismatch(*prefix, other).in1, prefix->end());
}

// On one loop.
class NodeFeed : public std::enable_shared_from_this<NodeFeed> {
 public:
  // `ask_leader` replies once, later.
  NodeFeed(Loop* loop, std::function<void(FeedPoll)> ask_leader)
      : loop_(loop), ask_leader_(std::move(ask_leader)) {}

  // Replaces the subscriber's previous poll. The reply may come inside the call, and must not call
  // the feed. A limited amount of later changes is kept for the subscriber until it leaves.
  void poll(uint32_t subscriber, FeedPoll poll);
  void leave(uint32_t subscriber);
  bool has_subscribers() const { return !subscribers_.empty(); }

 private:
  struct Subscriber {
    FeedPoll poll;  // `done` is set while it waits for this feed
    uint64_t reply_at_ns = 0;
    uint32_t progress_calls = 0;
  };

  void poll_leader();
  void polled(ReceivedPage page);
  void serve(Subscriber* subscriber, bool even_if_empty);
  void trim();

  Loop* const loop_;
  const std::function<void(FeedPoll)> ask_leader_;
  std::map<uint32_t, Subscriber> subscribers_;
  std::string prefix_;  // common to the subscribers
  RecentSets recent_;   // complete for prefix_, up to position_
  HistoryPosition position_ = 0;
  uint64_t current_at_ns_ = 0;
  uint64_t unshared_until_ns_ = 0;  // each subscriber's poll goes to the leader
  bool caught_up_ = false;          // the last reply has reached the end of the history
  bool is_quiet_ = false;           // and had no events
  bool polling_ = false;
  uint64_t generation_ = 0;  // the reply to a poll of an earlier one is ignored
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_NODE_FEED_H_
