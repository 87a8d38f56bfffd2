// For each shard, the most time that may count towards a TTL: it passes by the clock of a node that
// considers itself the shard's leader, and stalls while there is none. A child continues its
// parent's time from the commit of their split.
#ifndef GREY_TESTS_SIM_SERVED_TIME_H_
#define GREY_TESTS_SIM_SERVED_TIME_H_

#include <cstdint>
#include <map>
#include <vector>

#include "sim_cluster.h"

namespace grey::sim {

class ServedTime {
 public:
  explicit ServedTime(SimCluster* cluster);

  // Of the shard that has the slot.
  uint64_t now_ns(uint32_t slot) { return sample(cluster_->map().group_of_slot(slot)); }

 private:
  // A machine's replica at the last sample.
  struct Sample {
    uint64_t clock_ns = 0;
    bool leads = false;
    uint64_t paused_until_ns = 0;
    uint64_t paused_for_ns = 0;
  };
  struct Shard {
    uint64_t served_ns = 0;
    std::vector<Sample> machines;
  };

  void tick();
  void follow_splits();
  uint64_t sample(uint32_t group);
  // Returns how much the machine may have served since `last`, and updates it.
  uint64_t advance(uint32_t machine, uint32_t group, Sample* last);

  SimCluster* cluster_;
  std::map<uint32_t, Shard> shards_;  // the live ones, by group
};

}  // namespace grey::sim

#endif  // GREY_TESTS_SIM_SERVED_TIME_H_
