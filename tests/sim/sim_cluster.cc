#include "sim_cluster.h"

#include <algorithm>
#include <cstdio>
#include <cstring>
#include <iterator>

#include "encryption/encryption_operator.h"
#include "grey/glue/mark.h"
#include "layout/split_record.h"
#include "levels.h"
#include "restore/restored_keys.h"
#include "sim_variety.h"

namespace grey::sim {
namespace {

uint32_t machines_of(const SimOptions& options) {
  const bool more = scenario_of(options) != Scenario::fixed;
  return options.nodes + (more ? kNewcomers : 0);
}

// A split that forks sends no pages.
uint32_t installed_level(const SimOptions& options) {
  return options.focus == TxnFocus::pages ? kv::kForkLevel - 1 : greyd::kLevels.highest;
}

uint32_t choose_loops(uint64_t seed, uint32_t machine, uint64_t start) {
  const uint32_t loops = loop_count(seed, machine, start);
  const uint32_t before = start > 1 ? loop_count(seed, machine, start - 1) : loops;
  if (loops > before) GREY_MARK("sim: loops: more after a restart");
  if (loops < before) GREY_MARK("sim: loops: fewer after a restart");
  if (start == 1 && loops != loop_count(seed, 1, 1)) GREY_MARK("sim: loops: nodes differ");
  if (loops > lane_count(seed, machine)) GREY_MARK("sim: loops: more than lanes");
  if (loops < lane_count(seed, machine)) GREY_MARK("sim: loops: fewer than lanes");
  if (loops >= 8) GREY_MARK("sim: loops: eight or more");
  return loops;
}

}  // namespace

SimCluster::SimCluster(const SimOptions& options, const PluginSet& plugins)
    : options_(options),
      plugins_(plugins),
      world_(options.seed),
      network_(&world_),
      daemons_(machines_of(options), nullptr),
      register_disks_(daemons_.size()),
      held_(daemons_.size()),
      starts_(daemons_.size()),
      installed_levels_(daemons_.size(), installed_level(options)),
      most_groups_(daemons_.size()),
      errors_before_(daemons_.size()) {
  if (options.tls) tls_ = std::make_unique<SimTls>(options.seed);
  if (options.encryption) encryption_ = std::make_unique<EncryptionOperator>(this);
  observe_entries([this](uint32_t, uint32_t group, const CommittedEntry&) {
    if (group == 0 && !members_judge_.state().splits.empty()) has_split_ = true;
  });
  members_judge_.on_reuse = [this](uint32_t group) { reuse_group(group); };
  if (options.trace) world_.trace().echo_to(stdout);
  for (uint32_t number = 1; number <= daemons_.size(); ++number) {
    nodes_.push_back(std::make_unique<testkit::SimNode>(&world_, &network_, number));
    nodes_.back()->disk().faults().lies = options.lying_disk;
    if (tls_) tls_->renew(nodes_.back().get());
    if (options.target != Target::registers) continue;
    for (uint32_t group = 0; group < kRegisterGroups; ++group) {
      RegisterReplica& kept = register_disks_[number - 1][group];
      kept.id = number;
      for (const ReplicaPlacement& first : first_replicas(group)) {
        if (first.node_number == number) kept.first = first_replicas(group);
      }
    }
  }
}

// Links refer to both of their nodes, so all processes end before the first node does.
SimCluster::~SimCluster() {
  world_.drop_events();
  for (const auto& node : nodes_) {
    if (node->process()) node->crash(false);
  }
}

SimDaemon* SimCluster::daemon(uint32_t number) {
  SimDaemon* daemon = daemons_[number - 1];
  return daemon && daemon->process()->alive() && !lost_.contains(number) ? daemon : nullptr;
}

void SimCluster::start(uint32_t number) {
  if (lost_.contains(number)) return;
  testkit::SimNode& machine = node(number);
  if (!held_[number - 1]) machine.power_on();
  if (machine.process() || held_[number - 1] || (tls_ && tls_->is_unfit(number))) return;
  boot(number, {&judge_, options_.target == Target::kv ? &members_judge_ : nullptr,
                &entry_observers_, feed_});
}

void SimCluster::boot(uint32_t number, const Judges& judges) {
  testkit::SimNode& machine = node(number);
  ++starts_[number - 1];
  machine.identity().highest_level = installed_levels_[number - 1];
  errors_before_[number - 1] = machine.disk().errors_answered();
  const uint32_t loops = choose_loops(options_.seed, number, starts(number));
  testkit::SimProcess* process = machine.boot(loops);
  trace(machine.name() + " event loops: " + std::to_string(loops));
  if (encryption_) encryption_->on_boot(process);
  std::vector<uint32_t> peers = bootstrap_peers(number);
  for (const uint32_t peer : added_peers_[number]) {
    if (!std::ranges::contains(peers, peer)) peers.push_back(peer);
  }
  daemons_[number - 1] =
      new SimDaemon(process, plugins_, options_, judges, &register_disks_[number - 1],
                    &engine_disks_[number], tls_.get(), peers);
  const bool restores = starts_restored(options_) && starts(number) == 1 && number <= founders();
  if (restores && !restore_founder(process, &engine_disks_[number].flushed)) {
    fail(machine.name() + " cannot be restored");
  }
  process->on_shutdown = [this, number](const std::string& reason) {
    if (!disk_has_failed(number)) fail(node(number).name() + " gave up: " + reason);
  };
  daemons_[number - 1]->start();
}

uint32_t SimCluster::machine_of(uint32_t member) {
  if (!members_change()) return member;
  const kv::Member* known = members_judge_.state().member(member);
  for (uint32_t number = 1; known && number <= size(); ++number) {
    if (member_at(number) == known) return number;
  }
  return 0;
}

const kv::Member* SimCluster::member_at(uint32_t number) {
  const uint8_t* uuid = node(number).identity().instance_uuid;
  for (const auto& [member, known] : members_judge_.state().members) {
    if (std::equal(known.instance.begin(), known.instance.end(), uuid)) return &known;
  }
  return nullptr;
}

bool SimCluster::is_blank(uint32_t number) {
  const uint8_t* id = node(number).identity().cluster_id;
  return std::all_of(id, id + 16, [](uint8_t byte) { return byte == 0; });
}

// A founder keeps the list that all founders have. Whoever comes later is told of the members that
// there are.
std::vector<uint32_t> SimCluster::bootstrap_peers(uint32_t number) {
  std::vector<uint32_t> peers;
  const kv::Member* own = member_at(number);
  const bool founds = own ? own->number <= founders() : number <= founders();
  for (uint32_t other = 1; other <= size(); ++other) {
    const kv::Member* member = member_at(other);
    if (other != number && member && member->state == kv::MemberPhase::active) {
      peers.push_back(other);
    }
  }
  if (!peers.empty() && !(founds && (own || members_judge_.state().revision == 0))) return peers;
  peers.clear();
  for (uint32_t founder = 1; founder <= founders(); ++founder) peers.push_back(founder);
  return peers;
}

void SimCluster::hold_down(uint32_t number, bool held) {
  held_[number - 1] = held;
}

NodeImage SimCluster::image_of(uint32_t number) {
  NodeImage image = {node(number).disk(), register_disks_[number - 1], node(number).identity(), {}};
  SimDaemon* running = daemon(number);
  if (running && running->consensus()) image.replicas = running->consensus()->replica_ids();
  image.engine = engine_disks_[number].flushed;
  return image;
}

void SimCluster::wipe(uint32_t number) {
  added_peers_.erase(number);
  testkit::SimRandom& random = node(number).random();
  NodeImage blank = {testkit::SimDisk(&world_, random.branch()), {}, node(number).identity(), {}};
  blank.identity.number = 0;
  std::fill(std::begin(blank.identity.cluster_id), std::end(blank.identity.cluster_id), uint8_t{0});
  for (uint8_t& byte : blank.identity.instance_uuid) byte = static_cast<uint8_t>(random.next());
  replace_directory(number, blank);
  world_.trace().line(world_.now_ns(), node(number).name() + " is emptied");
}

void SimCluster::replace_directory(uint32_t number, const NodeImage& image) {
  testkit::SimDisk& disk = node(number).disk();
  const testkit::SimDiskFaults faults = disk.faults();
  disk = image.disk;
  disk.crash();
  disk.faults() = faults;
  disk.set_capacity_bytes(testkit::SimDisk::kUsualCapacity);
  node(number).identity() = image.identity;
  most_groups_[number - 1] = 0;
  engine_disks_[number] = {image.engine, {}, {}};
}

bool SimCluster::disk_has_failed(uint32_t number) {
  return node(number).disk().errors_answered() != errors_before_[number - 1];
}

std::map<uint32_t, Group*> SimCluster::groups_of(uint32_t number) {
  std::map<uint32_t, Group*> groups = daemon(number)->consensus()->groups();
  size_t& most = most_groups_[number - 1];
  most = std::max(most, groups.size());
  return groups;
}

bool SimCluster::is_whole(uint32_t number) {
  SimDaemon* running = daemon(number);
  if (!running || !running->serving() || running->consensus()->refused()) return false;
  if (!read_faults(number).empty()) return false;
  // The service opens its groups some time after it has started.
  const std::map<uint32_t, Group*> groups = groups_of(number);
  if (replicas_change() ? !should_serve(number) : groups.size() < most_groups_[number - 1]) {
    return false;
  }
  for (const auto& [group, replica] : groups) {
    GroupStatus status = {};
    status.struct_size = sizeof(status);
    replica->status(&status);
    if (status.role == GroupRole::failed || *status.problem != '\0') return false;
  }
  return true;
}

uint64_t SimCluster::sleepers() {
  uint64_t count = 0;
  for (uint32_t number = 1; number <= size(); ++number) {
    SimDaemon* running = daemon(number);
    if (!running || !running->serving()) continue;
    for (const auto& [group, replica] : groups_of(number)) {
      GroupStatus status = {};
      status.struct_size = sizeof(status);
      replica->status(&status);
      count += status.asleep;
    }
  }
  return count;
}

// Whether all replicas are open that groups have there.
bool SimCluster::should_serve(uint32_t number) {
  const kv::Member* member = member_at(number);
  if (!member || !member->belongs()) return true;
  const std::map<uint32_t, uint64_t> open = daemon(number)->consensus()->replica_ids();
  for (uint32_t group = 0; group < map().groups(); ++group) {
    for (const auto& [id, node] : members_judge_.replicas_of(group)) {
      const auto found = open.find(group);
      if (node == member->number && (found == open.end() || found->second != id)) return false;
    }
  }
  return true;
}

bool SimCluster::is_broken(uint32_t number) {
  SimDaemon* running = daemon(number);
  if (!running) return false;
  if (!running->serving()) return !running->problem().empty();
  if (running->consensus()->refused() || running->lacks_group()) return true;
  for (const auto& [group, replica] : running->consensus()->groups()) {
    GroupStatus status = {};
    status.struct_size = sizeof(status);
    replica->status(&status);
    if (status.role == GroupRole::failed) return true;
  }
  return false;
}

void SimCluster::kill(uint32_t number) {
  if (node(number).process()) node(number).crash(false);
}

void SimCluster::cut_power(uint32_t number) {
  if (node(number).powered()) node(number).crash(true);
}

bool SimCluster::can_do_without(uint32_t number) {
  for (const auto& [group, replica] : groups_of(number)) {
    if (map().is_gone(group)) continue;
    const uint32_t leader = leader_of(group);
    if (leader == 0) return false;
    size_t voters = 0;
    bool votes = false;
    for (const ReplicaStatus& member : replicas_at(leader, group)) {
      if (member.role == ReplicaRole::learner) continue;
      if (member.role != ReplicaRole::voter) return false;
      ++voters;
      votes = votes || machine_of(member.node_number) == number;
    }
    if (votes && voters < 3) return false;
  }
  return true;
}

bool SimCluster::set_back(uint32_t number, const NodeImage& image) {
  RegisterDisk& registers = register_disks_[number - 1];
  for (const auto& [group, replica] : registers) {
    if (image.registers.at(group).id != replica.id) return false;
  }
  // Nor where the node has got replicas since, or another data directory.
  if (replicas_change() && image.replicas != daemon(number)->consensus()->replica_ids())
    return false;
  const Identity& identity = node(number).identity();
  if (std::memcmp(&image.identity, &identity, sizeof(identity)) != 0) return false;
  cut_power(number);
  replace_directory(number, image);
  registers = image.registers;
  start(number);
  return true;
}

void SimCluster::restart_orderly(uint32_t number) {
  SimDaemon* stopping = daemon(number);
  if (!stopping || !stopping->serving()) return;
  stopping->stop([this, number, stopping] {
    // In an event of its own: what called this back is still running.
    world_.after(0, stopping->process(), [this, number] {
      node(number).retire();
      start(number);
    });
  });
}

std::string SimCluster::verdict() {
  for (uint32_t number = 1; number <= size(); ++number) {
    SimDaemon* running = daemon(number);
    if (running && !running->problem().empty() && !disk_has_failed(number)) {
      return node(number).name() + ": " + running->problem();
    }
    if (running && running->consensus()) running->consensus()->observe();
  }
  if (options_.target == Target::kv) members_judge_.check_members();
  if (!members_judge_.verdict().empty()) return members_judge_.verdict();
  return judge_.verdict().empty() ? violation_ : judge_.verdict();
}

std::vector<ReplicaPlacement> SimCluster::first_replicas(uint32_t group) const {
  // Five nodes: in half of the seeds two of them have none at first.
  const bool has_spares =
      options_.nodes == 5 && options_.seed % 4 >= 2 && can_reconfigure(options_);
  const uint32_t count = has_spares ? 3 : options_.nodes;
  std::vector<ReplicaPlacement> replicas;
  for (uint32_t i = 0; i < count; ++i) {
    const uint32_t node = (group + i) % options_.nodes + 1;
    replicas.push_back({node, node, ReplicaRole::voter});
  }
  return replicas;
}

uint32_t SimCluster::smallest_group() const {
  if (options_.target == Target::kv) return replication_factor(options_);
  return static_cast<uint32_t>(first_replicas(0).size());
}

uint64_t SimCluster::replica_on(uint32_t number, uint32_t group) {
  return register_disks_[number - 1][group].id;
}

void SimCluster::assign_replica(uint32_t number, uint32_t group, uint64_t replica) {
  RegisterReplica& kept = register_disks_[number - 1][group];
  kept.id = replica;
  kept.first.clear();
  SimDaemon* running = daemon(number);
  if (running && running->consensus()) running->replace_replica(group);
}

std::optional<GroupStatus> SimCluster::status_of(uint32_t number, uint32_t group) {
  SimDaemon* running = daemon(number);
  if (!running || !running->consensus()) return std::nullopt;
  Group* replica = running->consensus()->group(group);
  if (!replica) return std::nullopt;
  GroupStatus status = {};
  status.struct_size = sizeof(status);
  replica->status(&status);
  return status;
}

uint32_t SimCluster::leader_of(uint32_t group) {
  uint32_t leader = 0;
  uint64_t term = 0;
  for (uint32_t number = 1; number <= size(); ++number) {
    const auto status = status_of(number, group);
    if (!status || status->role != GroupRole::leader || status->term <= term) continue;
    leader = number;
    term = status->term;
  }
  return leader;
}

std::vector<ReplicaStatus> SimCluster::replicas_at(uint32_t number, uint32_t group) {
  std::vector<ReplicaStatus> replicas(2 * size());
  Group* asked = daemon(number)->consensus()->groups().at(group);
  replicas.resize(asked->replicas(replicas.data(), static_cast<uint32_t>(replicas.size())));
  return replicas;
}

std::set<uint32_t> SimCluster::open_groups() {
  std::set<uint32_t> groups;
  for (uint32_t number = 1; number <= size(); ++number) {
    SimDaemon* running = daemon(number);
    if (!running || !running->serving()) continue;
    // A node that has been removed no longer learns of splits.
    const kv::Member* member = has_split_ ? member_at(number) : nullptr;
    if (has_split_ && !(member && member->belongs())) continue;
    for (const auto& [group, replica] : running->consensus()->groups()) groups.insert(group);
  }
  return groups;
}

std::string SimCluster::unrest() {
  for (uint32_t number = 1; number <= size(); ++number) {
    SimDaemon* running = daemon(number);
    if (!running || !running->serving()) return node(number).name() + " does not serve";
  }
  const std::set<uint32_t> groups = open_groups();
  if (groups.empty()) return "no group is open";
  for (const uint32_t group : groups) {
    const std::string unrest = unrest_of(group);
    if (!unrest.empty()) return "group " + std::to_string(group) + ": " + unrest;
  }
  return "";
}

std::string SimCluster::unrest_of(uint32_t group) {
  if (map().is_gone(group)) return "it is gone, but a replica is still open";
  const uint32_t leader = leader_of(group);
  if (leader == 0) return "no leader";
  const GroupStatus leading = *status_of(leader, group);
  if (leading.joint != 0) return "a change is under way";
  if (options_.target == Target::kv && !members_change() &&
      leading.replica_count < smallest_group()) {
    return "replicas are missing";
  }
  const std::vector<ReplicaStatus> members = replicas_at(leader, group);
  const auto same = [](const ReplicaStatus& a, const ReplicaStatus& b) {
    return a.replica_id == b.replica_id && a.node_number == b.node_number && a.role == b.role;
  };
  for (const ReplicaStatus& member : members) {
    const std::string who = "replica " + std::to_string(member.replica_id) + " on node " +
                            std::to_string(member.node_number);
    const uint32_t machine = machine_of(member.node_number);
    const auto status = machine == 0 ? std::nullopt : status_of(machine, group);
    if (!status) return who + " is not open";
    if (options_.target == Target::registers &&
        replica_on(member.node_number, group) != member.replica_id) {
      return who + " was replaced while it belonged to the group";
    }
    if (status->role == GroupRole::failed) return who + " failed: " + status->problem;
    if (*status->problem != '\0') return who + ": " + status->problem;
    if (status->role == GroupRole::removed) return who + " belongs to the group and was removed";
    if (status->leader != leading.leader) return who + " follows another leader, or none";
    if (status->role == GroupRole::leader && machine != leader) {
      return who + " leads, too";
    }
    const uint64_t index = leading.applied_index;
    if (status->applied_index != index || status->commit_index != index ||
        status->last_index != index) {
      return who + " is not where the leader is: applied " + std::to_string(status->applied_index) +
             ", committed " + std::to_string(status->commit_index) + ", last " +
             std::to_string(status->last_index) + ", the leader " + std::to_string(index);
    }
    const std::vector<ReplicaStatus> known = replicas_at(machine, group);
    if (!std::equal(members.begin(), members.end(), known.begin(), known.end(), same)) {
      return who + " knows others as the group's members than the leader does";
    }
  }
  return "";
}

std::string SimCluster::compare_states() {
  std::map<uint32_t, std::map<uint32_t, uint64_t>> hashes;  // by group and node
  uint32_t missing = 0;
  uint32_t late = 0;  // a group with keys whose time is over
  for (const uint32_t group : open_groups()) {
    for (const ReplicaStatus& member : replicas_at(leader_of(group), group)) {
      const uint32_t number = machine_of(member.node_number);
      ++missing;
      daemon(number)->hash_state(group, [&, number, group](uint64_t hash, bool expires) {
        hashes[group][number] = hash;
        if (expires) late = group;
        --missing;
      });
    }
  }
  if (!world_.run_until(world_.now_ns() + testkit::kSecondNs, [&] { return missing == 0; })) {
    return "the states could not be read";
  }
  if (late != 0) return "not live: group " + std::to_string(late) + " has keys that never expire";
  for (const auto& [group, by_node] : hashes) {
    for (const auto& [number, hash] : by_node) {
      if (hash == by_node.begin()->second) continue;
      return "replicas differ: group " + std::to_string(group) + ", nodes " +
             std::to_string(by_node.begin()->first) + " and " + std::to_string(number);
    }
  }
  return "";
}

}  // namespace grey::sim
