// Splits shards at random: one, all, or by their size. It also cancels splits and slows their copy.
#ifndef GREY_TESTS_SIM_SPLIT_SPLIT_OPERATOR_H_
#define GREY_TESTS_SIM_SPLIT_SPLIT_OPERATOR_H_

#include <cstdint>
#include <functional>
#include <string>

#include "sim_cluster.h"
#include "split/split_faults.h"

namespace grey::sim {

class SplitOperator {
 public:
  SplitOperator(SimCluster* cluster, PipelineClient* pipelines);

  // Until stop(), unless the seed's limit of shards is reached. See SplitFaults for `starving`.
  void start(std::function<bool()> starving);
  // Splits in progress continue. The cluster's settings are then restored.
  void stop();
  // Mostly starts another split, and calls `action` just after one of its steps.
  void during_split(std::function<void()> action);
  bool has_restored_settings() const;

 private:
  void step();
  void split_one();
  void cancel();
  void restore_settings();
  bool is_set(const char* setting, uint64_t value) const;
  void set(const char* setting, uint64_t value);
  void send(const std::string& verb, const std::string& arguments);
  // At least, once the splits that have been requested have ended.
  uint32_t planned_shards() const;
  uint32_t running_jobs() const;

  SimCluster* cluster_;
  testkit::SimRandom random_;
  SplitFaults faults_;
  uint32_t most_shards_;
  const uint64_t longest_pause_ms_;
  const bool is_slow_;
  bool stopped_ = false;
};

}  // namespace grey::sim

#endif  // GREY_TESTS_SIM_SPLIT_SPLIT_OPERATOR_H_
