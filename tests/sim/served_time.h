// For each shard, the most time that may count towards a TTL: it passes by the clock of a node that
// considers itself the shard's leader, and stalls while there is none.
#ifndef GREY_TESTS_SIM_SERVED_TIME_H_
#define GREY_TESTS_SIM_SERVED_TIME_H_

#include <array>
#include <cstdint>
#include <vector>

#include "sim_cluster.h"

namespace grey::sim {

class ServedTime {
 public:
  explicit ServedTime(SimCluster* cluster);

  uint64_t now_ns(uint32_t shard);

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
  // Returns how much the machine may have served since `last`, and updates it.
  uint64_t advance(uint32_t machine, uint32_t shard, Sample* last);

  SimCluster* cluster_;
  std::array<Shard, kShards> shards_;
};

}  // namespace grey::sim

#endif  // GREY_TESTS_SIM_SERVED_TIME_H_
