// Derives events from periodic samples of this node's replicas: leaders, quorums and corruption.
#ifndef GREY_SERVICE_KV_EVENTS_REPLICA_EVENTS_H_
#define GREY_SERVICE_KV_EVENTS_REPLICA_EVENTS_H_

#include <cstdint>
#include <map>
#include <set>

#include "events/event_log.h"
#include "layout/topology.h"

namespace grey::kv {

struct ReplicaSample {
  std::map<uint32_t, uint32_t> leaders;  // member numbers by group; 0: none is known
  std::set<uint32_t> corrupt;            // groups
};

// One event covers all groups that change together.
class ReplicaEvents {
 public:
  explicit ReplicaEvents(EventLog* log) : log_(log) {}

  void add_sample(const ReplicaSample& sample, const Topology& topology, uint64_t now_ms);

 private:
  struct Leadership {
    uint32_t leader = 0;  // the last known one
    uint32_t leaderless_samples = 0;
  };

  void track_leaders(const ReplicaSample& sample, const Topology& topology, uint64_t now_ms);
  void track_quorums(const ReplicaSample& sample, uint64_t now_ms);
  void track_corruption(const ReplicaSample& sample, const Topology& topology, uint64_t now_ms);

  EventLog* const log_;
  std::map<uint32_t, Leadership> groups_;  // that have had a leader
  std::set<uint32_t> corrupt_;
  // Leader changes that are not reported yet.
  std::map<uint32_t, uint32_t> new_leaders_;
  uint64_t first_change_ms_ = 0;
  uint32_t changing_samples_ = 0;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_EVENTS_REPLICA_EVENTS_H_
