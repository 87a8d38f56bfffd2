// Delays a graceful stop while other members relay their traffic through this node.
//
// A restarted node is often reachable through a relay before its direct links are up. If that relay
// is the next node of a rolling restart, its stop would leave forwarded writes without a response.
#ifndef GREY_KERNEL_PEERS_RELAY_DRAIN_H_
#define GREY_KERNEL_PEERS_RELAY_DRAIN_H_

#include <atomic>
#include <cstdint>

#include "grey/glue/plugin.h"
#include "grey/glue/ref.h"

namespace greyd {

class RelayDrain {
 public:
  // A cut link keeps its relay in use indefinitely.
  static constexpr uint64_t kLimitNs = 5'000'000'000;
  // Enough for acknowledgements that a busy machine delays.
  static constexpr uint64_t kQuietBeats = 4;

  // `loop` and `log` are borrowed. Every relayed link is acknowledged once per `beat_ns`.
  RelayDrain(grey::Loop* loop, grey::Log* log, uint64_t beat_ns)
      : loop_(loop), log_(log), beat_ns_(beat_ns) {}

  // This node has forwarded the acknowledgement of a relayed link. Any thread.
  void record_use(uint64_t now_ns) { used_until_ns_ = now_ns + kQuietBeats * beat_ns_; }
  // Completes once no link has used this node for kQuietBeats, possibly within the call, or
  // after kLimitNs. Call it once, on `loop`.
  void wait(grey::Completion* done);

 private:
  bool is_used() const { return loop_->now_ns() < used_until_ns_; }
  void check();

  grey::Loop* const loop_;
  grey::Log* const log_;
  const uint64_t beat_ns_;
  std::atomic<uint64_t> used_until_ns_{0};
  uint64_t deadline_ns_ = 0;
  grey::Completion* done_ = nullptr;
  grey::FunctionTask check_{[this] { check(); }};
  grey::Ref<grey::Timer> timer_;
};

}  // namespace greyd

#endif  // GREY_KERNEL_PEERS_RELAY_DRAIN_H_
