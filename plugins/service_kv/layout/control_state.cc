#include "layout/control_state.h"

#include <algorithm>
#include <charconv>
#include <optional>
#include <set>
#include <tuple>

#include "grey/glue/wire.h"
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

using TextWriter = WireWriter<std::string>;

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

void read_uuid(WireReader* reader, Uuid* out) {
  const ByteView bytes = reader->raw(out->size());
  if (reader->ok()) std::copy_n(bytes.data, bytes.size, out->begin());
}

void encode(const ClusterWish& cluster, TextWriter* out) {
  out->raw({cluster.cluster_id.data(), cluster.cluster_id.size()});
  out->number(cluster.shards);
  out->number(cluster.level);
  out->number(cluster.next_level);
  out->number(cluster.epoch);
  out->number(cluster.next_number);
  out->number(cluster.next_job);
  out->number(cluster.replication_factor);
  out->number(static_cast<uint8_t>(cluster.factor_grows));
  out->number(cluster.write_quorum);
  out->number(cluster.read_quorum);
}

bool decode(WireReader* in, ClusterWish* cluster) {
  read_uuid(in, &cluster->cluster_id);
  cluster->shards = in->number<uint32_t>();
  cluster->level = in->number<uint32_t>();
  cluster->next_level = in->number<uint32_t>();
  cluster->epoch = in->number<uint64_t>();
  cluster->next_number = in->number<uint32_t>();
  cluster->next_job = in->number<uint64_t>();
  cluster->replication_factor = in->number<uint32_t>();
  cluster->factor_grows = in->number<uint8_t>() != 0;
  cluster->write_quorum = in->number<uint32_t>();
  cluster->read_quorum = in->number<uint32_t>();
  return cluster->cluster_id != kNoUuid && cluster->shards >= 1 && cluster->shards <= kSlots &&
         cluster->next_number != 0 && cluster->replication_factor != 0;
}

void encode(const Member& member, TextWriter* out) {
  out->text(member.node_id);
  out->raw({member.instance.data(), member.instance.size()});
  out->text(member.raft_address);
  out->text(member.api_address);
  out->text(member.gossip_address);
  out->text(member.zone);
  out->number(static_cast<uint8_t>(member.state));
  out->number(member.replaces);
  out->number(member.since_ms);
}

bool decode(WireReader* in, Member* member) {
  member->node_id = std::string(in->text());
  read_uuid(in, &member->instance);
  member->raft_address = std::string(in->text());
  member->api_address = std::string(in->text());
  member->gossip_address = std::string(in->text());
  member->zone = std::string(in->text());
  const auto state = in->number<uint8_t>();
  member->state = static_cast<MemberPhase>(state);
  member->replaces = in->number<uint32_t>();
  member->since_ms = in->number<uint64_t>();
  return member->number != 0 && !member->node_id.empty() &&
         state <= static_cast<uint8_t>(MemberPhase::removed);
}

void encode(const GroupTarget& target, TextWriter* out) {
  out->number(target.generation);
  out->number(target.next_replica_id);
  out->number(static_cast<uint32_t>(target.replicas.size()));
  for (const ReplicaPlacement& replica : target.replicas) {
    out->number(replica.replica_id);
    out->number(replica.node_number);
    out->number(static_cast<uint8_t>(replica.role));
  }
  out->number(static_cast<uint32_t>(target.former.size()));
  for (const uint32_t node : target.former) out->number(node);
}

bool decode(WireReader* in, GroupTarget* target) {
  target->generation = in->number<uint64_t>();
  target->next_replica_id = in->number<uint64_t>();
  const auto count = in->number<uint32_t>();
  if (count > kMaxReplicas) return false;
  for (uint32_t i = 0; i < count; ++i) {
    ReplicaPlacement replica{};
    replica.replica_id = in->number<uint64_t>();
    replica.node_number = in->number<uint32_t>();
    const auto role = in->number<uint8_t>();
    if (role > static_cast<uint8_t>(ReplicaRole::learner)) return false;
    replica.role = static_cast<ReplicaRole>(role);
    target->replicas.push_back(replica);
  }
  const auto former = in->number<uint32_t>();
  if (former > kMaxReplicas) return false;
  for (uint32_t i = 0; i < former; ++i) target->former.push_back(in->number<uint32_t>());
  return target->generation != 0;
}

void encode(const Job& job, TextWriter* out) {
  out->number(static_cast<uint8_t>(job.kind));
  out->number(static_cast<uint8_t>(job.state));
  out->number(job.member);
  out->number(job.replaces);
  out->text(job.subject);
  out->number(job.begun_ms);
  out->number(job.ended_ms);
  out->number(job.replicas);
  out->number(job.bytes);
  out->text(job.note);
  if (job.kind == JobKind::split) out->number(job.request_id);
}

bool decode(WireReader* in, Job* job) {
  const auto kind = in->number<uint8_t>();
  const auto state = in->number<uint8_t>();
  job->kind = static_cast<JobKind>(kind);
  job->state = static_cast<JobState>(state);
  job->member = in->number<uint32_t>();
  job->replaces = in->number<uint32_t>();
  job->subject = std::string(in->text());
  job->begun_ms = in->number<uint64_t>();
  job->ended_ms = in->number<uint64_t>();
  job->replicas = in->number<uint64_t>();
  job->bytes = in->number<uint64_t>();
  job->note = std::string(in->text());
  if (job->kind == JobKind::split) job->request_id = in->number<uint64_t>();
  return kind >= static_cast<uint8_t>(JobKind::add) &&
         kind <= static_cast<uint8_t>(JobKind::rebuild) &&
         state <= static_cast<uint8_t>(JobState::failed);
}

template <typename Record>
std::string encoded(const Record& record) {
  std::string out;
  TextWriter writer(&out);
  writer.number(kControlRecordVersion);
  encode(record, &writer);
  return out;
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
  records.emplace(kClusterRecordKey, encoded(state.cluster));
  for (const auto& [number, member] : state.members) {
    records.emplace(key_of(kMemberPrefix, number), encoded(member));
  }
  for (uint32_t group = 0; group < state.groups.size(); ++group) {
    records.emplace(key_of(kGroupPrefix, group), encoded(state.groups[group]));
  }
  for (const auto& [children, split] : state.splits) {
    records.emplace(key_of(kSplitPrefix, children), encoded(split));
  }
  for (const auto& [id, job] : state.jobs) records.emplace(key_of(kJobPrefix, id), encoded(job));
  for (const auto& [name, value] : state.settings) {
    records.emplace(std::string(kSettingPrefix) + name, value);
  }
  if (state.gossip.generation != 0) records.emplace(kGossipKey, encoded(state.gossip));
  return records;
}

Status decode_control_record(std::string_view key, ByteView value, uint64_t revision,
                             ControlState* state) {
  if (key.starts_with(kSettingPrefix)) {
    state->settings.emplace(key.substr(kSettingPrefix.size()), text_of(value));
    return ok_status();
  }
  WireReader in(value);
  const auto begin = [&in] { return in.number<uint8_t>() == kControlRecordVersion; };
  bool known = true;
  bool sound = false;
  if (key == kClusterRecordKey) {
    known = begin();
    sound = decode(&in, &state->cluster);
    state->revision = revision;
  } else if (const auto number = number_in(key, kMemberPrefix)) {
    Member& member = state->members[static_cast<uint32_t>(*number)];
    member.number = static_cast<uint32_t>(*number);
    known = begin();
    sound = decode(&in, &member);
  } else if (const auto group = number_in(key, kGroupPrefix)) {
    if (*group >= kMaxGroups)
      return make_status(StatusCode::corruption, "group number out of range");
    if (state->groups.size() <= *group) state->groups.resize(*group + 1);
    known = begin();
    sound = decode(&in, &state->groups[*group]);
  } else if (const auto id = number_in(key, kJobPrefix)) {
    Job& job = state->jobs[*id];
    job.id = *id;
    known = begin();
    sound = decode(&in, &job);
  } else if (const auto children = number_in(key, kSplitPrefix)) {
    known = begin();
    sound = *children < kMaxGroups && decode(&in, &state->splits[static_cast<uint32_t>(*children)]);
  } else if (key == kGossipKey) {
    known = begin();
    sound = decode(&in, &state->gossip);
  } else {
    state->others.emplace(key, text_of(value));
    return ok_status();
  }
  if (!known) {
    return make_status(StatusCode::incompatible,
                       "the control state was written by a newer version: upgrade this node");
  }
  return sound && in.done() ? ok_status()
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
    state.groups[kControlGroup].replicas = {
        {record.admission.control_replica, record.admission.number, ReplicaRole::learner}};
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
