// Writes to a parent in a session, and repeats the writes at its children.
#ifndef GREY_TESTS_SIM_SPLIT_REPEATED_WRITES_H_
#define GREY_TESTS_SIM_SPLIT_REPEATED_WRITES_H_

#include <cstdint>
#include <map>

#include "sim_cluster.h"

namespace grey::sim {

// The run fails if a repeated write returns another revision.
class RepeatedWrites {
 public:
  explicit RepeatedWrites(SimCluster* cluster)
      : cluster_(cluster), random_(cluster->world().random().branch()) {}

  void write_to(uint32_t parent);
  // Repeats those that have been acknowledged.
  void repeat_writes_to(uint32_t parent);

 private:
  struct Write {
    ClientRequest request;
    uint64_t sent_ns = 0;
    uint64_t revision = 0;
  };

  void repeat(const Write& write);

  SimCluster* cluster_;
  testkit::SimRandom random_;
  uint32_t keys_ = 0;
  std::multimap<uint32_t, Write> acknowledged_;  // by parent
};

}  // namespace grey::sim

#endif  // GREY_TESTS_SIM_SPLIT_REPEATED_WRITES_H_
