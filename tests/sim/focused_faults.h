// Scripted faults for situations that random faults rarely produce. `--focus` selects one.
#ifndef GREY_TESTS_SIM_FOCUSED_FAULTS_H_
#define GREY_TESTS_SIM_FOCUSED_FAULTS_H_

#include <cstdint>
#include <map>
#include <string>

#include "request/forward_message.h"
#include "sim_cluster.h"

namespace grey::sim {

// With `--focus polls`, each of these areas has one watched key. All are in one shard.
inline constexpr uint32_t kQuietAreas = 8;
std::string quiet_key(uint32_t area);
// With `--focus sweeps`, forwarded commits that write a key with this prefix are lost.
inline constexpr char kUncommittedPrefix[] = "uncommitted/";

class FocusedFaults {
 public:
  explicit FocusedFaults(SimCluster* cluster);

  void start();
  // Faults in progress end as planned, or when the nemesis heals the cluster.
  void stop() { stopped_ = true; }

 private:
  void repeat(void (FocusedFaults::*fault)());
  void put(uint32_t machine, const std::string& key);
  void pause(uint32_t machine);
  uint32_t any_founder_except(uint32_t machine);

  void strand_write();
  void delay_polls();
  void raise_replication_factor();
  void follow_targets();
  void elect_outdated_leader(uint32_t group);

  void lose_requests(uint32_t machine);
  bool loses(uint32_t from, uint32_t to, const kv::ForwardedRequest& request);

  SimCluster* cluster_;
  testkit::SimRandom random_;
  const TxnFocus focus_;
  std::map<uint32_t, size_t> target_sizes_;  // by group
  uint64_t values_ = 0;
  uint64_t next_fault_ns_ = 0;
  bool stopped_ = true;
};

}  // namespace grey::sim

#endif  // GREY_TESTS_SIM_FOCUSED_FAULTS_H_
