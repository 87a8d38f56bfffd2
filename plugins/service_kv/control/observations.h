// What one full round of reports says, as far as placer, jobs and what-ifs need it. Everything here
// may be some hundred milliseconds old; what is not known is never taken for zero.
#ifndef GREY_SERVICE_KV_OBSERVATIONS_H_
#define GREY_SERVICE_KV_OBSERVATIONS_H_

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "grey/consensus.h"
#include "request/report.h"

namespace grey::kv {

// The topic of the notice that carries ObservedNode::bootstrap_warning.
inline constexpr char kBootstrapTopic[] = "cluster.bootstrap";

struct ObservedReplica {
  ReplicaPlacement placement{};
  bool live = false;        // heard from by its leader within an election timeout
  bool up_to_date = false;  // it is replicated to, and at most 1,000 entries behind
  // Rises while it is being filled: its match index and the bytes of snapshots that it has taken
  // in, as far as known. Who gains nothing for long is given up as a place.
  uint64_t gained = 0;
  bool has_inherited = false;  // it is a child's, and has all of the parent's data
};

struct ObservedGroup {
  bool known = false;  // its leader has reported; nothing else below counts otherwise
  uint32_t leader = 0;
  bool joint = false;    // its leader has asked for other replicas, and they are not in force yet
  uint64_t retired = 0;  // the greatest replica id that ever left it
  uint64_t bytes = 0;    // of one replica, an estimate
  std::vector<ObservedReplica> replicas;  // of the configuration in force
  std::string waits_for = {};             // why its leader cannot reach the target yet
  bool leader_is_corrupt = false;
  uint64_t least_bytes = 0;  // the smallest estimate of a voter
  SplitReport split = {};    // of its leader
  std::string problem = {};  // of some replica, with its node's id; set even without a leader
  bool is_forking = false;   // some replica is being copied for a split; likewise
  // It is a child that waits for its forks, and is described as a copy of its parent.
  bool is_presumed = false;

  bool has_leader() const { return known && !is_presumed; }
  const ObservedReplica* on(uint32_t node) const {  // null: none
    for (const ObservedReplica& replica : replicas) {
      if (replica.placement.node_number == node) return &replica;
    }
    return nullptr;
  }
};

struct ObservedNode {
  bool reachable = false;   // it reported, and is linked to all that did
  uint64_t disk_bytes = 0;  // of the file system of its data; 0: unknown
  uint64_t disk_free = 0;
  std::string version;
  uint64_t control_revision = 0;   // of the control state that it knows; 0: of none
  uint32_t level = 0;              // that its data directory names
  uint32_t highest_level = 0;      // that its build can write
  uint64_t gossip_generation = 0;  // of the keys that its gossip is sealed with; 0: it has none
  // As it is configured now.
  std::string api_address = {};
  std::string gossip_address = {};
  std::string zone = {};
  std::string bootstrap_warning = {};  // why its configuration is unsafe after a disk loss
};

struct Observations {
  uint64_t at_ns = 0;                      // by the loop's clock
  std::vector<ObservedGroup> groups;       // by group
  std::map<uint32_t, ObservedNode> nodes;  // by number; members that did not report are missing
  std::set<uint32_t> heard;  // nodes that reported, or to which one that did has a link
  std::set<uint32_t> plaintext_members;  // if others encrypt their data
  // Members that answer at another address than the control state has, by number.
  std::map<uint32_t, std::string> moved;
  // Of the control group's term. The control state has a lower one while a recovery is applied.
  uint64_t epoch = 0;
  // A restore or a lossy repair moves every shard to the revision floor, so neither has happened.
  bool has_shard_below_floor = false;
  bool has_durable_engine = false;  // on this node; false until its first flush
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_OBSERVATIONS_H_
