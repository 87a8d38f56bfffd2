// The replicas of this node that live on one loop: opens those that a target gives to the node, and
// drops those that their group has removed.
//
// Only the group's own word ever deletes data: its removal, or a later replica for the same node,
// which is given out only when the group has none there any more. An old control state can at most
// open an empty replica that nobody adds. The exception is a replica that an operator's recovery
// has discarded, and a group that a split has ended.
#ifndef GREY_SERVICE_KV_RESIDENT_H_
#define GREY_SERVICE_KV_RESIDENT_H_

#include <functional>
#include <map>
#include <memory>
#include <set>

#include "control/control_query.h"

namespace grey::kv {

// Which replica of the group this node opens at its start, with its partition: the one that its log
// knows, or one of the first where the group is only beginning. Blocks.
ReplicaAtStart replica_at_start(RouterShared* shared, const Topology& topology, uint32_t group);

// Everything on its loop.
class Resident final : private Task {
 public:
  Resident(RouterShared* shared, Router* router);

  // The topology has changed.
  void look();
  // See Control::replace_control_replica.
  void replace_control_replica(uint64_t replica_id);
  // `stopped` once nothing calls any more; perhaps inside the call.
  void stop(std::function<void()> stopped);

 private:
  void run() noexcept override { look(); }
  void look_at(ShardReplica* replica);
  void examine(ShardReplica* replica);
  void delete_gone(ShardReplica* replica);
  bool replace_if_superseded(ShardReplica* replica, const ReplicaPlacement* wanted);
  void persist_superseded(ShardReplica* replica, uint64_t lowest_id);
  void open(ShardReplica* replica, uint64_t replica_id);
  void drop(ShardReplica* replica, uint64_t replica_id);
  void create(ShardReplica* replica, const ReplicaAtStart& opened);
  void handle_leftovers(ShardReplica* replica, const ReplicaAtStart& opened);
  void make_room(ShardReplica* replica);
  void forget(ShardReplica* replica, uint64_t replica_id);
  void ended(uint32_t group, const char* what, uint64_t replica_id, Status status);
  void ask_whether_unwanted();

  RouterShared* shared_;
  Router* router_;
  Loop* loop_;
  Ref<Timer> timer_;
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
  ControlQuery query_;
  std::function<void()> stopped_;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_RESIDENT_H_
