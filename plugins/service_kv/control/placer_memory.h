// What the placer remembers from one look to the next. A new leader of the control group begins
// with nothing, and does no harm by that: some shard may move a few minutes sooner.
#ifndef GREY_SERVICE_KV_PLACER_MEMORY_H_
#define GREY_SERVICE_KV_PLACER_MEMORY_H_

#include <cstdint>
#include <map>
#include <utility>
#include <vector>

#include "control/observations.h"
#include "layout/control_state.h"

namespace grey::kv {

// A replica that gained nothing for so long is stuck.
inline constexpr uint64_t kStuckAfterNs = 60'000'000'000;
// So long a node is not tried again for a shard that got stuck there, and a shard that has moved is
// not exchanged for the sake of bytes.
inline constexpr uint64_t kPlacerPauseNs = 600'000'000'000;
// Leaders are rebalanced without a node only after it has been down this long. The second value
// applies while the other nodes run different versions.
inline constexpr uint64_t kRestartGraceNs = 20'000'000'000;
inline constexpr uint64_t kUpgradeGraceNs = 300'000'000'000;
// The longest time for which a node that has returned, but still lags, delays leader balancing.
inline constexpr uint64_t kCatchUpGraceNs = 600'000'000'000;

class PlacerMemory {
 public:
  // Once at the beginning of each look.
  void see(const ControlState& state, const Observations& seen);

  bool stuck(uint32_t group, uint32_t node) const;
  // Like stuck(), but ignores earlier attempts on that node.
  bool stalled_now(uint32_t group, uint32_t node) const;
  bool moved_lately(uint32_t group) const;
  // How long the node has neither reported nor had a link to a node that did; 0 if it is up.
  uint64_t downtime_ns(uint32_t node) const;
  // Whether a node has returned from an outage and cannot take its leaderships back yet.
  bool node_is_catching_up() const { return !returned_ns_.empty(); }

  // Bytes differ by so much that shards are being exchanged, until they differ by little.
  bool evening_bytes = false;

 private:
  struct Shard {
    std::vector<uint32_t> nodes;  // of its target, sorted
    uint64_t moved_ns = 0;        // 0: not since this memory began
  };
  struct Fill {
    uint64_t gained = 0;
    uint64_t since_ns = 0;  // since when it has gained nothing more
  };
  using Pair = std::pair<uint32_t, uint32_t>;  // group and node

  void see_fills(uint32_t group, const GroupTarget& target, const ObservedGroup& seen,
                 std::map<Pair, Fill>* fills);
  void see_outages(const ControlState& state, const Observations& seen);

  uint64_t now_ns_ = 0;
  std::vector<Shard> shards_;  // by group
  std::map<Pair, Fill> fills_;
  std::map<Pair, uint64_t> stuck_ns_;  // when it was last seen to be

  std::map<uint32_t, uint64_t> down_since_ns_;  // by node
  std::map<uint32_t, uint64_t> returned_ns_;    // by node, until it has caught up
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_PLACER_MEMORY_H_
