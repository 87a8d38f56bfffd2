// The replicas of this node that live on one loop: opens those that a target gives to the node, and
// drops those that their group has removed.
//
// Only the group's own word ever deletes data: its removal, or a later replica for the same node,
// which is given out only when the group has none there any more. An old control state can at most
// open an empty replica that nobody adds. The exception is a replica that an operator's recovery
// has discarded, and a group that a split has ended.
#ifndef GREY_SERVICE_KV_RESIDENT_H_
#define GREY_SERVICE_KV_RESIDENT_H_

#include <map>
#include <set>

#include "runtime/alarm.h"
#include "request/router.h"

namespace grey::kv {

// Which replica of the group this node opens at its start, with its partition: the one that its log
// knows, or one of the first where the group is only beginning. Blocks.
ReplicaAtStart replica_at_start(RouterShared* shared, const Topology& topology, uint32_t group);

// Everything on its loop. The router owns the jobs, and ends them at shutdown.
class Resident {
 public:
  Resident(RouterShared* shared, Router* router);

  // The topology has changed.
  void look();
  // See Control::replace_control_replica.
  void replace_control_replica(uint64_t replica_id);

 private:
  void look_at(ShardReplica* replica);
  void delete_gone(ShardReplica* replica);
  bool replace_if_superseded(ShardReplica* replica, const ReplicaPlacement* wanted);
  Async<> remove_unwanted();

  // The replica's group is busy until the step returns the pause before the next look.
  void start(ShardReplica* replica, Async<uint64_t> step);
  Async<uint64_t> examine(ShardReplica* replica);
  Async<bool> settle_fork(uint32_t group);
  Async<uint64_t> persist_superseded(ShardReplica* replica, uint64_t lowest_id);
  Async<uint64_t> open(ShardReplica* replica, uint64_t replica_id);
  Async<uint64_t> drop(ShardReplica* replica, uint64_t replica_id);
  Async<uint64_t> drop_as_empty(ShardReplica* replica, uint64_t empty_id);
  Async<uint64_t> make_room(ShardReplica* replica);

  Async<bool> keep_leftovers(ShardReplica* replica, ReplicaAtStart opened);
  Async<Status> flush_engine();
  Async<Status> erase_data(uint32_t group);
  Async<Status> erase_log(uint32_t group, uint64_t replica_id);
  void log_removal(uint32_t group, const char* what, uint64_t replica_id, Status status);

  RouterShared* shared_;
  Router* router_;
  Scope* const scope_;
  Alarm next_look_{scope_, [this] { look(); }};
  std::set<uint32_t> busy_;     // groups whose replica is being opened or dropped
  std::set<uint32_t> emptied_;  // groups whose replica has closed to make room for a later one
  // Replicas that the target at hand has no use for, by group: no group has ever added them, or
  // they were `replaced` by a later one here.
  struct Unwanted {
    uint64_t replica_id = 0;
    bool replaced = false;
    bool operator==(const Unwanted&) const = default;
  };
  std::map<uint32_t, Unwanted> unwanted_;
  bool is_confirming_ = false;  // the target that `unwanted_` follows from
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_RESIDENT_H_
