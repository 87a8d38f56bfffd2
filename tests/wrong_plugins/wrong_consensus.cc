// Our Raft plugin behind a wrapper that injects one fault, chosen at run time.
#include <dlfcn.h>

#include <memory>
#include <string>
#include <vector>

#include "grey/consensus.h"
#include "unsynced_host.h"

namespace wrong {
namespace {

class WrongWriter final : public Implements<SnapshotWriter> {
 public:
  explicit WrongWriter(SnapshotWriter* writer) : writer_(Ref<SnapshotWriter>::adopt(writer)) {}
  void progress(SnapshotProgress* out) noexcept override { writer_->progress(out); }
  void write(ByteView chunk, uint32_t checksum, Completion* done) noexcept override {
    writer_->write({chunk.data, chunk.size - 1}, checksum, done);
  }
  void commit(Completion* done) noexcept override { writer_->commit(done); }

 private:
  const Ref<SnapshotWriter> writer_;
};

// Stands between Raft and the real state machine.
class WrongMachine final : public StateMachine {
 public:
  WrongMachine(std::string fault, uint64_t replica_id, StateMachine* machine)
      : fault_(std::move(fault)), replica_id_(replica_id), machine_(machine) {}

  AppliedState applied() noexcept override { return machine_->applied(); }
  Status apply(const CommittedEntry* entries, uint32_t count, Completion* later) noexcept override {
    batch_.assign(entries, entries + count);
    if (count > 2) alter_batch();
    return machine_->apply(batch_.data(), static_cast<uint32_t>(batch_.size()), later);
  }
  uint64_t durable_index() noexcept override {
    return fault_ == "truncates-early" ? machine_->applied().index : machine_->durable_index();
  }
  void make_durable(Completion* done) noexcept override { machine_->make_durable(done); }
  Status open_snapshot(SnapshotReader** out) noexcept override {
    return machine_->open_snapshot(out);
  }
  Status begin_install(AppliedState state, ByteView label, SnapshotWriter** out) noexcept override {
    const Status status = machine_->begin_install(state, label, out);
    if (status.ok() && fault_ == "cuts-snapshots") {
      *out = make_ref<WrongWriter>(*out).detach();
    }
    return status;
  }
  ByteView installed_label() noexcept override { return machine_->installed_label(); }
  void group_changed() noexcept override {
    if (fault_ != "silent-changes") machine_->group_changed();
  }

 private:
  void alter_batch() {
    if (fault_ == "skips-entry") batch_.erase(batch_.begin() + 1);
    if (fault_ == "reorders") std::swap(batch_[1], batch_[2]);
    if (fault_ == "diverges" && replica_id_ == 3) std::swap(batch_[1].payload, batch_[2].payload);
    if (fault_ == "cuts-payloads" && batch_[1].payload.size != 0) --batch_[1].payload.size;
    if (fault_ == "clock-goes-back") batch_[2].timestamp_ms = batch_[1].timestamp_ms - 1;
  }

  const std::string fault_;
  const uint64_t replica_id_;
  StateMachine* const machine_;
  std::vector<CommittedEntry> batch_;
};

// Stands between the service and Raft's group.
class WrongGroup final : public Implements<Group> {
 public:
  WrongGroup(Host* host, std::string fault, const GroupOptions& options, StateMachine* machine)
      : host_(host),
        fault_(std::move(fault)),
        machine_(machine),
        wrapper_(fault_, options.replica_id, machine) {}

  Status open(Consensus* raft, const GroupOptions* options, ErrorText* error) {
    Group* group = nullptr;
    const Status status = raft->open_group(options, &wrapper_, &group, error);
    group_ = Ref<Group>::adopt(group);
    return status;
  }

  uint32_t loop_index() noexcept override { return group_->loop_index(); }
  void propose(const BufferRef* payload, Proposal* proposal) noexcept override {
    const auto refuse = [proposal] {
      proposal->resolved(ProposalOutcome::not_proposed, make_status(StatusCode::not_leader), 0);
    };
    if (fault_ == "resolves-inline") return refuse();
    if (fault_ == "resolves-elsewhere") return post(host_->loop(0), refuse);
    if (fault_ == "refuses-all") return post(loop(), refuse);
    if (fault_ == "resolves-twice" && !leads()) post(loop(), refuse);
    if (fault_ == "never-resolves" && !leads()) return;
    if (fault_ == "false-refusal") {
      post(loop(), refuse);
      return group_->propose(payload, &ignored_);
    }
    if (fault_ == "commits-alone" && raft_status().quorum_reachable == 0) {
      return commit_alone(Buffer(*payload), proposal);
    }
    group_->propose(payload, proposal);
  }
  void read_index(uint64_t timeout_ns, ReadDone* done) noexcept override {
    if (fault_ == "ignores-timeout") timeout_ns = 3'600'000'000'000;
    const bool unchecked = fault_ == "reads-blindly" || (fault_ == "stale-reads" && leads());
    if (!unchecked) return group_->read_index(timeout_ns, done);
    post(loop(), [done] { done->readable(ok_status()); });
  }
  void status(GroupStatus* out) noexcept override {
    group_->status(out);
    if (fault_ == "always-current") out->current_at_ns = loop()->now_ns();
    if (fault_ == "reuses-terms") out->term = 1;
    if (fault_ == "hides-failures" && out->role == GroupRole::failed) {
      out->role = GroupRole::follower;
    }
  }
  uint32_t replicas(ReplicaStatus* out, uint32_t capacity) noexcept override {
    return group_->replicas(out, fault_ == "ignores-capacity" && capacity == 0 ? 1 : capacity);
  }
  void transfer(uint32_t node_number, Completion* done) noexcept override {
    fault_ == "fakes-transfer" ? succeed(done) : group_->transfer(node_number, done);
  }
  void keep_leadership(uint64_t for_ns) noexcept override { group_->keep_leadership(for_ns); }
  void reconfigure(const ReplicaPlacement* replicas, uint32_t count,
                   Completion* done) noexcept override {
    // Not a fault: a plugin may refuse to change its replicas.
    if (fault_ == "fixed-replicas") {
      return post(loop(), [done] { done->complete(make_status(StatusCode::unsupported)); });
    }
    fault_ == "fakes-changes" ? succeed(done) : group_->reconfigure(replicas, count, done);
  }
  void stop(Completion* done) noexcept override {
    if (fault_ != "stops-early") return group_->stop(done);
    succeed(done);
    group_->stop(completion([keep = Ref<Group>::share(this)](Status) {}));
  }
  void set_quorums(uint32_t write_quorum, uint32_t read_quorum) noexcept override {
    if (fault_ != "ignores-write-quorum") group_->set_quorums(write_quorum, read_quorum);
  }

 private:
  struct IgnoredProposal final : Proposal {
    void resolved(ProposalOutcome, Status, uint64_t) noexcept override {}
  };

  Loop* loop() { return host_->loop(loop_index()); }
  GroupStatus raft_status() {
    GroupStatus status{};
    status.struct_size = sizeof(status);
    group_->status(&status);
    return status;
  }
  bool leads() { return raft_status().role == GroupRole::leader; }
  void succeed(Completion* done) {
    post(loop(), [done] { done->complete(ok_status()); });
  }
  // A replica that hears from no other one decides by itself.
  void commit_alone(const Buffer& payload, Proposal* proposal) {
    post(loop(), [this, payload, proposal] {
      const auto entry = std::make_shared<CommittedEntry>(
          CommittedEntry{machine_->applied().index + 1, raft_status().term,
                         host_->clock()->wall_ms(), payload.ref(), proposal});
      Completion* resolve = completion([entry, payload](Status) {
        entry->proposal->resolved(ProposalOutcome::committed, ok_status(), entry->index);
      });
      if (machine_->apply(entry.get(), 1, resolve).ok()) resolve->complete(ok_status());
    });
  }

  Host* const host_;
  const std::string fault_;
  StateMachine* const machine_;
  WrongMachine wrapper_;
  IgnoredProposal ignored_;
  Ref<Group> group_;
};

class WrongConsensus final : public PluginBase {
 public:
  using Create = Plugin* (*)(Host*, ErrorText*);

  WrongConsensus(Host* host, Create create, ErrorText* error)
      : PluginBase(host), unsynced_(host), face_(this) {
    if (const char* fault = host->config()->text("fault")) fault_ = fault;
    plugin_ = Ref<Plugin>::adopt(create(fault_ == "never-syncs" ? &unsynced_ : host, error));
    raft_ = query_interface<Consensus>(plugin_.get());
    expose(Consensus::kInterfaceId, &face_);
  }
  Status start(ErrorText* error) noexcept override {
    File* file = nullptr;
    if (fault_ == "wrong-home" && host()->files()->open("stray", kFileCreate, &file).ok()) {
      file->release();
    }
    return plugin_->start(error);
  }
  void drain(Completion* done) noexcept override { plugin_->drain(done); }
  void stop(Completion* done) noexcept override { plugin_->stop(done); }

 private:
  class Face final : public InterfaceOf<Consensus> {
   public:
    explicit Face(WrongConsensus* owner) : InterfaceOf(owner), owner_(owner) {}
    uint32_t loop_of(uint32_t group) noexcept override { return owner_->raft_->loop_of(group); }
    uint64_t replica_of(uint32_t group, ReplicaLog* left) noexcept override {
      return owner_->raft_->replica_of(group, left);
    }
    Status open_group(const GroupOptions* options, StateMachine* machine, Group** out,
                      ErrorText* error) noexcept override {
      if (owner_->fault_ == "hides-reason") return make_status(StatusCode::unsupported);
      auto group = make_ref<WrongGroup>(owner_->host(), owner_->fault_, *options, machine);
      const Status status = group->open(owner_->raft_.get(), options, error);
      if (status.ok()) *out = group.detach();
      return status;
    }
    void drop_group(uint32_t group, uint64_t replica_id, Completion* done) noexcept override {
      if (owner_->fault_ != "fakes-drops")
        return owner_->raft_->drop_group(group, replica_id, done);
      post(owner_->host()->loop(loop_of(group)), [done] { done->complete(ok_status()); });
    }

   private:
    WrongConsensus* const owner_;
  };

  std::string fault_;
  UnsyncedHost unsynced_;
  Ref<Plugin> plugin_;
  Ref<Consensus> raft_;
  Face face_;
};

}  // namespace
}  // namespace wrong

// It has Raft's name because its files are in Raft's directory.
GREY_PLUGIN_DESCRIPTOR(
    {.name = "raft",
     .version = "1.0.0",
     .license = "Apache-2.0",
     .summary = "For the tests of greyd-plugin-check",
     .kind = "consensus",
     .provides = {"grey.consensus/1"},
     .options = {
         {.name = "wraps", .type = "path", .documentation = "The file of the Raft plugin."},
         {.name = "fault", .type = "text", .documentation = "Fault to inject. None by default."}}});

grey::Plugin* grey_plugin_create(grey::Host* host, grey::ErrorText* error) {
  const char* path = host->config()->text("wraps");
  void* library = path ? ::dlopen(path, RTLD_NOW | RTLD_LOCAL) : nullptr;
  void* create = library ? ::dlsym(library, "grey_plugin_create") : nullptr;
  if (!create) {
    grey::set_error(error, "the option wraps must name the file of the Raft plugin");
    return nullptr;
  }
  return new wrong::WrongConsensus(host, reinterpret_cast<wrong::WrongConsensus::Create>(create),
                                   error);
}
