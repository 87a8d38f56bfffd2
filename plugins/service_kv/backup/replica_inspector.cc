#include "backup/replica_inspector.h"

#include <string>

#include "backup/salvage_view.h"
#include "backup/verify_ledger.h"
#include "backup/view_export.h"
#include "layout/placement.h"

namespace grey::kv {
namespace {

constexpr uint64_t kCheckedByteNs = 15;  // 64 MiB/s, like the digest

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

ReplicaInspector::ReplicaInspector(RouterShared* shared, uint32_t group, uint64_t run)
    : shared_(shared),
      group_(group),
      run_(run),
      router_(shared->routers[shared->consensus->loop_of(group)].get()),
      replica_(router_->replica(group)),
      generation_(replica_ ? replica_->health().generation() : 0),
      integrity_(query_interface<StorageIntegrity>(shared->storage)) {}

// A result says nothing once the replica has been removed or rebuilt.
bool ReplicaInspector::same_replica() const {
  return replica_ && replica_->group() && !replica_->closing() &&
         replica_->health().generation() == generation_ &&
         (!view_.view || replica_->health().is_current(view_));
}

Async<> ReplicaInspector::inspect(InspectionStep step, const FencedView* view, Inspection* result) {
  if (view) view_ = *view;
  const ViewPageStatus status = co_await run_step(step, result);
  result->digest.status = status;
  result->detailed = step != InspectionStep::digest;
  result->corrupt = status == ViewPageStatus::failed && shared_->corrupt->contains(group_);
  if (replica_ && replica_->group()) add_membership(*replica_, result);
}

Async<ViewPageStatus> ReplicaInspector::run_step(InspectionStep step, Inspection* result) {
  if (shared_->corrupt->contains(group_)) co_return ViewPageStatus::failed;
  const bool differs = step == InspectionStep::report || step == InspectionStep::outvote;
  const bool needs_view = !differs && step != InspectionStep::clear;
  if ((needs_view && !view_.view) || !same_replica()) co_return ViewPageStatus::missing;
  if (differs) {
    replica_->health().found_different(step == InspectionStep::outvote);
  } else if (step == InspectionStep::clear) {
    replica_->health().found_equal();
  } else if (step == InspectionStep::replace) {
    result->confirmed = co_await replace();
  } else {
    if (integrity_ || step == InspectionStep::confirm) {
      const ViewPageStatus checked = co_await check_engine();
      result->confirmed = checked == ViewPageStatus::ok;
      if (!result->confirmed || step == InspectionStep::confirm) co_return checked;
    }
    co_return co_await take_digest(view_.view, &result->digest);
  }
  co_return ViewPageStatus::ok;
}

Async<> ReplicaInspector::scrub() {
  if (!same_replica()) co_return;
  const auto is_suspect = [this] { return integrity_ && integrity_->is_corrupt(group_); };
  if (is_suspect() && !shared_->corrupt->contains(group_)) {
    failed(make_status(StatusCode::corruption, "found by the storage engine"));
    co_return;
  }
  if (integrity_) {
    const ViewPageStatus checked = co_await check_engine();
    if (checked != ViewPageStatus::ok) co_return;
  }
  StorageView* view = nullptr;
  if (const Status opened = shared_->storage->open_view(group_, &view); !opened.ok()) {
    failed(opened);
    co_return;
  }
  ViewDigest digest;
  const ViewPageStatus read = co_await take_digest(Ref<StorageView>::adopt(view), &digest);
  if (read == ViewPageStatus::ok && !is_suspect()) replica_->health().passed_check();
}

Async<> ReplicaInspector::save() {
  const uint32_t shard = shard_of_group(group_);
  StorageView* base = nullptr;
  Status status = same_replica() ? shared_->storage->open_view(group_, &base)
                                 : make_status(StatusCode::cancelled);
  std::string where;
  if (status.ok()) {
    const auto readable = make_ref<SalvageView>(Ref<StorageView>::adopt(base));
    const FencedView view{Ref<StorageView>::share(readable.get()), replica_->machine()->time()};
    const bool differs = shared_->corrupt->contains(group_, ReplicaMark::differs);
    const ExportKind kind = differs ? ExportKind::differing : ExportKind::corrupt;
    status = co_await export_view(router_, view, shard, kind, &where);
    where += " in the data directory (" + readable->summary() + ")";
  }
  if (!replica_ || !replica_->health().copy_ended(status)) co_return;
  if (status.ok()) {
    log_line(shared_->host, LogLevel::warning, "shard ", shard,
             ": before replacing the replica, saved its readable keys to ", where);
  } else {
    log_line(shared_->host, LogLevel::error, "shard ", shard,
             ": replacing the replica without a saved copy: ", describe(status));
  }
}

Async<> ReplicaInspector::yield_leadership() {
  if (same_replica()) replica_->health().yield_leadership();
  co_return;
}

Async<Status> ReplicaInspector::check_in_steps(StorageVerifyRuns* runs) {
  Scope* scope = router_->calls();
  while (same_replica() && !scope->stopping()) {
    const uint64_t began_ns = scope->now_ns();
    uint64_t bytes = 0;
    Awaited<Status> checked;
    runs->submit_verify_step(router_->own_loop(), group_, run_, &bytes,
                             completion(checked.callback()));
    const Status status = co_await checked;
    if (!status.ok() || bytes == 0) co_return status;
    // A coordinator of release 0.4.0 would not wait long enough for a large shard.
    if (router_->current_topology()->control->cluster.level < kVerifyProgressLevel) continue;
    co_await scope->sleep_until(began_ns + bytes * kCheckedByteNs);
  }
  co_return make_status(StatusCode::busy);
}

// Checks the whole engine if it cannot check one partition.
Async<Status> ReplicaInspector::check_at_once(ErrorText* error) {
  Awaited<Status> checked;
  Completion* done = completion(checked.callback());
  if (integrity_) {
    integrity_->submit_verify_partition(router_->own_loop(), group_, done);
  } else {
    shared_->storage->submit_verify(router_->own_loop(), error, done);
  }
  co_return co_await checked;
}

Async<ViewPageStatus> ReplicaInspector::check_engine() {
  ErrorText error = empty_error_text();
  const auto runs = query_interface<StorageVerifyRuns>(shared_->storage);
  Status status = ok_status();
  if (integrity_ && runs && run_ != 0) {
    status = co_await check_in_steps(runs.get());
  } else {
    status = co_await check_at_once(&error);
  }
  if (!same_replica()) co_return ViewPageStatus::missing;
  if (status.ok()) co_return ViewPageStatus::ok;
  if (integrity_ || !is_data_fault(status)) co_return failed(status);
  // The fault may be in any partition, so none is marked.
  log_line(shared_->host, LogLevel::error, "the storage engine is corrupt: ", error.text,
           ". Stop this node and run greyctl repair");
  co_return ViewPageStatus::failed;
}

Async<ViewPageStatus> ReplicaInspector::take_digest(Ref<StorageView> view, ViewDigest* out) {
  ViewDigest digest;
  const Status status = co_await digest_view(router_->calls(), view.get(), &digest);
  if (!status.ok() || !same_replica()) co_return failed(status);
  *out = digest;
  co_return ViewPageStatus::ok;
}

// True: the rebuild has begun.
Async<bool> ReplicaInspector::replace() {
  replica_->health().found_different(true);
  const uint32_t shard = shard_of_group(group_);
  std::string path;
  const Status status = co_await export_view(router_, view_, shard, ExportKind::differing, &path);
  const bool rebuilds = status.ok() && same_replica() && replica_->health().replace();
  log_line(shared_->host, LogLevel::error, "shard ", shard,
           ": the replica on this node differs from the majority and is ",
           rebuilds ? "being rebuilt" : "kept", "; saving its data to ", path,
           " in the data directory: ", describe(status));
  co_return rebuilds;
}

ViewPageStatus ReplicaInspector::failed(Status status) {
  if (!same_replica()) return ViewPageStatus::missing;
  replica_->health().report(status);
  return status_of(status.code);
}

}  // namespace grey::kv
