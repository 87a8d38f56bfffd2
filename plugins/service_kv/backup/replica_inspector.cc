#include "backup/replica_inspector.h"

#include <utility>

#include "backup/salvage_view.h"
#include "backup/view_export.h"
#include "layout/placement.h"

namespace grey::kv {
namespace {

void add_membership(const ShardReplica& local, Inspection* out) {
  Group* group = local.group();
  GroupStatus status{};
  status.struct_size = sizeof(status);
  group->status(&status);
  if (status.role == GroupRole::removed) return;
  KvMachine* machine = local.machine();
  out->applied_revision = machine->position() - machine->applied().index + status.applied_index;
  out->configuration_index = status.configuration_index;
  std::vector<ReplicaStatus> replicas(status.replica_count);
  group->replicas(replicas.data(), status.replica_count);
  for (const ReplicaStatus& replica : replicas) {
    if (replica.role != ReplicaRole::learner) out->voters.push_back(replica.node_number);
  }
}

}  // namespace

ReplicaInspector::ReplicaInspector(RouterShared* shared, uint32_t group,
                                   const std::atomic<bool>* stop, Done done)
    : shared_(shared),
      group_(group),
      stop_(stop),
      done_(std::move(done)),
      router_(shared->routers[shared->consensus->loop_of(group)].get()),
      replica_(router_->replica(group)),
      generation_(replica_ ? replica_->health().generation() : 0),
      integrity_(query_interface<StorageIntegrity>(shared->storage)) {}

// A result says nothing once the replica has been removed or rebuilt.
bool ReplicaInspector::same_replica() const {
  return replica_ && replica_->group() && !replica_->closing() &&
         replica_->health().generation() == generation_ &&
         (scrubbing_ || !view_.view || replica_->health().is_current(view_));
}

void ReplicaInspector::inspect(InspectionStep step, const FencedView* view) {
  result_.detailed = step != InspectionStep::digest;
  if (shared_->corrupt->contains(group_)) return finish(ViewPageStatus::failed);
  if (view) view_ = *view;
  const bool needs_view = step != InspectionStep::report && step != InspectionStep::outvote &&
                          step != InspectionStep::clear;
  if ((needs_view && !view) || !same_replica()) return finish(ViewPageStatus::missing);
  switch (step) {
    case InspectionStep::digest:
    case InspectionStep::compare:
      return check_engine(false, [this] { take_digest(); });
    case InspectionStep::confirm:
      return check_engine(true, [this] { finish(ViewPageStatus::ok); });
    case InspectionStep::report:
    case InspectionStep::outvote:
      replica_->health().found_different(step == InspectionStep::outvote);
      return finish(ViewPageStatus::ok);
    case InspectionStep::clear:
      replica_->health().found_equal();
      return finish(ViewPageStatus::ok);
    case InspectionStep::replace:
      return replace();
  }
}

void ReplicaInspector::scrub() {
  scrubbing_ = true;
  if (!same_replica()) return finish(ViewPageStatus::missing);
  if (integrity_ && integrity_->is_corrupt(group_) && !shared_->corrupt->contains(group_)) {
    return failed(make_status(StatusCode::corruption, "found by the storage engine"));
  }
  check_engine(false, [this] {
    StorageView* view = nullptr;
    const Status status = shared_->storage->open_view(group_, &view);
    if (!status.ok()) return failed(status);
    view_.view = Ref<StorageView>::adopt(view);
    take_digest();
  });
}

void ReplicaInspector::save() {
  StorageView* base = nullptr;
  const Status opened = same_replica() ? shared_->storage->open_view(group_, &base)
                                       : make_status(StatusCode::cancelled);
  if (!opened.ok()) return saved(opened, "");
  const auto readable = make_ref<SalvageView>(Ref<StorageView>::adopt(base));
  view_ = {Ref<StorageView>::share(readable.get()), replica_->machine()->time(), generation_};
  const bool differs = shared_->corrupt->contains(group_, ReplicaMark::differs);
  export_view(router_, view_, shard_of_group(group_),
              differs ? ExportKind::differing : ExportKind::corrupt, stop_,
              [this, self = shared_from_this(), view = readable.get()](Status status,
                                                                       const std::string& path) {
                saved(status, path + " in the data directory (" + view->summary() + ")");
              });
}

void ReplicaInspector::saved(Status status, const std::string& where) {
  if (replica_ && replica_->health().copy_ended(status)) {
    if (status.ok()) {
      log_line(shared_->host, LogLevel::warning, "shard ", shard_of_group(group_),
               ": before replacing the replica, saved its readable keys to ", where);
    } else {
      log_line(shared_->host, LogLevel::error, "shard ", shard_of_group(group_),
               ": replacing the replica without a saved copy: ", describe(status));
    }
  }
  finish(ViewPageStatus::ok);
}

void ReplicaInspector::yield_leadership() {
  if (same_replica()) replica_->health().yield_leadership();
  finish(ViewPageStatus::ok);
}

void ReplicaInspector::check_engine(bool required, std::function<void()> next) {
  if (!integrity_ && !required) return next();
  Completion* checked =
      completion([this, self = shared_from_this(), next = std::move(next)](Status status) {
        if (!same_replica()) return finish(ViewPageStatus::missing);
        result_.confirmed = status.ok();
        if (status.ok()) return next();
        if (integrity_ || !is_data_fault(status)) return failed(status);
        // The fault may be in any partition, so none is marked.
        log_line(shared_->host, LogLevel::error, "the storage engine is corrupt: ", error_.text,
                 ". Stop this node and run greyctl repair");
        finish(ViewPageStatus::failed);
      });
  if (integrity_) return integrity_->submit_verify_partition(router_->own_loop(), group_, checked);
  shared_->storage->submit_verify(router_->own_loop(), &error_, checked);
}

void ReplicaInspector::take_digest() {
  digest_view(router_->own_loop(), view_.view, stop_,
              [this, self = shared_from_this()](Status status, const ViewDigest& digest) {
                if (!status.ok() || !same_replica()) return failed(status);
                result_.digest = digest;
                const bool suspect = integrity_ && integrity_->is_corrupt(group_);
                if (scrubbing_ && !suspect) replica_->health().passed_check();
                finish(ViewPageStatus::ok);
              });
}

void ReplicaInspector::replace() {
  replica_->health().found_different(true);
  const uint32_t shard = shard_of_group(group_);
  export_view(router_, view_, shard, ExportKind::differing, stop_,
              [this, self = shared_from_this(), shard](Status status, const std::string& path) {
                result_.confirmed = status.ok() && same_replica() && replica_->health().replace();
                log_line(shared_->host, LogLevel::error, "shard ", shard,
                         ": the replica on this node differs from the majority and is ",
                         result_.confirmed ? "being rebuilt" : "kept", "; saving its data to ",
                         path, " in the data directory: ", describe(status));
                finish(ViewPageStatus::ok);
              });
}

void ReplicaInspector::failed(Status status) {
  if (!same_replica()) return finish(ViewPageStatus::missing);
  replica_->health().report(status);
  finish(status_of(status.code));
}

void ReplicaInspector::finish(ViewPageStatus status) {
  view_ = {};
  integrity_ = {};
  result_.digest.status = status;
  result_.corrupt = status == ViewPageStatus::failed && shared_->corrupt->contains(group_);
  if (replica_ && replica_->group()) add_membership(*replica_, &result_);
  done_(result_);
}

}  // namespace grey::kv
