// Lets small consensus and membership messages pass a link's queue limit. Without it, large
// responses that keep the queue full would displace the heartbeats, and cause elections.
#ifndef GREY_KERNEL_PEERS_HEARTBEAT_RESERVE_H_
#define GREY_KERNEL_PEERS_HEARTBEAT_RESERVE_H_

#include <cstdint>
#include <span>

#include "grey/peers.h"

namespace greyd {

// One per link, on its loop.
class HeartbeatReserve {
 public:
  static constexpr uint64_t kBytes = 1 << 20;
  static constexpr uint64_t kMaxMessageBytes = 64 << 10;

  // Call it when the queue is below its limit.
  void refill() { used_bytes_ = 0; }

  // Returns whether the message may join the full queue.
  bool take(uint32_t channel, std::span<const grey::ByteView> parts) {
    if (channel != grey::kChannelConsensus && channel != grey::kChannelMembership) return false;
    uint64_t bytes = 0;
    for (const grey::ByteView& part : parts) bytes += part.size;
    if (bytes > kMaxMessageBytes || used_bytes_ >= kBytes) return false;
    used_bytes_ += bytes + kOverheadBytes;
    return true;
  }

 private:
  static constexpr uint64_t kOverheadBytes = 64;  // so that tiny messages are limited too

  uint64_t used_bytes_ = 0;
};

}  // namespace greyd

#endif  // GREY_KERNEL_PEERS_HEARTBEAT_RESERVE_H_
