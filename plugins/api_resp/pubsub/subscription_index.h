// How many subscribers each channel and pattern has on each loop of this node.
#ifndef GREY_PLUGINS_API_RESP_SUBSCRIPTION_INDEX_H_
#define GREY_PLUGINS_API_RESP_SUBSCRIPTION_INDEX_H_

#include <atomic>
#include <cstdint>
#include <map>
#include <mutex>
#include <optional>
#include <shared_mutex>
#include <string>
#include <string_view>
#include <vector>

#include "grey/common/striped_mutex.h"
#include "pubsub/pubsub_limits.h"

namespace grey::resp {

// Any thread.
class SubscriptionIndex {
 public:
  // The subscriptions of one loop that a message matches.
  struct Audience {
    uint64_t receivers = 0;
    std::vector<std::string> patterns;
  };

  // False if a new pattern would exceed the node's limits.
  [[nodiscard]] bool add(Topic topic, std::string_view name, uint32_t loop);
  // Undoes one add().
  void remove(Topic topic, std::string_view name, uint32_t loop);

  // By loop. `steps` is as for matches().
  std::map<uint32_t, Audience> match(std::string_view channel, uint64_t* steps = nullptr) const;
  // Not counting patterns.
  uint64_t subscribers(std::string_view channel) const;
  // Distinct names.
  uint64_t count(Topic topic) const;
  // The names that match `pattern`. Nothing if they are too many to search or to send.
  std::optional<std::vector<std::string>> list(Topic topic, std::string_view pattern) const;

 private:
  using Names = std::map<std::string, std::map<uint32_t, uint32_t>, std::less<>>;

  std::shared_lock<StripedMutex> lock_to_read() const;
  std::unique_lock<StripedMutex> lock_to_write();

  // While a writer waits for `mutex_`, new readers queue here. Otherwise overlapping readers could
  // block its loop indefinitely.
  mutable std::mutex turnstile_;
  std::atomic<uint32_t> waiting_writers_{0};
  mutable StripedMutex mutex_;
  Names channels_;
  Names patterns_;
  size_t wildcard_bytes_ = 0;
};

}  // namespace grey::resp

#endif  // GREY_PLUGINS_API_RESP_SUBSCRIPTION_INDEX_H_
