#include "layout/control_state.h"

#include <algorithm>
#include <charconv>
#include <optional>
#include <set>
#include <tuple>

#include "layout/field_codec.h"
#include "layout/placement.h"
#include "layout/slots.h"

namespace grey::kv {
namespace {

constexpr uint8_t kControlRecordVersion = 1;
constexpr uint32_t kMaxReplicas = 64;

constexpr std::string_view kMemberPrefix = "member/";
constexpr std::string_view kGroupPrefix = "group/";
constexpr std::string_view kJobPrefix = "job/";
constexpr std::string_view kSplitPrefix = "split/";
constexpr std::string_view kSettingPrefix = "setting/";
constexpr std::string_view kGossipKey = "keys/gossip";

std::string key_of(std::string_view prefix, uint64_t number) {
  return std::string(prefix) + std::to_string(number);
}

// The number behind the prefix, or nothing.
std::optional<uint64_t> number_in(std::string_view key, std::string_view prefix) {
  if (!key.starts_with(prefix)) return {};
  key.remove_prefix(prefix.size());
  uint64_t number = 0;
  const auto [end, error] = std::from_chars(key.data(), key.data() + key.size(), number);
  if (error != std::errc() || end != key.data() + key.size()) return {};
  return number;
}

constexpr auto kClusterFields = [](auto& codec, Is<ClusterWish> auto& cluster) {
  codec(cluster.cluster_id, cluster.shards, cluster.level, cluster.next_level, cluster.epoch,
        cluster.next_number, cluster.next_job, cluster.replication_factor, cluster.factor_grows,
        cluster.write_quorum, cluster.read_quorum);
  codec.require(cluster.cluster_id != kNoUuid && cluster.shards >= 1 && cluster.shards <= kSlots);
  codec.require(cluster.next_number != 0 && cluster.replication_factor != 0);
};

constexpr auto kMemberFields = [](auto& codec, Is<Member> auto& member) {
  codec(member.node_id, member.instance, member.raft_address, member.api_address,
        member.gossip_address, member.zone);
  codec.enumerator(member.state, MemberPhase::removed);
  codec(member.replaces, member.since_ms);
  codec.require(member.number != 0 && !member.node_id.empty());
};

constexpr auto kTargetReplicaFields = [](auto& codec, Is<ReplicaPlacement> auto& replica) {
  codec(replica.replica_id, replica.node_number);
  codec.enumerator(replica.role, ReplicaRole::learner);
};

constexpr auto kTargetFields = [](auto& codec, Is<GroupTarget> auto& target) {
  codec(target.generation, target.next_replica_id);
  codec.list(target.replicas, kTargetReplicaFields, kMaxReplicas);
  codec.list(target.former, kPlainFields, kMaxReplicas);
  codec.require(target.generation != 0);
};

constexpr auto kJobFields = [](auto& codec, Is<Job> auto& job) {
  codec.enumerator(job.kind, JobKind::rebuild);
  codec.require(job.kind >= JobKind::add);
  codec.enumerator(job.state, JobState::failed);
  codec(job.member, job.replaces, job.subject, job.begun_ms, job.ended_ms, job.replicas, job.bytes,
        job.note);
  if (job.kind == JobKind::split) codec(job.request_id);
};

constexpr auto kGossipKeyFields = [](auto& codec, Is<MembershipKey> auto& key) {
  codec(key.id, key.secret);
  codec.require(key.id != 0);
};

constexpr auto kGossipRingFields = [](auto& codec, Is<GossipRing> auto& ring) {
  codec(ring.generation, ring.sealing, ring.takes_plain, ring.since_ms);
  codec.list(ring.keys, kGossipKeyFields, kMaxGossipKeys);
  codec.require(ring.generation != 0 && ring.check().empty());
};

std::string encoded(const auto& fields, const auto& record) {
  return static_cast<char>(kControlRecordVersion) + encode_fields(fields, record);
}

// What is wrong with one group's target, or "".
std::string check_target(const ControlState& state, uint32_t group) {
  const GroupTarget& target = state.groups[group];
  const std::string name = group_name(group);
  std::set<uint64_t> ids;
  std::set<uint32_t> nodes;
  uint32_t voters = 0;
  for (const ReplicaPlacement& replica : target.replicas) {
    // One that was given up or removed a moment ago may still be named.
    if (!state.member(replica.node_number)) return name + " has a replica on an unknown node";
    if (replica.replica_id == 0 || replica.replica_id >= target.next_replica_id) {
      return name + " has an unallocated replica id";
    }
    if (!ids.insert(replica.replica_id).second) return name + " has a duplicate replica id";
    if (!nodes.insert(replica.node_number).second) return name + " has two replicas on one node";
    if (replica.role == ReplicaRole::voter) ++voters;
  }
  return voters == 0 ? name + " has no voter" : "";
}

}  // namespace

const char* state_name(MemberPhase state) {
  switch (state) {
    case MemberPhase::joining:
      return "joining";
    case MemberPhase::active:
      return "active";
    case MemberPhase::draining:
      return "draining";
    case MemberPhase::lost:
      return "lost";
    case MemberPhase::removed:
      return "removed";
  }
  return "removed";
}

const ReplicaPlacement* GroupTarget::on(uint32_t node) const {
  const auto found = std::find_if(replicas.begin(), replicas.end(), [node](const auto& replica) {
    return replica.node_number == node;
  });
  return found == replicas.end() ? nullptr : &*found;
}

bool GroupTarget::operator==(const GroupTarget& other) const {
  const auto equal = [](const ReplicaPlacement& a, const ReplicaPlacement& b) {
    return std::tie(a.replica_id, a.node_number, a.role) ==
           std::tie(b.replica_id, b.node_number, b.role);
  };
  return generation == other.generation && next_replica_id == other.next_replica_id &&
         former == other.former &&
         std::equal(replicas.begin(), replicas.end(), other.replicas.begin(), other.replicas.end(),
                    equal);
}

const Member* ControlState::member(uint32_t number) const {
  const auto found = members.find(number);
  return found == members.end() ? nullptr : &found->second;
}

const Member* ControlState::member_named(std::string_view node_id) const {
  for (const auto& [number, member] : members) {
    if (member.belongs() && member.node_id == node_id) return &member;
  }
  return nullptr;
}

uint32_t ControlState::active_members() const {
  return static_cast<uint32_t>(std::count_if(members.begin(), members.end(), [](const auto& each) {
    return each.second.state == MemberPhase::active;
  }));
}

std::map<std::string, std::string> encode_control_state(const ControlState& state) {
  std::map<std::string, std::string> records = state.others;
  records.emplace(kClusterRecordKey, encoded(kClusterFields, state.cluster));
  for (const auto& [number, member] : state.members) {
    records.emplace(key_of(kMemberPrefix, number), encoded(kMemberFields, member));
  }
  for (uint32_t group = 0; group < state.groups.size(); ++group) {
    records.emplace(key_of(kGroupPrefix, group), encoded(kTargetFields, state.groups[group]));
  }
  for (const auto& [children, split] : state.splits) {
    records.emplace(key_of(kSplitPrefix, children), encoded(kSplitFields, split));
  }
  for (const auto& [id, job] : state.jobs) {
    records.emplace(key_of(kJobPrefix, id), encoded(kJobFields, job));
  }
  for (const auto& [name, value] : state.settings) {
    records.emplace(std::string(kSettingPrefix) + name, value);
  }
  if (state.gossip.generation != 0) {
    records.emplace(kGossipKey, encoded(kGossipRingFields, state.gossip));
  }
  return records;
}

Status decode_control_record(std::string_view key, ByteView value, uint64_t revision,
                             ControlState* state) {
  if (key.starts_with(kSettingPrefix)) {
    state->settings.emplace(key.substr(kSettingPrefix.size()), text_of(value));
    return ok_status();
  }
  FieldDecoder in(value);
  uint8_t version = 0;
  in(version);
  if (key == kClusterRecordKey) {
    kClusterFields(in, state->cluster);
    state->revision = revision;
  } else if (const auto number = number_in(key, kMemberPrefix)) {
    Member& member = state->members[static_cast<uint32_t>(*number)];
    member.number = static_cast<uint32_t>(*number);
    kMemberFields(in, member);
  } else if (const auto group = number_in(key, kGroupPrefix)) {
    if (*group >= kMaxGroups)
      return make_status(StatusCode::corruption, "group number out of range");
    if (state->groups.size() <= *group) state->groups.resize(*group + 1);
    kTargetFields(in, state->groups[*group]);
  } else if (const auto id = number_in(key, kJobPrefix)) {
    Job& job = state->jobs[*id];
    job.id = *id;
    kJobFields(in, job);
  } else if (const auto children = number_in(key, kSplitPrefix)) {
    in.require(*children < kMaxGroups);
    if (in.ok()) kSplitFields(in, state->splits[static_cast<uint32_t>(*children)]);
  } else if (key == kGossipKey) {
    kGossipRingFields(in, state->gossip);
  } else {
    state->others.emplace(key, text_of(value));
    return ok_status();
  }
  if (version != kControlRecordVersion) {
    return make_status(StatusCode::incompatible,
                       "the control state was written by a newer version: upgrade this node");
  }
  return in.done() ? ok_status()
                   : make_status(StatusCode::corruption, "malformed control state record");
}

std::string check_control_state(const ControlState& state) {
  const ShardMap map = state.shard_map();
  if (!map.fault().empty()) return map.fault();
  if (map.groups() > kMaxGroups) return "too many Raft groups";
  if (state.groups.size() != map.groups()) return "a Raft group has no placement";
  std::set<Uuid> instances;
  std::set<std::string_view> names;
  uint32_t belonging = 0;
  for (const auto& [number, member] : state.members) {
    if (number >= state.cluster.next_number) return "a member has an unallocated number";
    if (!instances.insert(member.instance).second) return "two members share a data directory";
    if (!member.belongs()) continue;
    ++belonging;
    if (!names.insert(member.node_id).second) return "duplicate node id " + member.node_id;
  }
  if (belonging == 0 || belonging > kMaxMembers) {
    return "a cluster must have 1 to " + std::to_string(kMaxMembers) + " members";
  }
  for (uint32_t group = 0; group < state.groups.size(); ++group) {
    if (map.is_gone(group) && state.groups[group].replicas.empty()) continue;
    if (std::string wrong = check_target(state, group); !wrong.empty()) return wrong;
  }
  return state.gossip.check();
}

ControlState control_state_of(const GenesisRecord& record, uint32_t level) {
  const ClusterSettings& settings = record.settings;
  const uint32_t majority = settings.replication_factor / 2 + 1;
  ControlState state;
  state.cluster.cluster_id = record.cluster_id;
  state.cluster.shards = settings.shards;
  state.cluster.level = level;
  state.cluster.next_number = settings.nodes() + 1;
  state.cluster.next_job = 1;
  state.cluster.replication_factor = settings.replication_factor;
  state.cluster.factor_grows =
      settings.replication_factor == std::min(settings.nodes(), kUsualFactor);
  state.cluster.write_quorum = settings.write_quorum == majority ? 0 : settings.write_quorum;
  state.cluster.read_quorum = settings.read_quorum == majority ? 0 : settings.read_quorum;
  for (const ClusterMember& founder : record.members) {
    Member& member = state.members[founder.number];
    member.number = founder.number;
    member.node_id = founder.node_id;
    member.instance = founder.instance;
    member.raft_address = founder.raft_address;
    member.api_address = founder.api_address;
  }
  if (record.admission.number != 0) {
    // It knows nothing but where its replica of the control group belongs, which tells the rest.
    state.groups.resize(settings.shards + size_t{1});
    state.groups[kControlGroup].replicas.assign(
        1, {record.admission.control_replica, record.admission.number, ReplicaRole::learner});
    return state;
  }
  for (uint32_t group = 0; group <= settings.shards; ++group) {
    GroupTarget& target = state.groups.emplace_back();
    target.generation = 1;
    target.next_replica_id = settings.nodes() + 1;
    target.replicas = genesis_placement(group, settings.nodes(), settings.replication_factor);
  }
  return state;
}

}  // namespace grey::kv
