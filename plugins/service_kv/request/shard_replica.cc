#include "request/shard_replica.h"

#include "grey/glue/plugin.h"

namespace grey::kv {

Status ShardReplica::open(Consensus* consensus, const LocalReplica& replica, ErrorText* error) {
  const Topology& topology = host_->topology();
  const GroupOptions options = topology.options_of(group_number_, replica.id, replica.founds);
  machine_ = std::make_unique<KvMachine>(host_->loop(), host_->storage(), group_number_,
                                         replica.applied, static_cast<MachineObserver*>(this));
  machine_->set_floor_lead(topology.record.revisions.lead);
  if (topology.map.parent_of(group_number_) != 0) machine_->set_child();
  unsealed_at_ns_ = 0;
  keeper_ = std::make_unique<TimeKeeper>(static_cast<TimeKeeperHost*>(this), host_->loop());
  Group* group = nullptr;
  const Status status = consensus->open_group(&options, machine_.get(), &group, error);
  if (!status.ok()) {
    keeper_.reset();
    machine_.reset();
    return status;
  }
  group_ = Ref<Group>::adopt(group);
  replica_id_ = replica.id;
  quorums_ = topology.quorums_of(group_number_);
  problem_.clear();
  health_.attach(group, machine_.get());
  machine_->load_metadata();
  refresh();
  if (group_number_ != kControlGroup) {  // a node needs its control state to find its peers
    replay_ = {status_, host_->loop()->now_ns() + topology.election_timeout_ns};
  }
  observer_->replica_unblocked();
  return status;
}

void ShardReplica::close(std::function<void()> done) {
  stop([this, done = std::move(done)] {
    if (reported_sessions_ != 0) machine_sessions({});
    machine_journal({});
    keeper_.reset();
    machine_.reset();
    health_.forget();
    replica_id_ = 0;
    status_ = GroupStatus{};
    gate_.clear();
    done();
    observer_->replica_closed();
  });
}

void ShardReplica::stop(std::function<void()> done) {
  if (!group_) return done();
  closing_ = true;
  health_.detach();
  keeper_->lead(0);
  lock_keeper_.lead(nullptr);
  machine_->limit_retries();
  group_->stop(completion([this, done = std::move(done)](Status) {
    group_ = {};
    fork_source = {};
    machine_->close(completion([this, done](Status) {
      closing_ = false;
      done();
    }));
  }));
}

void ShardReplica::topology_changed() {
  if (!group_) return;
  const auto quorums = host_->topology().quorums_of(group_number_);
  if (std::exchange(quorums_, quorums) != quorums) {
    group_->set_quorums(quorums.first, quorums.second);
  }
}

std::string ShardReplica::problem() const {
  if (const char* text = health_.problem(); *text != '\0') return text;
  if (!problem_.empty() || !engine_is_full()) return problem_;
  return "the storage engine has no space left on its disk";
}

void ShardReplica::refresh() {
  if (!group_) return;
  const uint32_t previous_leader = status_.leader;
  status_ = GroupStatus{};
  status_.struct_size = sizeof(status_);
  group_->status(&status_);
  if (status_.leader != 0 && status_.leader != previous_leader) ++leader_changes_;
}

void ShardReplica::update_keepers() {
  if (!machine_) return;
  if (owns_slots() || !host_->topology().map.is_live(group_number_)) {
    paused_at_ns_ = 0;
  } else if (paused_at_ns_ == 0) {
    paused_at_ns_ = host_->loop()->now_ns();
  }
  const bool serves = leads() && owns_slots();
  keeper_->lead(serves ? status_.term : 0);
  lock_keeper_.lead(serves && group_ && !closing_ ? &machine_->txns().table() : nullptr);
  if (leads() && group_ && !closing_ && !has_split_driver && has_split_work())
    host_->drive_split(this);
}

bool ShardReplica::has_split_work() const {
  const ShardMap& map = host_->topology().map;
  if (map.is_gone(group_number_) || !machine_->txns().known()) return false;
  if (!machine_->is_complete()) return map.is_gone(map.parent_of(group_number_));
  return map.children_of(group_number_) != 0 ||
         machine_->split().handover.phase != HandoverPhase::none;
}

// A recovery may have cut the seal off a parent's log, so it serves only once the control state has
// ended that split.
bool ShardReplica::owns_slots() const {
  const Topology& topology = host_->topology();
  if (!machine_ || !machine_->is_complete() || machine_->is_sealed() ||
      !topology.map.is_live(group_number_))
    return false;
  const uint32_t children = topology.map.children_of(group_number_);
  return children == 0 || epoch_of(status_.term) <= topology.control->splits.at(children).epoch;
}

uint64_t ShardReplica::paused_ns() const {
  return paused_at_ns_ == 0 || owns_slots() ? 0 : host_->loop()->now_ns() - paused_at_ns_;
}

SplitReport ShardReplica::split_report() const {
  const ShardMap& map = host_->topology().map;
  const uint32_t parent = map.parent_of(group_number_);
  SplitReport report = split_progress;
  report.has_inherited = parent != 0 && !map.is_gone(parent) && machine_ && machine_->is_complete();
  report.is_forking = fork_progress.is_running;
  return report;
}

uint64_t ShardReplica::current_at_ns() noexcept {
  GroupStatus status{};
  status.struct_size = sizeof(status);
  if (group_) group_->status(&status);
  return status.current_at_ns;
}

// A replica that waits to be added or knows of its removal has no information about the group. A
// corrupt leader is about to be replaced.
bool ShardReplica::usable() const {
  if (leads() && health_.state() == RebuildState::rebuilding) return false;
  return group_ && !closing_ && status_.role != GroupRole::failed &&
         status_.role != GroupRole::removed && (status_.installed != 0 || status_.leader != 0);
}

// A follower that lags, is being rebuilt or cannot write its log would delay a read that the leader
// could serve.
bool ShardReplica::is_current() const {
  if (leads()) return status_.installed != 0;
  if (status_.installed == 0 || status_.current_at_ns == 0 || status_.slow_disk != 0) return false;
  if (machine_ && !machine_->is_complete()) return false;
  return host_->loop()->now_ns() < status_.current_at_ns + host_->topology().election_timeout_ns;
}

bool ShardReplica::serves_stale() const {
  return usable() && status_.installed != 0 && machine_->is_complete() &&
         replay_.may_serve(status_, host_->loop()->now_ns());
}

// A replica whose peers all left the group while its node was down never learns of its own removal.
bool ShardReplica::may_be_leftover() const {
  return status_.leader == 0 && group_number_ != kControlGroup &&
         !host_->topology().control->groups[group_number_].on(host_->topology().own_number);
}

void ShardReplica::machine_failed(Status status) noexcept {
  is_data_fault(status) ? health_.report(status) : host_->failed(group_number_, status);
}

void ShardReplica::machine_changed() noexcept {
  health_.update();
  observer_->replica_changed();
}

void ShardReplica::machine_sessions(const SessionCounts& counts) noexcept {
  if (counts.clients == reported_sessions_ && counts.repeated == 0) return;
  host_->sessions(static_cast<int64_t>(counts.clients - reported_sessions_), counts);
  reported_sessions_ = counts.clients;
}

void ShardReplica::machine_journal(JournalSize size) noexcept {
  const JournalSize reported = std::exchange(reported_journal_, size);
  if (size.bytes > reported.bytes) split_throttle_.journal_grew(size.bytes - reported.bytes);
  if (size != reported) host_->journal_resized(reported, size);
}

void ShardReplica::machine_fenced(const FenceId& id, FencedView view) noexcept {
  view.generation = health_.generation();
  host_->fenced(group_number_, id, std::move(view));
}

void ShardReplica::machine_forks(const FencedView& state) noexcept {
  fork_source = {state, machine_->split().handover, split_throttle_.journaled_bytes()};
  fork_source.state.generation = health_.generation();
}

bool ShardReplica::propose_upkeep(const Buffer& command, Proposal* proposal) {
  if (!group_ || closing_) return false;
  refresh();
  gate_.expire(status_, host_->loop()->now_ns());  // an idle route does not
  if (status_.writable == 0 || !gate_.empty() || machine_->engine_is_full()) return false;
  if (!health_.can_apply(command.view())) return false;
  const BufferRef payload = command.ref();
  group_->propose(&payload, proposal);
  return true;
}

}  // namespace grey::kv
