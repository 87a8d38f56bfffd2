// The subscriptions of this node, and the delivery of messages to those of all nodes.
#ifndef GREY_PLUGINS_API_RESP_PUBSUB_H_
#define GREY_PLUGINS_API_RESP_PUBSUB_H_

#include <atomic>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "context.h"
#include "pubsub/loop_subscribers.h"
#include "pubsub/subscription_index.h"

namespace grey::resp {

// These two return a Redis error, or nothing (pubsub_commands.cc).
std::string check_topic_name(Topic topic, std::string_view name);
std::string check_message(bool is_finalized, std::string_view channel, std::string_view message);

// `loop` is always the current one. Each `done` runs once on it, possibly before the call returns.
class PubSub {
 public:
  explicit PubSub(Context* context);

  // False if a new pattern would exceed the node's limits.
  [[nodiscard]] bool subscribe(Loop* loop, Topic topic, std::string_view name,
                               Recipient* recipient);
  void unsubscribe(Loop* loop, Topic topic, std::string_view name, Recipient* recipient);
  // Runs `task` as a step of the loop's pacer, after the messages that are queued for the loop.
  void after_queued(Loop* loop, std::function<void()> task);
  // The same, but it waits for the messages only if they are many. That slows publishers down
  // before messages must be dropped.
  void pace_publisher(Loop* loop, std::function<void()> task);

  // In a step of the pacer. A message that exceeds the limits of check_message() reaches no
  // subscriber.
  void publish(Loop* loop, const Buffer& channel, const Buffer& message,
               std::function<void(uint64_t receivers)> done);
  // Collects the answers of all nodes, this one included, to a query of pubsub_query.h. There
  // are none if it has waited too long for other queries.
  using Answered = std::function<void(std::vector<std::string> answers)>;
  void ask(Loop* loop, const std::string& query, Answered done);

  // Of this node. Any thread.
  uint64_t local_receivers(std::string_view channel, uint64_t* steps) const;
  uint64_t channel_count() const { return index_.count(Topic::channel); }
  uint64_t pattern_count() const { return index_.count(Topic::pattern); }

 private:
  struct Listing {
    std::string query;
    Answered done;
    uint64_t start_by_ns = 0;
  };

  uint64_t publish_here(Loop* loop, std::string_view channel, std::string_view message);
  void warn_of_drop(Loop* loop);
  void ask_now(Loop* loop, const std::string& query, Answered done);
  void start_listing(Loop* loop);

  Context* const context_;
  SubscriptionIndex index_;
  std::vector<std::shared_ptr<LoopSubscribers>> loops_;
  // By loop. The answers are large, so only the first listing is in progress.
  std::vector<std::deque<Listing>> listings_;
  std::atomic<uint64_t> next_warning_ns_{0};
};

}  // namespace grey::resp

#endif  // GREY_PLUGINS_API_RESP_PUBSUB_H_
