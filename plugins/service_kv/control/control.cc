#include "control/control.h"

#include <algorithm>
#include <utility>

#include "control/membership.h"
#include "grey/glue/address.h"
#include "grey/glue/memory_share.h"
#include "grey/peer_directory.h"
#include "grey/snapshot_throttle.h"
#include "layout/access_rules.h"
#include "layout/engine_owner.h"
#include "layout/growth_marker.h"
#include "layout/move_settings.h"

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
    : shared_(shared), host_(shared->host), begin_(std::move(begin)), changed_(std::move(changed)) {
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
    if (member.number != own_number) addresses_[member.number] = member.raft_address;
  }
  Identity own{};
  own.struct_size = sizeof(own);
  host_->identity(&own);
  ControlState initial = control_state_of(record, own.level);
  // Those of a backup, or of a control state that was lost.
  if (std::string rules = shared_->access_rules(); !rules.empty()) {
    initial.others[kAccessRecordKey] = std::move(rules);
  }
  writer_ = std::make_unique<ControlWriter>(shared_->routers[0].get(), std::move(initial));
  reader_ = std::make_unique<ControlReader>(
      control_loop(), shared_->storage,
      [this](Status status, const std::shared_ptr<const ControlState>& state) {
        if (is_data_fault(status)) report_fault(status);
        post(host_->loop(0), [this, status, state] { read(status, state); });
      });
  auto opened = std::make_shared<Status>();
  on_worker(
      [this, opened] {
        PartitionState state{};
        state.struct_size = sizeof(state);
        *opened = shared_->storage->open_partition(kControlGroup, &state);
      },
      [this, opened] {
        if (!opened->ok()) return read(*opened, nullptr);
        post(control_loop(), [this] { reader_->changed(); });
      });
}

// On the control group's loop. The first read comes before the replica is opened.
void Control::report_fault(Status status) {
  shared_->corrupt->add(kControlGroup, status);
  ShardReplica* replica = shared_->routers[control_loop()->index()]->replica(kControlGroup);
  if (replica) replica->health().report(status);
}

void Control::on_worker(std::function<void()> task, std::function<void()> after) {
  ++under_way_;
  const bool queued = submit(host_->workers(), [this, task, after] {
    task();
    post(host_->loop(0), [this, after] {
      if (!stopped_) after();
      let_go();
    });
  });
  if (queued) return;
  post(host_->loop(0), [this, task, after] {
    if (!stopped_) on_worker(task, after);
    let_go();
  });
}

void Control::read(Status status, const std::shared_ptr<const ControlState>& state) {
  if (stopped_) return;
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
    topology_ = make_topology(record_, state, topology_->own_number, topology_->election_timeout_ns,
                              first_new_group_);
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
    open_replicas();
  }
}

// What the log knows of is opened, whatever the control state says: see replica_at_start().
void Control::open_replicas() {
  auto replicas = std::make_shared<ReplicasAtStart>();
  on_worker(
      [this, replicas, topology = topology_] {
        for (uint32_t group = 0; group < topology->groups(); ++group) {
          replicas->push_back(replica_at_start(shared_, *topology, group));
        }
      },
      [this, replicas, topology = topology_] { begin_(topology, std::move(*replicas)); });
}

void Control::follow() {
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
  if (stopped_ || !writer_->idle()) return;
  const auto edit = [replicas, note = "the consensus plugin refused the node: " + describe(why),
                     now_ms = host_->clock()->wall_ms()](ControlState* state) {
    bool changed = false;
    for (const ReplicaPlacement& replica : replicas) {
      changed = fail_admission(state, replica.node_number, note, now_ms) || changed;
    }
    return changed;
  };
  writer_->change(edit, host_->loop(0)->now_ns() + kRefusalChangeNs, [](KvCode) {});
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
  find_first_new_group();
}

// The stored control state may be old, so only a confirmed one shows which groups do not exist yet.
void Control::find_first_new_group() {
  if (first_new_group_ != UINT32_MAX || topology_->control->cluster.level < kSplitLevel) return;
  InternalCalls* calls = shared_->routers[0]->calls();
  if (calls->stopping() || std::exchange(finding_first_new_group_, true)) return;
  calls->call(control_revision_read(calls->loop()->now_ns() + kFirstNewGroupNs),
              [this](const Operation& answer) {
                finding_first_new_group_ = false;
                const bool is_confirmed =
                    answer.code == KvCode::ok && topology_->control->revision >= answer.revision;
                if (is_confirmed) first_new_group_ = topology_->groups();
                InternalCalls* own = shared_->routers[0]->calls();
                if (answer.code != KvCode::ok && !own->stopping())
                  own->after(kFirstNewGroupRetryNs, [this] { find_first_new_group(); });
              });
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
  if (!prepare_timer_) {
    prepare_timer_ = Ref<Timer>::adopt(host_->loop(0)->make_timer(&prepare_again_));
  }
  prepare_timer_->arm(host_->loop(0)->now_ns() + kPrepareAgainNs);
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
    std::string& known = addresses_[number];
    if (known == member.raft_address) continue;
    known = member.raft_address;
    host_->peers()->assign(number, known.c_str(), member.node_id.c_str(), member.instance.data());
  }
  for (uint32_t number = 1; number < topology_->control->cluster.next_number; ++number) {
    if (!is_retired_number(*topology_->control, number)) continue;
    addresses_.erase(number);
    host_->peers()->assign(number, nullptr, "", nullptr);
  }
}

void Control::set_expelled(const std::string& /*why*/) {
  if (!topology_) return;
  for (const auto& [number, member] : topology_->control->members) {
    if (number != topology_->own_number) host_->peers()->assign(number, nullptr, "", nullptr);
  }
}

// Numbers are never used again, so one that is not known is new.
void Control::meet(const std::vector<ClusterMember>& members) {
  for (const ClusterMember& member : members) {
    if (topology_->control->member(member.number) || addresses_.contains(member.number)) continue;
    if (is_retired_number(*topology_->control, member.number)) continue;
    log_line(host_, LogLevel::info, member.node_id, " at ", member.raft_address,
             " joined the cluster while this node was offline");
    addresses_[member.number] = member.raft_address;
    host_->peers()->assign(member.number, member.raft_address.c_str(), member.node_id.c_str(),
                           member.instance.data());
  }
}

void Control::replace_control_replica(uint64_t replica_id) {
  if (!following_ || stopped_) return;
  post(control_loop(), [local = &locals_[control_loop()->index()], replica_id] {
    (*local)->resident.replace_control_replica(replica_id);
  });
}

void Control::ask_leader(std::function<void(const ControlLeader&)> done) {
  Router* router = shared_->routers[control_loop()->index()].get();
  post(control_loop(), [this, router, done = std::move(done)] {
    ShardReplica* replica = router->replica(kControlGroup);
    GroupStatus status{};
    status.struct_size = sizeof(status);
    if (replica && replica->group()) replica->group()->status(&status);
    post(host_->loop(0),
         [done, leader = ControlLeader{status.leader, status.term}] { done(leader); });
  });
}

void Control::control_applied() noexcept {
  reader_->changed();
}

void Control::stop(Stopped stopped) {
  stopped_ = true;
  prepare_timer_ = {};
  stop_done_ = std::move(stopped);
  ++under_way_;
  const auto ended = [this] { post(host_->loop(0), [this] { let_go(); }); };
  if (reader_) {
    under_way_ += 2;
    post(control_loop(), [this, ended] { reader_->stop(ended); });
    writer_->stop(ended);
  }
  for (uint32_t i = 0; i < locals_.size(); ++i) {
    under_way_ += 2;
    post(host_->loop(i), [local = &locals_[i], ended] {
      (*local)->resident.stop(ended);
      (*local)->keepers.stop(ended);
    });
  }
  let_go();
}

void Control::let_go() {
  if (--under_way_ == 0 && stop_done_) std::exchange(stop_done_, [] {})();
}

}  // namespace grey::kv
