// What every loop knows of the cluster at one time: how it was founded, and what it wants to be
// now. Shared and never changed: after a change of the control state there is another one.
#ifndef GREY_SERVICE_KV_TOPOLOGY_H_
#define GREY_SERVICE_KV_TOPOLOGY_H_

#include <algorithm>
#include <memory>
#include <utility>
#include <vector>

#include "grey/consensus.h"
#include "layout/control_state.h"
#include "layout/genesis_record.h"
#include "layout/keyspace_levels.h"

namespace grey::kv {

struct Topology {
  GenesisRecord record;
  std::shared_ptr<const ControlState> control;
  std::vector<const Member*> members;  // of `control`, that belong; in order of number
  ShardMap map;                        // of `control`
  uint32_t own_number = 0;
  uint64_t election_timeout_ns = 0;
  uint32_t first_new_group =
      UINT32_MAX;  // from it on, groups were created after this process started
  // The data directory may have keyspaces, and a crash may have cost `control` that feature level.
  bool is_level_in_doubt = false;

  std::vector<uint32_t> member_numbers() const {
    std::vector<uint32_t> numbers;
    numbers.reserve(members.size());
    for (const Member* member : members) numbers.push_back(member->number);
    return numbers;
  }
  // Including those that a split has not started or has ended; see ShardMap::phase().
  uint32_t groups() const { return map.groups(); }
  // The number of live shards. After a split, their numbers are not consecutive.
  uint32_t shards() const { return map.shards(); }
  // False on an added node until it has received the control state: placement() is empty for
  // every shard until then.
  bool knows_placement() const { return control->revision != 0 || record.admission.number == 0; }
  // Whether the keys under kKeyspacesBegin may be a keyspace's records. Another node can know of
  // the feature level first, and a restored cluster has them from its start.
  bool hides_keyspace_keys() const {
    return std::max(control->cluster.level, control->cluster.next_level) >= kKeyspaceLevel ||
           is_level_in_doubt ||
           (control->revision == 0 && record.settings.restored.begin_index != 0);
  }
  // Where the group should be, the preferred leader first. Who votes there may differ for a while.
  const std::vector<ReplicaPlacement>& placement(uint32_t group) const {
    return control->groups[group].replicas;
  }
  // The split that has created the group, if this node forks for it; otherwise null.
  const Split* own_fork(uint32_t group) const;
  // The key in Splits of the split that has created the group, which is not a bootstrap group.
  uint32_t first_sibling(uint32_t group) const {
    return control->splits.contains(group) ? group : group - 1;
  }
  // Write and read quorum of the group; 0: the majority.
  std::pair<uint32_t, uint32_t> quorums_of(uint32_t group) const;
  // How consensus is to open this node's replica; `founds`: as one of the group's first, in the
  // placement. Borrows from this.
  GroupOptions options_of(uint32_t group, uint64_t replica_id, bool founds) const;
  // What a member is to know of the cluster: its own place, and whom to ask for everything else.
  GenesisRecord record_for(uint32_t member, uint64_t control_replica) const;
  // A node's name, also of one that is gone; "" for a number that was never given out.
  const char* node_id(uint32_t number) const;
};

std::shared_ptr<const Topology> make_topology(const GenesisRecord& record,
                                              std::shared_ptr<const ControlState> control,
                                              uint32_t own_number, uint64_t election_timeout_ns,
                                              uint32_t first_new_group = UINT32_MAX);
// Of a cluster that has no control state yet: as it was founded.
std::shared_ptr<const Topology> make_topology(const GenesisRecord& record, uint32_t own_number,
                                              uint64_t election_timeout_ns);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_TOPOLOGY_H_
