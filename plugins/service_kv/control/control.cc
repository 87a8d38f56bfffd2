#include "control/control.h"

#include <algorithm>
#include <utility>

#include "control/control_reader.h"
#include "control/membership.h"
#include "grey/glue/address.h"
#include "grey/glue/memory_share.h"
#include "grey/peer_directory.h"
#include "grey/snapshot_throttle.h"
#include "layout/access_rules.h"
#include "layout/engine_owner.h"
#include "layout/growth_marker.h"
#include "layout/move_settings.h"
#include "runtime/loops.h"
#include "runtime/own_identity.h"

namespace grey::kv {
namespace {

constexpr uint64_t kPrepareAgainNs = 10'000'000'000;
constexpr uint64_t kFirstNewGroupNs = 10'000'000'000;
constexpr uint64_t kFirstNewGroupRetryNs = 100'000'000;
constexpr uint64_t kRefusalChangeNs = 5'000'000'000;

// Whether a node that bootstrapped alone may share data or votes with another. A newcomer has only
// a non-voting control replica until it is active, so an admission that ends earlier does not
// count.
bool founder_has_company(const Topology& topology) {
  if (topology.record.members.size() != 1) return false;
  const ControlState& control = *topology.control;
  for (const auto& [number, member] : control.members) {
    if (number == topology.own_number) continue;
    if (member.state == MemberPhase::active) return true;
    for (uint32_t group = 0; group < control.groups.size(); ++group) {
      const ReplicaPlacement* replica = control.groups[group].on(number);
      if (replica && (group != kControlGroup || replica->role == ReplicaRole::voter)) return true;
    }
  }
  return false;
}

// A recovery retires the number of a member whose admission it has lost, and leaves no record.
bool is_retired_number(const ControlState& state, uint32_t number) {
  return state.revision != 0 && number < state.cluster.next_number && !state.member(number);
}

// Each move beyond the default gets a transfer slot, so that moves leave as many for catching up.
void apply_move_settings(const ControlState& state, ConfigView* config, Consensus* consensus) {
  // A transfer buffers up to 16 MiB in both directions together; they may take an eighth.
  constexpr uint64_t kMemoryPerTransfer = 128 << 20;
  const auto throttle = query_interface<SnapshotThrottle>(consensus);
  if (!throttle) return;
  throttle->override_rate(kSnapshotRate.value_in(state));
  const uint64_t usual = kConcurrentMoves.default_value;
  const uint64_t moves = std::max(kConcurrentMoves.value_in(state), usual);
  const uint64_t extra = memory_share(config, {kMemoryPerTransfer, 0, moves - usual});
  throttle->set_extra_transfers(static_cast<uint32_t>(extra));
}

}  // namespace

Control::Control(RouterShared* shared, Begin begin, Changed changed)
    : JobComponent(shared->host->loop(0)),
      shared_(shared),
      host_(shared->host),
      begin_(std::move(begin)),
      changed_(std::move(changed)) {
  shared_->control = this;
}

Control::~Control() = default;

Loop* Control::control_loop() {
  return host_->loop(shared_->consensus->loop_of(kControlGroup));
}

void Control::start(const GenesisRecord& record, uint32_t own_number,
                    uint64_t election_timeout_ns) {
  record_ = record;
  topology_ = make_topology(record, own_number, election_timeout_ns);
  // Genesis has told the links of these; some may have gone since.
  for (const ClusterMember& member : record.members) {
    if (member.number == own_number) continue;
    contacts_[member.number] = {.address = member.raft_address, .instance = member.instance};
  }
  const Identity own = own_identity(host_);
  set_level_in_doubt(own.level >= kKeyspaceLevel);
  ControlState initial = control_state_of(record, own.level);
  // Those of a backup, or of a control state that was lost.
  if (std::string rules = shared_->access_rules(); !rules.empty()) {
    initial.others[kAccessRecordKey] = std::move(rules);
  }
  writer_ = std::make_unique<ControlWriter>(&scope_, shared_->routers[0].get(), std::move(initial));
  scope_.spawn(open_control_partition());
}

Async<> Control::open_control_partition() {
  Status opened = ok_status();
  const auto open = [&] {
    PartitionState state{};
    state.struct_size = sizeof(state);
    opened = shared_->storage->open_partition(kControlGroup, &state);
  };
  if (!co_await run_blocking(open)) co_return;
  if (opened.ok()) {
    post(control_loop(), [this] { control_applied(); });
  } else {
    read(opened, nullptr);
  }
}

void Control::control_applied() noexcept {
  is_outdated_ = true;
  Scope* scope = shared_->routers[control_loop()->index()]->calls();
  if (!is_reading_) scope->spawn(read_while_outdated(scope));
}

// On the control group's loop.
Async<> Control::read_while_outdated(Scope* scope) {
  is_reading_ = true;
  while (is_outdated_) {
    co_await scope->sleep(0);  // one read covers all changes of this loop iteration
    is_outdated_ = false;
    auto state = std::make_shared<ControlState>();
    const Status status = co_await read_stored_control_state(scope, shared_->storage, state.get());
    if (scope->stopping()) break;
    if (is_data_fault(status)) report_fault(status);
    if (!status.ok() || state->revision == 0) state = nullptr;
    post(host_->loop(0), [this, status, state] { read(status, state); });
  }
  is_reading_ = false;
}

// On the control group's loop. The first read comes before the replica is opened.
void Control::report_fault(Status status) {
  shared_->corrupt->add(kControlGroup, status);
  ShardReplica* replica = shared_->routers[control_loop()->index()]->replica(kControlGroup);
  if (replica) replica->health().report(status);
}

Async<bool> Control::run_blocking(std::function<void()> task) {
  while (!scope_.stopping()) {
    const bool has_run = co_await on_worker(scope_.loop(), host_->workers(), task);
    if (has_run) break;
    co_await scope_.sleep(0);
  }
  co_return !scope_.stopping();
}

void Control::read(Status status, const std::shared_ptr<const ControlState>& state) {
  if (scope_.stopping()) return;
  if (!status.ok()) {
    log_line(host_, LogLevel::error, "the control state cannot be read: ", describe(status));
  }
  if (state && state->cluster.cluster_id != record_.cluster_id) {
    // Database files that were copied without their owner marker. No replica is open yet.
    const std::string reason = std::string(kForeignEngineProblem) + "; " + kForeignEngineRemedy;
    return host_->request_shutdown(reason.c_str());
  }
  // Routes are never removed. A state with fewer groups is being replayed, or a recovery has yet to
  // complete it.
  if (state && state->groups.size() >= topology_->groups() &&
      state->shard_map().groups() == state->groups.size()) {
    const bool had_company = founder_has_company(*topology_);
    const bool was_in_doubt = topology_->is_level_in_doubt;
    topology_ = make_topology(record_, state, topology_->own_number, topology_->election_timeout_ns,
                              first_new_group_);
    set_level_in_doubt(was_in_doubt && state->cluster.level < kKeyspaceLevel);
    // Blocks, once: the marker must be on disk before the keepers can act on this state.
    if (!had_company && founder_has_company(*topology_) && !has_grown(host_->files())) {
      note_growth(host_->files());
    }
    prepare_levels();
    meet_members();
    hand_on_keys();
    apply_move_settings(*state, host_->config(), shared_->consensus);
  }
  if (status.ok()) writer_->set_state(state);
  if (following_) {
    distribute();
  } else if (!opening_) {
    opening_ = true;
    scope_.spawn(open_replicas());
  }
}

// What the log knows of is opened, whatever the control state says: see replica_at_start().
Async<> Control::open_replicas() {
  const std::shared_ptr<const Topology> topology = topology_;
  ReplicasAtStart replicas;
  const auto look_up = [&] {
    for (uint32_t group = 0; group < topology->groups(); ++group) {
      replicas.push_back(replica_at_start(shared_, *topology, group));
    }
  };
  if (co_await run_blocking(look_up)) begin_(topology, std::move(replicas));
}

void Control::follow() {
  scope_.spawn(confirm_level());
  locals_.resize(shared_->routers.size());
  const auto refused = [this](const std::vector<ReplicaPlacement>& replicas, Status why) {
    post(host_->loop(0), [this, replicas, why] { refuse_joining(replicas, why); });
  };
  for (auto& router : shared_->routers) {
    post(router->own_loop(), [this, router = router.get(), refused] {
      locals_[router->own_loop()->index()] = std::make_unique<Local>(shared_, router, refused);
    });
  }
  following_ = true;
  distribute();
}

// A node joins by getting a replica of the control group, so without one it would wait forever.
// The keepers report the refusal again if this change fails.
void Control::refuse_joining(const std::vector<ReplicaPlacement>& replicas, Status why) {
  if (scope_.stopping() || !writer_->idle()) return;
  const auto edit = [replicas, note = "the consensus plugin refused the node: " + describe(why),
                     now_ms = host_->clock()->wall_ms()](ControlState* state) {
    bool changed = false;
    for (const ReplicaPlacement& replica : replicas) {
      changed = fail_admission(state, replica.node_number, note, now_ms) || changed;
    }
    return changed;
  };
  scope_.spawn(writer_->change(edit, scope_.now_ns() + kRefusalChangeNs), [](KvCode) {});
}

void Control::distribute() {
  for (uint32_t i = 0; i < locals_.size(); ++i) {
    post(host_->loop(i),
         [local = &locals_[i], router = shared_->routers[i].get(), topology = topology_] {
           router->set_topology(topology);
           (*local)->resident.look();
           (*local)->keepers.look();
         });
  }
  changed_(topology_);
  scope_.spawn(find_first_new_group());
}

void Control::set_level_in_doubt(bool in_doubt) {
  if (topology_->is_level_in_doubt == in_doubt) return;
  auto changed = std::make_shared<Topology>(*topology_);
  changed->is_level_in_doubt = in_doubt;
  topology_ = std::move(changed);
}

// The data directory's level is only an upper bound: a finalize may have been cancelled.
Async<> Control::confirm_level() {
  constexpr uint64_t kLevelReadNs = 2'000'000'000;
  constexpr uint64_t kLevelRetryNs = 100'000'000;
  while (topology_->is_level_in_doubt && !scope_.stopping()) {
    const ControlRevision newest =
        co_await read_control_revision(shared_->routers[0].get(), kLevelReadNs);
    if (scope_.stopping() || !topology_->is_level_in_doubt) break;
    if (newest.code == KvCode::ok && topology_->control->revision >= newest.revision) {
      set_level_in_doubt(false);
      co_return distribute();
    }
    co_await scope_.sleep(kLevelRetryNs);
  }
}

// The stored control state may be old, so only a confirmed one shows which groups do not exist yet.
Async<> Control::find_first_new_group() {
  while (first_new_group_ == UINT32_MAX && topology_->control->cluster.level >= kSplitLevel) {
    if (scope_.stopping() || std::exchange(finding_first_new_group_, true)) co_return;
    const InternalCall call = control_revision_read(scope_.now_ns() + kFirstNewGroupNs);
    const ShardReply reply = co_await shared_->routers[0]->calls()->ask_shard(call);
    finding_first_new_group_ = false;
    if (reply->code == KvCode::ok) {
      if (topology_->control->revision >= reply->revision) first_new_group_ = topology_->groups();
      co_return;
    }
    co_await scope_.sleep(kFirstNewGroupRetryNs);
  }
}

// Before anything of a level is written anywhere, every data directory refuses builds that could
// not read it.
void Control::prepare_levels() {
  const ClusterWish& cluster = topology_->control->cluster;
  const uint32_t level = std::max(cluster.level, cluster.next_level);
  if (std::exchange(raised_level_, level) == level) return;
  const Status status = host_->raise_level(level);
  if (status.ok()) return;
  raised_level_ = 0;
  prepare_again_.set(kPrepareAgainNs);
  log_line(host_, LogLevel::error, "cannot prepare this node for feature level ", level, ": ",
           describe(status));
}

// Whoever reads the control state has the keys: nobody has to copy them.
void Control::hand_on_keys() {
  const GossipRing& gossip = topology_->control->gossip;
  if (!shared_->membership_keys || gossip.generation == gossip_generation_) return;
  gossip_generation_ = gossip.generation;
  MembershipKeyRing ring{};
  ring.struct_size = sizeof(ring);
  ring.keys = gossip.keys.data();
  ring.key_count = static_cast<uint32_t>(gossip.keys.size());
  ring.sealing = gossip.sealing;
  ring.takes_plain = gossip.takes_plain ? 1 : 0;
  shared_->membership_keys->use(&ring);
}

// The links go to where the members are, and refuse for ever who is none any more.
void Control::meet_members() {
  const auto directory = query_interface<PeerDirectory>(host_->peers());
  for (const auto& [number, member] : topology_->control->members) {
    if (number == topology_->own_number) {
      if (directory) directory->known_as(host_of(member.raft_address).c_str());
      continue;
    }
    if (!member.belongs()) {
      if (!expelled_.insert(number).second) continue;
      const std::string why = why_gone(*topology_->control, member);
      if (directory) directory->expel(member.instance.data(), why.c_str());
      host_->peers()->assign(number, nullptr, "", nullptr);
      continue;
    }
    // If a recovery lost the admission of a member that a peer had introduced, its number can now
    // belong to another data directory at the same address.
    const Contact contact{.address = member.raft_address, .instance = member.instance};
    if (std::exchange(contacts_[number], contact) == contact) continue;
    host_->peers()->assign(number, member.raft_address.c_str(), member.node_id.c_str(),
                           member.instance.data());
  }
  for (uint32_t number = 1; number < topology_->control->cluster.next_number; ++number) {
    if (!is_retired_number(*topology_->control, number)) continue;
    contacts_.erase(number);
    host_->peers()->assign(number, nullptr, "", nullptr);
  }
}

void Control::set_expelled(const std::string& /*why*/) {
  if (!topology_) return;
  for (const auto& [number, member] : topology_->control->members) {
    if (number != topology_->own_number) host_->peers()->assign(number, nullptr, "", nullptr);
  }
}

// Learns of members that the control state here does not have yet. If a recovery has given a number
// to another data directory, the new member may be the only one that can update that state.
void Control::meet(const std::vector<ClusterMember>& members) {
  for (const ClusterMember& member : members) {
    if (topology_->control->member(member.number)) continue;
    const auto known = contacts_.find(member.number);
    if (known != contacts_.end() && known->second.instance == member.instance) continue;
    if (is_retired_number(*topology_->control, member.number)) continue;
    log_line(host_, LogLevel::info, member.node_id, " at ", member.raft_address,
             " joined the cluster while this node was offline");
    contacts_[member.number] = {.address = member.raft_address, .instance = member.instance};
    host_->peers()->assign(member.number, member.raft_address.c_str(), member.node_id.c_str(),
                           member.instance.data());
  }
}

void Control::replace_control_replica(uint64_t replica_id) {
  if (!following_ || scope_.stopping()) return;
  post(control_loop(), [local = &locals_[control_loop()->index()], replica_id] {
    (*local)->resident.replace_control_replica(replica_id);
  });
}

Async<ControlLeader> Control::leader() {
  GroupStatus status{};
  status.struct_size = sizeof(status);
  const auto inspect = [&] {
    ShardReplica* replica = shared_->routers[control_loop()->index()]->replica(kControlGroup);
    if (replica && replica->group()) replica->group()->status(&status);
  };
  if (!scope_.stopping()) co_await on_loop(scope_.loop(), control_loop(), inspect);
  co_return ControlLeader{status.leader, status.term};
}

}  // namespace grey::kv
