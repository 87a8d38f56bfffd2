// What the log of this node knows of its replicas, for whoever asks before their groups are opened.
#ifndef GREY_CONSENSUS_RAFT_DRIVER_KNOWN_REPLICAS_H_
#define GREY_CONSENSUS_RAFT_DRIVER_KNOWN_REPLICAS_H_

#include <algorithm>
#include <map>
#include <mutex>

#include "grey/consensus.h"
#include "log/lane.h"

namespace grey::raft {

// Any thread.
class KnownReplicas {
 public:
  void add(const Lane& lane) {
    const std::lock_guard lock(mutex_);
    for (const auto& [number, group] : lane.groups()) {
      const GroupState& state = group->state;
      const ReplicaLog left = state.dropped() ? ReplicaLog::dropped
                              : state.removed ? ReplicaLog::removed
                                              : ReplicaLog::kept;
      replicas_[number] = {state.replica.value(), left};
    }
  }
  void opened(uint32_t group, uint64_t id) {
    const std::lock_guard lock(mutex_);
    Known& known = replicas_[group];
    if (known.id != id) known = {id, ReplicaLog::kept};
  }
  // No more than this is left of it. Another may have taken its place since.
  void cut_to(uint32_t group, uint64_t id, ReplicaLog left) {
    const std::lock_guard lock(mutex_);
    Known& known = replicas_[group];
    if (known.id == id) known.left = left;
  }
  // Including dropped ones.
  bool has_more_groups_than(uint64_t groups) const {
    const std::lock_guard lock(mutex_);
    return replicas_.size() > groups;
  }
  // The replicas that have a log.
  uint64_t count() const {
    const std::lock_guard lock(mutex_);
    return std::ranges::count_if(
        replicas_, [](const auto& each) { return each.second.left == ReplicaLog::kept; });
  }
  // 0: none.
  uint64_t find(uint32_t group, ReplicaLog* left) const {
    const std::lock_guard lock(mutex_);
    const auto found = replicas_.find(group);
    const Known known = found == replicas_.end() ? Known{} : found->second;
    if (left) *left = known.left;
    return known.id;
  }

 private:
  struct Known {
    uint64_t id = 0;
    ReplicaLog left = ReplicaLog::none;
  };
  mutable std::mutex mutex_;
  std::map<uint32_t, Known> replicas_;  // by group
};

}  // namespace grey::raft

#endif  // GREY_CONSENSUS_RAFT_DRIVER_KNOWN_REPLICAS_H_
