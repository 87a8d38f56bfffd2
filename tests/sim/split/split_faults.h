// Faults aimed at the steps of splits, which are too short for randomly timed faults.
#ifndef GREY_TESTS_SIM_SPLIT_SPLIT_FAULTS_H_
#define GREY_TESTS_SIM_SPLIT_SPLIT_FAULTS_H_

#include <cstdint>
#include <functional>
#include <map>
#include <optional>

#include "pipeline_client.h"
#include "sim_cluster.h"
#include "split/repeated_writes.h"

namespace grey::sim {

enum class SplitMoment { plan, begin, load, seal, last_load, commit, finish };

class SplitFaults {
 public:
  // In some seeds, `pipelines` sends bursts to a parent from the end of its copy to the commit.
  SplitFaults(SimCluster* cluster, PipelineClient* pipelines);

  // Injects faults until stop(), but not while `starving` returns true.
  void start(std::function<bool()> starving);
  // Faults in progress end as planned, or when the nemesis heals the cluster.
  void stop() { stopped_ = true; }
  // Calls `action` once: just after a random step of a split, or else after `patience_ms`.
  void at_random_step(uint64_t patience_ms, std::function<void()> action);

 private:
  void applying(uint32_t group, const CommittedEntry& entry);
  void follow_control_state();
  void on_step(SplitMoment step, uint32_t children);
  void burst(uint32_t parent);
  void stall(uint32_t child);
  void set_trap();
  SplitMoment any_step();
  void strike(SplitMoment step, uint32_t group);
  void isolate(uint32_t machine, uint64_t length_ms);

  SimCluster* cluster_;
  PipelineClient* pipelines_;
  testkit::SimRandom random_;
  RepeatedWrites repeated_;
  const bool has_bursts_;
  const uint64_t longest_pause_ms_;  // between two traps
  std::function<bool()> starving_;
  std::optional<SplitMoment> trap_;
  SplitMoment awaited_ = SplitMoment::plan;
  std::function<void()> awaiting_;
  std::map<uint32_t, kv::SplitPhase> phases_;  // by first child
  bool will_stall_;
  bool stopped_ = true;
};

}  // namespace grey::sim

#endif  // GREY_TESTS_SIM_SPLIT_SPLIT_FAULTS_H_
