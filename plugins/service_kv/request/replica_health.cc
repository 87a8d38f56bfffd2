#include "request/replica_health.h"

#include <algorithm>
#include <vector>

#include "shard/txn_steps.h"

namespace grey::kv {
namespace {

constexpr uint64_t kCopyRetryNs = 20'000'000'000;
constexpr uint32_t kYieldSeconds = 5;  // between attempts, because a failing one delays writes

}  // namespace

void ReplicaHealth::attach(Group* group, KvMachine* machine) {
  replica_ = group;
  machine_ = machine;
  rebuild_ = query_interface<GroupRebuild>(group);
  if (machine->applied().index == 0) forget();  // an offline repair has emptied the engine
  if (marked(ReplicaMark::corrupt)) begin_rebuild(Fault::unreadable);
  if (marked(ReplicaMark::replacing)) replace();
}

void ReplicaHealth::detach() {
  ++generation_;
  replica_ = nullptr;
  machine_ = nullptr;
  rebuild_ = {};
  fault_ = Fault::none;
  reset_copy();
}

void ReplicaHealth::forget() {
  marks_->remove(group_, "was removed");
  clear_difference();
}

void ReplicaHealth::update() {
  if (fault_ == Fault::none || state() != RebuildState::intact) return;
  fault_ = Fault::none;
  marks_->remove(group_, "was rebuilt from an intact replica");
}

void ReplicaHealth::report(Status status) {
  if (!machine_ || !is_data_fault(status)) return;
  marks_->add(group_, status);
  begin_rebuild(Fault::unreadable);
}

void ReplicaHealth::passed_check() {
  if (fault_ != Fault::unreadable || !cancel_rebuild()) return;
  marks_->remove(group_, "is readable again and has passed a complete check");
  machine_->retry_reads();
}

void ReplicaHealth::found_different(bool from_majority) {
  marks_->set(group_, ReplicaMark::differs, true);
  if (from_majority) marks_->set(group_, ReplicaMark::outvoted, true);
}

// If the majority was lost during a replacement, nothing else returns this replica to service.
void ReplicaHealth::found_equal() {
  if (fault_ == Fault::none || (!marked(ReplicaMark::corrupt) && cancel_rebuild())) {
    clear_difference();
  }
}

bool ReplicaHealth::replace() {
  if (!rebuild_) return false;
  marks_->set(group_, ReplicaMark::replacing, true);
  begin_rebuild(Fault::outvoted);
  return true;
}

void ReplicaHealth::yield_leadership() {
  if (!replica_) return;
  GroupStatus status{};
  status.struct_size = sizeof(status);
  replica_->status(&status);
  seconds_leading_ = status.role == GroupRole::leader ? seconds_leading_ + 1 : 0;
  if (seconds_leading_ % kYieldSeconds != 1) return;
  std::vector<ReplicaStatus> peers(status.replica_count);
  replica_->replicas(peers.data(), status.replica_count);
  const auto can_lead = [this](const ReplicaStatus& peer) {
    return peer.node_number != host_->topology().own_number && peer.role == ReplicaRole::voter &&
           peer.progress == ReplicaProgress::replicate;
  };
  if (std::ranges::any_of(peers, can_lead)) replica_->transfer(0, completion([](Status) {}));
}

bool ReplicaHealth::may_send_snapshot() const {
  return !marked(ReplicaMark::outvoted) || seconds_leading_ > 3 * kYieldSeconds;
}

bool ReplicaHealth::prepare_install() {
  if (copy_ != Copy::none) return copy_ == Copy::ended;
  if (group_ == kControlGroup || fault_ == Fault::outvoted) return true;
  if (fault_ == Fault::none && !marked(ReplicaMark::differs)) return true;
  if (copy_retry_until_ns_ == 0) copy_retry_until_ns_ = host_->loop()->now_ns() + kCopyRetryNs;
  copy_ = Copy::running;
  host_->save_replica(group_);
  return false;
}

bool ReplicaHealth::copy_ended(Status status) {
  const bool transient = status.code == StatusCode::busy || status.code == StatusCode::expired;
  const bool again = status.code == StatusCode::cancelled ||
                     (transient && host_->loop()->now_ns() < copy_retry_until_ns_);
  const bool was_reset = copy_retry_until_ns_ == 0;
  copy_ = again || was_reset ? Copy::none : Copy::ended;
  return !again;
}

void ReplicaHealth::installed() {
  ++generation_;
  clear_difference();
}

void ReplicaHealth::clear_difference() {
  for (const auto mark : {ReplicaMark::replacing, ReplicaMark::outvoted, ReplicaMark::differs}) {
    marks_->set(group_, mark, false);
  }
  seconds_leading_ = 0;
  reset_copy();
}

void ReplicaHealth::reset_copy() {
  if (copy_ == Copy::ended) copy_ = Copy::none;
  copy_retry_until_ns_ = 0;
}

// False: a snapshot is already being received.
bool ReplicaHealth::cancel_rebuild() {
  if (rebuild_) {
    rebuild_->mark_intact();
    if (state() != RebuildState::intact) return false;
  }
  fault_ = Fault::none;
  reset_copy();
  return true;
}

void ReplicaHealth::begin_rebuild(Fault fault) {
  if (fault_ != Fault::outvoted) fault_ = fault;
  if (rebuild_) rebuild_->mark_corrupt();
}

RebuildState ReplicaHealth::state() const {
  if (fault_ == Fault::none) return RebuildState::intact;
  return rebuild_ ? rebuild_->state() : RebuildState::no_source;
}

// A resolve reads its watched keys, but refusing it would keep them locked.
bool ReplicaHealth::can_apply(ByteView entry) const {
  if (fault_ == Fault::none) return true;
  return state() != RebuildState::stalled &&
         ((machine_ && machine_->is_blind_put(entry)) || is_fence(entry) ||
          has_type(entry, CommandType::time) || has_type(entry, CommandType::close_journal) ||
          is_txn_list(entry));
}

const char* ReplicaHealth::problem() const {
  if (fault_ == Fault::outvoted) {
    return "the replica differs from the majority and is being rebuilt; a copy of its data is in "
           "the quarantine directory. If this persists, run greyctl cluster verify";
  }
  switch (state()) {
    case RebuildState::intact:
      break;
    case RebuildState::rebuilding:
      return "the replica is corrupt or unreadable and is rebuilt once an intact replica leads; "
             "check the node's disk, and if this persists, its log and greyctl repair";
    case RebuildState::no_source:
      return "the replica is corrupt and no intact replica is reachable, so it serves only "
             "readable keys and plain puts; start the other nodes, or stop this node and run "
             "greyctl repair";
    case RebuildState::stalled:
      return "the replica is corrupt, cannot apply its log, and no intact replica is reachable, "
             "so it serves only stale reads; start the other nodes, or stop this node and run "
             "greyctl repair";
  }
  const bool differs = machine_ && marked(ReplicaMark::differs);
  return differs ? "the replica differs from other replicas; run greyctl cluster verify" : "";
}

}  // namespace grey::kv
