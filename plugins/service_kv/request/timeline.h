// Where an operation's time went on this node, for the slow-request log.
#ifndef GREY_SERVICE_KV_TIMELINE_H_
#define GREY_SERVICE_KV_TIMELINE_H_

#include <algorithm>
#include <array>
#include <cstdint>
#include <string>

#include "request/wait_reason.h"

namespace grey::kv {

enum class Phase : uint8_t {
  queue,        // behind earlier requests for its key, or between event loops
  leader,       // waiting for a leader or a link
  locks,        // waiting for another transaction
  backup,       // held back while a backup sets its fences
  split,        // waiting for a split to commit or abort
  large_write,  // waiting for its turn among large writes
  clock,        // waiting for the shard's clock to start
  reply,        // behind unsent replies to the node that forwarded it
  forwarded,    // with another node
  replication,  // proposed: log writes, the quorum's acknowledgement, and apply
  read_index,   // confirming the leader
  storage,      // in the engine
};

class Timeline {
 public:
  void start(uint64_t now_ns) { since_ns_ = now_ns; }

  // Ends the current phase. The loops cache their time, so `now_ns` may step back a little.
  void enter(Phase phase, uint64_t now_ns) {
    const uint64_t elapsed_ns = std::max(since_ns_, now_ns) - since_ns_;
    spent_ns_[static_cast<size_t>(phase_)] += elapsed_ns;
    total_ns_ += elapsed_ns;
    since_ns_ += elapsed_ns;
    phase_ = phase;
  }
  // Enters the phase that the reason belongs to.
  void wait(WaitReason reason, uint64_t now_ns);
  void forward(uint32_t node, uint64_t now_ns) {
    enter(Phase::forwarded, now_ns);
    last_node_ = node;
  }
  // Adds the time up to now to the current phase.
  void update(uint64_t now_ns) { enter(phase_, now_ns); }

  uint64_t total_ns() const { return total_ns_; }
  uint64_t started_ns() const { return since_ns_ - total_ns(); }
  uint32_t last_node() const { return last_node_; }  // that it was forwarded to, or 0
  // The phases of at least 1 ms, longest first: "replication 512 ms, queue 3 ms".
  std::string describe(const std::string& last_node_id) const;

 private:
  static constexpr size_t kPhases = static_cast<size_t>(Phase::storage) + 1;

  std::array<uint64_t, kPhases> spent_ns_{};
  uint64_t total_ns_ = 0;
  uint64_t since_ns_ = 0;
  uint32_t last_node_ = 0;
  Phase phase_ = Phase::queue;
};

// Of a request that takes several operations, such as a transaction or a listing.
struct RequestSteps {
  explicit RequestSteps(uint64_t now_ns) : started_ns(now_ns) {}

  void add(uint32_t group, const Timeline& timeline);

  uint64_t started_ns;
  uint64_t setup_ns = 0;  // before the first step: waiting for a feature level, or checking leases
  uint32_t count = 0;
  uint32_t restarts = 0;
  uint32_t slowest_group = 0;
  Timeline slowest;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_TIMELINE_H_
