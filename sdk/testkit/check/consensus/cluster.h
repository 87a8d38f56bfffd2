// Simulated machines that run a consensus plugin, and the faults that a check can inject.
#ifndef GREY_TESTKIT_CHECK_CONSENSUS_CLUSTER_H_
#define GREY_TESTKIT_CHECK_CONSENSUS_CLUSTER_H_

#include <deque>
#include <set>
#include <string>

#include "model_group.h"

namespace grey::testkit::consensus {

inline constexpr uint64_t kSqueezeMs = 15'000;

class Cluster {
 public:
  explicit Cluster(const Job& job, uint32_t nodes = 3);
  // Stops the replicas and then the plugins.
  ~Cluster();

  Stage& stage() { return stage_; }
  PeerLinks& links() { return links_; }
  SimRandom& random() { return stage_.random(); }
  SimDisk& disk(uint32_t node) { return stage_.machine(node).disk(); }
  uint32_t node_count() const { return nodes_; }

  // A group that has no replicas yet.
  ModelGroup& add_group(uint32_t number, AppliedState begin = {});
  // A group number that the plugin does not run on loop 0, if there is one.
  uint32_t group_off_loop_zero();
  // A group of three voters, or of one if the plugin does not support three.
  ModelGroup& any_group(uint32_t number);
  ModelGroup& any_group() { return any_group(group_off_loop_zero()); }
  // A group of three voters. Skips the check if the plugin does not support it.
  ModelGroup& replicated_group(AppliedState begin = {});

  // Cuts the power in the middle of one of the next changes to the node's disk, or after a second.
  // `load` is called every millisecond until then.
  void cut_power_during_write(uint32_t node, const std::function<void()>& load);
  void crash_all(bool power_loss);
  // As SIGSTOP and SIGCONT. The process must not end in between.
  void pause(uint32_t node);
  void resume(uint32_t node);
  // An orderly shutdown.
  void stop(uint32_t node);
  // Starts the plugin and reopens the node's replicas.
  void start(uint32_t node);
  // Ends all network and disk faults and starts the nodes that are down.
  void heal();
  // Makes the disks nearly full for kSqueezeMs, or while `meanwhile` runs. That is the only way to
  // ask for log compaction that does not depend on a plugin's options.
  void squeeze_disks(const std::function<void()>& meanwhile = {});

 private:
  void extend_pause(uint32_t node);

  const uint32_t nodes_;
  std::set<uint32_t> paused_;
  PeerLinks links_;
  std::deque<ModelGroup> groups_;
  Stage stage_;  // last, because its plugins use the other members until they stop
};

}  // namespace grey::testkit::consensus

#endif  // GREY_TESTKIT_CHECK_CONSENSUS_CLUSTER_H_
