// Whether a shard can be split now, judged by the control state and one round of reports.
#ifndef GREY_SERVICE_KV_SPLIT_SPLIT_PLAN_H_
#define GREY_SERVICE_KV_SPLIT_SPLIT_PLAN_H_

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "control/observations.h"
#include "layout/control_state.h"
#include "layout/move_settings.h"

namespace grey::kv {

// Larger shards are split automatically. Without the record none is.
inline constexpr MoveSetting kSplitSize = {"split_size", 64 << 10, uint64_t{16} << 40, 0,
                                           " bytes (64KiB to 16TiB), or 0 for no automatic splits"};
inline constexpr uint64_t kNewClusterSplitSize = uint64_t{4} << 30;

// What each node of a shard needs: a second copy, and a journal of the changes during the copy.
constexpr uint64_t split_disk_bytes(uint64_t shard_bytes) {
  return shard_bytes + shard_bytes / 4;
}

// "shard 3", "shards 3 and 4" or "shards 3, 4 and 7". A long list is abridged.
std::string shard_list(const std::vector<uint32_t>& groups);

// The state and the reports outlive it. The reports may know fewer groups than the state.
class SplitPlanner {
 public:
  SplitPlanner(const ControlState& state, const Observations& seen);

  const ControlState& state() const { return state_; }
  const Observations& seen() const { return seen_; }
  // As it was at construction.
  const ShardMap& map() const { return map_; }
  const ObservedGroup& observed(uint32_t group) const;
  std::string node_id(uint32_t node) const;

  // Each returns "", or a reason and its remedy without the shard's name.
  std::string why_never(uint32_t group) const;    // no attempt can succeed
  std::string why_refused(uint32_t group) const;  // it needs an operator
  std::string why_later(uint32_t group) const;    // it must wait for its turn
  bool can_start(uint32_t group) const;
  // Whether a shard's next plan forks, after so many of its job were abandoned.
  bool may_fork(uint32_t abandoned_plans) const;

  // The voters of a committed split's children that still lack the parent's data. A child without a
  // leader adds a 0.
  std::vector<uint32_t> awaited_nodes(uint32_t children) const;
  // Whether the parent's deletion waits for nothing but nodes that are down.
  bool awaits_only_down_nodes(uint32_t children) const;

  // Call it for each split that is added to the state.
  void occupy_nodes(uint32_t parent);

 private:
  std::string lack_of_disk_space(uint32_t group) const;

  const ControlState& state_;
  const Observations& seen_;
  const ShardMap map_;
  const ObservedGroup unknown_;
  std::map<uint32_t, uint32_t> splitting_;  // by node: the parent that occupies it
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_SPLIT_SPLIT_PLAN_H_
