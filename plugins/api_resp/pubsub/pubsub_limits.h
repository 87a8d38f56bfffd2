// The kinds of subscriptions, and the limits of pub/sub.
#ifndef GREY_PLUGINS_API_RESP_PUBSUB_LIMITS_H_
#define GREY_PLUGINS_API_RESP_PUBSUB_LIMITS_H_

#include <algorithm>
#include <cstddef>
#include <cstdint>

#include "grey/glue/memory_share.h"

namespace grey::resp {

enum class Topic : uint8_t { channel, pattern };

inline constexpr size_t kMaxChannelBytes = 1 << 10;
// Half of a peer frame.
inline constexpr size_t kMaxPublishBytes = 32 << 20;

// Per connection, channels and patterns together.
inline constexpr size_t kMaxSubscriptions = 100'000;
inline constexpr size_t kMaxSubscribedNameBytes = 8 << 20;
// Of those, the ones that get keyspace notifications. Each needs at most one watch.
inline constexpr size_t kMaxNotifiedSubscriptions = 1000;

// Per node, of distinct patterns. They bound the time for matching one message. The wildcard bytes
// are those from each pattern's first `*` on.
inline constexpr size_t kMaxPatterns = 4096;
inline constexpr size_t kMaxWildcardBytes = 16 << 10;

// Per event loop, of the messages in its mailbox, and again in its bus inbox. It is not divided
// among the loops, because each must hold the largest message and other senders' calls in flight.
inline uint64_t message_queue_limit(ConfigView* config, uint64_t max_command_bytes) {
  constexpr uint64_t kOtherSendersBytes = 8 << 20;
  const uint64_t largest_bytes = std::min<uint64_t>(max_command_bytes, kMaxPublishBytes);
  return memory_share(config, {32, largest_bytes + kOtherSendersBytes, 64 << 20});
}

// Per PUBSUB command.
inline constexpr size_t kMaxCountedChannels = 10'000;
inline constexpr size_t kMaxChannelListBytes = 8 << 20;  // from each node

}  // namespace grey::resp

#endif  // GREY_PLUGINS_API_RESP_PUBSUB_LIMITS_H_
