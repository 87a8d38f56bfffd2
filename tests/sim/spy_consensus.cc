#include "spy_consensus.h"

#include <utility>

#include "grey/glue/bytes.h"
#include "grey/glue/mark.h"
#include "grey/glue/plugin.h"

namespace grey::sim {
namespace {

// A mark in an inline function conflicts with the other marks of a unity build.
void mark_control_snapshot() {
  GREY_MARK("sim: the control state arrives as a snapshot");
}

}  // namespace

class SpyConsensus::SpyMachine final : public StateMachine {
 public:
  SpyMachine(SpyConsensus* spy, const GroupOptions& options, StateMachine* real)
      : spy_(spy), group_number_(options.group), replica_id_(options.replica_id), real_(real) {}

  void* extension(const char* interface_id) noexcept override {
    return real_->extension(interface_id);
  }
  AppliedState applied() noexcept override { return real_->applied(); }

  Status apply(const CommittedEntry* entries, uint32_t count, Completion* later) noexcept override {
    if (!spy_->process_->doomed()) {
      report_position();
      for (uint32_t i = 0; i < count; ++i) {
        spy_->judges_.raft->applied(node(), group_number_, entries[i].index, entries[i].term,
                                    hash_of(view_of(entries[i].payload)));
        if (MembersJudge* members = spy_->judges_.members; members && group_number_ == 0) {
          members->control_applied({entries[i].index, entries[i].term}, view_of(entries[i].payload),
                                   spy_->process_->world()->now_ns());
        }
        if (!spy_->judges_.entries) continue;
        for (const EntryObserver& observer : *spy_->judges_.entries) {
          observer(node(), group_number_, entries[i]);
        }
      }
    }
    return real_->apply(entries, count, later);
  }
  uint64_t durable_index() noexcept override { return real_->durable_index(); }
  void make_durable(Completion* done) noexcept override { real_->make_durable(done); }
  Status open_snapshot(SnapshotReader** out) noexcept override { return real_->open_snapshot(out); }
  Status begin_install(AppliedState state, ByteView label, SnapshotWriter** out) noexcept override;
  ByteView installed_label() noexcept override { return real_->installed_label(); }
  void group_changed() noexcept override {
    observe();
    real_->group_changed();
  }

  bool foretell(const CommittedEntry* entry) noexcept override {
    const bool foretold = real_->foretell(entry);
    if (foretold && !spy_->process_->doomed()) {
      spy_->judges_.raft->committed(node(), group_number_, entry->index, entry->term,
                                    hash_of(view_of(entry->payload)));
    }
    return foretold;
  }

  void observe() {
    if (!group || spy_->process_->doomed()) return;
    GroupStatus status = {};
    status.struct_size = sizeof(status);
    group->status(&status);
    spy_->judges_.raft->observed(node(), group_number_, status);
    if (spy_->judges_.members) show_members(status);
    tell(status);
  }

  uint64_t replica_id() const { return replica_id_; }

  Ref<Group> group;

 private:
  class SpyWriter;

  // Only the kv target's engine has read errors, which interrupt apply().
  void report_position() {
    if (spy_->judges_.members) spy_->judges_.raft->resumed(node(), group_number_, real_->applied());
  }

  void show_members(const GroupStatus& status) {
    std::vector<ReplicaStatus> replicas(status.replica_count);
    group->replicas(replicas.data(), status.replica_count);
    spy_->judges_.members->observed(group_number_, replica_id_, status, replicas);
  }

  // For the reader of the trace: who leads, follows or campaigns, and where it stands.
  void tell(const GroupStatus& status) {
    static constexpr const char* kRoles[] = {"follower", "candidate", "LEADER",
                                             "learner",  "FAILED",    "removed"};
    std::string now = std::string(kRoles[static_cast<uint32_t>(status.role)]) + " in term " +
                      std::to_string(status.term);
    const bool led = status.leader != 0 && status.leader != node();
    if (led) now += ", led by node-" + std::to_string(status.leader);
    if (std::exchange(told_, now) == now) return;
    testkit::SimWorld* world = spy_->process_->world();
    world->trace().line(world->now_ns(), spy_->process_->node()->name() + " group " +
                                             std::to_string(group_number_) + ": " + now +
                                             "; committed " + std::to_string(status.commit_index) +
                                             ", log up to " + std::to_string(status.last_index));
  }
  uint32_t node() const { return spy_->process_->node()->number(); }

  SpyConsensus* spy_;
  const uint32_t group_number_;
  const uint64_t replica_id_;
  StateMachine* real_;
  std::string told_;
};

// Tells the judge when a snapshot has become the state.
class SpyConsensus::SpyMachine::SpyWriter final : public Implements<SnapshotWriter>,
                                                  private Completion {
 public:
  SpyWriter(SpyMachine* machine, AppliedState state, SnapshotWriter* real)
      : machine_(machine), state_(state), real_(Ref<SnapshotWriter>::adopt(real)) {}

  void progress(SnapshotProgress* out) noexcept override { real_->progress(out); }
  void write(ByteView chunk, uint32_t checksum, Completion* done) noexcept override {
    real_->write(chunk, checksum, done);
  }
  void commit(Completion* done) noexcept override {
    done_ = done;
    machine_->report_position();
    real_->commit(this);
  }

 private:
  void complete(Status status) noexcept override {
    if (status.ok() && !machine_->spy_->process_->doomed()) {
      machine_->spy_->judges_.raft->installed(machine_->node(), machine_->group_number_, state_);
      if (machine_->spy_->judges_.members && machine_->group_number_ == 0) {
        mark_control_snapshot();
      }
    }
    done_->complete(status);
  }

  SpyMachine* machine_;
  const AppliedState state_;
  Ref<SnapshotWriter> real_;
  Completion* done_ = nullptr;
};

Status SpyConsensus::SpyMachine::begin_install(AppliedState state, ByteView label,
                                               SnapshotWriter** out) noexcept {
  SnapshotWriter* writer = nullptr;
  const Status status = real_->begin_install(state, label, &writer);
  if (status.ok()) *out = new SpyWriter(this, state, writer);
  return status;
}

SpyConsensus::SpyConsensus(testkit::SimProcess* process, Consensus* real, const Judges& judges)
    : process_(process), real_(real), judges_(judges) {}

SpyConsensus::~SpyConsensus() = default;

Status SpyConsensus::open_group(const GroupOptions* options, StateMachine* machine, Group** out,
                                ErrorText* error) noexcept {
  auto spy = std::make_unique<SpyMachine>(this, *options, machine);
  ReplicaLog left = ReplicaLog::none;
  const uint64_t known = real_->replica_of(options->group, &left);
  judges_.raft->opened(process_->node()->number(), options->group, machine->applied());
  const Status status = real_->open_group(options, spy.get(), out, error);
  refused_ = refused_ || !status.ok();
  if (!status.ok()) return status;
  if (judges_.members && !process_->doomed()) judges_.members->opened(*options, known, left);
  spy->group = Ref<Group>::share(*out);
  if (machines_[options->group]) {
    machines_[options->group]->group = {};
    former_.push_back(std::move(machines_[options->group]));
  }
  machines_[options->group] = std::move(spy);
  return status;
}

void SpyConsensus::drop_group(uint32_t group, uint64_t replica_id, Completion* done) noexcept {
  if (judges_.members) {
    if (!process_->doomed()) {
      ReplicaLog left = ReplicaLog::none;
      real_->replica_of(group, &left);
      judges_.members->dropped(group, replica_id, left);
    }
    const auto found = machines_.find(group);
    if (found != machines_.end() && found->second->replica_id() == replica_id) {
      found->second->group = {};
      former_.push_back(std::move(found->second));
      machines_.erase(found);
    }
  }
  real_->drop_group(group, replica_id, completion([this, done](Status status) {
                      // The log is unusable, so the service opens no replica until the node is
                      // restarted.
                      if (judges_.members && status.code == StatusCode::failed) refused_ = true;
                      done->complete(status);
                    }));
}

std::map<uint32_t, uint64_t> SpyConsensus::replica_ids() const {
  std::map<uint32_t, uint64_t> ids;
  for (const auto& [number, machine] : machines_) {
    if (machine->group) ids[number] = machine->replica_id();
  }
  return ids;
}

std::map<uint32_t, Group*> SpyConsensus::groups() const {
  std::map<uint32_t, Group*> groups;
  for (const auto& [number, machine] : machines_) {
    if (machine->group) groups[number] = machine->group.get();
  }
  return groups;
}

Group* SpyConsensus::group(uint32_t number) const {
  const auto found = machines_.find(number);
  return found == machines_.end() ? nullptr : found->second->group.get();
}

AppliedState SpyConsensus::applied(uint32_t group) const {
  auto found = machines_.find(group);
  return found == machines_.end() ? AppliedState{0, 0} : found->second->applied();
}

void SpyConsensus::observe() {
  for (auto& [number, machine] : machines_) machine->observe();
}

void SpyConsensus::forget_groups() {
  for (auto& [number, machine] : machines_) machine->group = {};
}

}  // namespace grey::sim
