#include "layout/topology.h"
#include "grey/consensus.h"

#include <tuple>
#include <utility>

namespace grey::kv {

// The control group decides by majorities alone: else a quorum of all replicas could not be lowered
// once one of them is gone.
std::pair<uint32_t, uint32_t> Topology::quorums_of(uint32_t group) const {
  if (group == kControlGroup) return {0, 0};
  return {control->cluster.write_quorum, control->cluster.read_quorum};
}

const Split* Topology::own_fork(uint32_t group) const {
  if (map.parent_of(group) == 0) return nullptr;
  const Split& split = control->splits.at(first_sibling(group));
  return std::ranges::count(split.fork_nodes, own_number) != 0 ? &split : nullptr;
}

GroupOptions Topology::options_of(uint32_t group, uint64_t replica_id, bool founds) const {
  GroupOptions options{};
  options.struct_size = sizeof(options);
  options.group = group;
  options.replica_id = replica_id;
  std::tie(options.write_quorum, options.read_quorum) = quorums_of(group);
  if (!founds) return options;
  if (group >= first_new_group) options.flags = kGroupIsNew;
  options.replicas = placement(group).data();
  options.replica_count = static_cast<uint32_t>(placement(group).size());
  const uint64_t first_of_child = own_fork(group) ? kForkIndex : 0;
  const uint64_t begin_index = map.parent_of(group) == 0 ? record.begin_index() : first_of_child;
  if (group != kControlGroup && begin_index != 0) {
    options.begin_index = begin_index;
    options.begin_term = kBeginTerm;
  }
  return options;
}

GenesisRecord Topology::record_for(uint32_t member, uint64_t control_replica) const {
  GenesisRecord out = record;
  out.admission = {member, control_replica};
  out.members.clear();
  for (const Member* each : members) {
    out.members.push_back(
        {each->number, each->node_id, each->instance, each->raft_address, each->api_address});
  }
  return out;
}

const char* Topology::node_id(uint32_t number) const {
  const Member* member = control->member(number);
  return member ? member->node_id.c_str() : "";
}

std::shared_ptr<const Topology> make_topology(const GenesisRecord& record,
                                              std::shared_ptr<const ControlState> control,
                                              uint32_t own_number, uint64_t election_timeout_ns,
                                              uint32_t first_new_group) {
  auto topology = std::make_shared<Topology>();
  topology->record = record;
  topology->control = std::move(control);
  topology->map = topology->control->shard_map();
  topology->own_number = own_number;
  topology->first_new_group = first_new_group;
  topology->election_timeout_ns = election_timeout_ns;
  for (const auto& [number, member] : topology->control->members) {
    if (member.belongs()) topology->members.push_back(&member);
  }
  return topology;
}

std::shared_ptr<const Topology> make_topology(const GenesisRecord& record, uint32_t own_number,
                                              uint64_t election_timeout_ns) {
  return make_topology(record, std::make_shared<ControlState>(control_state_of(record, 0)),
                       own_number, election_timeout_ns);
}

}  // namespace grey::kv
