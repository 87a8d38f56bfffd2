#include "request/replica_health.h"

namespace grey::kv {

void ReplicaHealth::attach(Group* group, KvMachine* machine) {
  machine_ = machine;
  rebuild_ = query_interface<GroupRebuild>(group);
  if (machine->applied().index == 0) forget();  // an offline repair has emptied the engine
  if (marks_->contains(group_)) begin_rebuild(Fault::unreadable);
}

void ReplicaHealth::detach() {
  ++generation_;
  machine_ = nullptr;
  rebuild_ = {};
  fault_ = Fault::none;
  differs_ = false;
}

void ReplicaHealth::forget() {
  marks_->remove(group_, "was removed");
}

void ReplicaHealth::update() {
  if (fault_ == Fault::none || state() != RebuildState::intact) return;
  fault_ = Fault::none;
  differs_ = false;
  ++generation_;
  marks_->remove(group_, "was rebuilt from an intact replica");
}

void ReplicaHealth::report(Status status) {
  if (!machine_ || !is_data_fault(status)) return;
  marks_->add(group_, status);
  begin_rebuild(Fault::unreadable);
}

void ReplicaHealth::passed_check() {
  if (fault_ != Fault::unreadable) return;
  if (rebuild_) {
    rebuild_->mark_intact();
    if (state() != RebuildState::intact) return;
  }
  fault_ = Fault::none;
  marks_->remove(group_, "is readable again and has passed a complete check");
  machine_->retry_reads();
}

bool ReplicaHealth::replace() {
  if (!rebuild_) return false;
  begin_rebuild(Fault::outvoted);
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

bool ReplicaHealth::can_apply(ByteView entry) const {
  if (fault_ == Fault::none) return true;
  return state() != RebuildState::stalled &&
         (is_plain_put(entry) || is_fence(entry) || is_time(entry));
}

bool ReplicaHealth::is_current(const FencedView& view) const {
  AppliedState position{};
  view.view->position(&position.index, &position.term);
  return machine_ && position.index > machine_->base_index();
}

const char* ReplicaHealth::problem() const {
  if (fault_ == Fault::outvoted) {
    return "the replica differs from the majority and is being rebuilt; a copy of its data is in "
           "the quarantine directory";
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
  return differs_ ? "the replica differs from other replicas; run greyctl cluster verify" : "";
}

}  // namespace grey::kv
