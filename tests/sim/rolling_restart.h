// The `rolling` scenario: graceful restarts, one node at a time, under writes that must not fail.
#ifndef GREY_TESTS_SIM_ROLLING_RESTART_H_
#define GREY_TESTS_SIM_ROLLING_RESTART_H_

#include <cstdint>
#include <functional>
#include <string>

#include "sim_cluster.h"

namespace grey::sim {

// The only other disturbance is that of a busy machine: single event loops stall briefly.
class RollingRestart {
 public:
  explicit RollingRestart(SimCluster* cluster);

  // Advances the world. Returns the first violation, or "".
  std::string run();
  uint64_t writes() const { return writes_; }

 private:
  void restart(uint32_t number);
  bool has_highest_level();
  bool is_healthy();
  void write();
  void stall_a_loop();
  void advance_ms(uint64_t duration_ms);
  void await(const std::string& goal, const std::function<bool()>& is_reached);

  SimCluster* const cluster_;
  testkit::SimRandom random_;
  const uint64_t max_stall_ns_;
  uint32_t restarting_ = 0;  // the node that clients avoid
  bool is_stopping_ = false;
  bool is_over_ = false;
  uint64_t writes_ = 0;
  uint64_t in_flight_ = 0;
};

}  // namespace grey::sim

#endif  // GREY_TESTS_SIM_ROLLING_RESTART_H_
