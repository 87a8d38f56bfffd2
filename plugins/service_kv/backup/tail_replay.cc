#include "backup/tail_replay.h"

#include <algorithm>
#include <memory>
#include <vector>

#include "backup/open_txns.h"
#include "backup/overlay_storage.h"
#include "grey/glue/plugin.h"
#include "grey/group_log.h"
#include "runtime/engine_pages.h"
#include "shard/revision.h"
#include "shard/state_machine.h"
#include "shard/txn_table.h"

namespace grey::kv {
namespace {

struct TailObserver final : MachineObserver {
  void machine_changed() noexcept override {}
  void machine_applied(uint64_t) noexcept override {}
  void machine_failed(Status) noexcept override {}  // apply() reports it too
  void machine_sessions(const SessionCounts&) noexcept override {}
  void machine_timed(ShardTime) noexcept override {}
  void machine_fenced(const FenceId&, FencedView) noexcept override {}
};

// Awaits a read of the log, and keeps its entries until the next one.
struct TailBatch final : Awaited<Status>, LogEntriesDone {
  void entries(Status status, const CommittedEntry* read, uint32_t count) noexcept override {
    if (!status.ok()) return set(status);
    if (count == 0) return set(make_status(StatusCode::not_found, "the log was truncated"));
    kept.assign(read, read + count);
    payloads.clear();
    for (CommittedEntry& entry : kept) entry.payload = payloads.emplace_back(entry.payload).ref();
    set(status);
  }

  std::vector<CommittedEntry> kept;
  std::vector<Buffer> payloads;
};

Async<Status> apply_tail_batch(GroupLog* log, const StaleCopy* after, TailBatch* batch,
                               KvMachine* machine) {
  if (!log) {
    co_return make_status(StatusCode::busy, "the consensus plugin cannot read unapplied entries");
  }
  log->read_after(after->index, after->term, batch);
  TailBatch& read = *batch;
  Status status = co_await read;
  if (!status.ok()) co_return status;
  Awaited<Status> applied;
  Completion* done = completion(applied.callback());
  status = machine->apply(batch->kept.data(), static_cast<uint32_t>(batch->kept.size()), done);
  if (status.code != StatusCode::would_block) done->complete(status);
  co_return co_await applied;
}

Async<Status> read_view_time(Scope* scope, FencedView* view) {
  EnginePages clock(scope, view->view.get(), clock_key(), clock_key() + '\0');
  clock.retries_busy = false;
  co_await clock.next();
  if (clock.items().empty()) co_return clock.status();  // if ok, no TTL was ever set
  co_return decode_clock(clock.items().front().value, &view->time);
}

// From the view, because the machine loads its table only when it has something to apply.
Async<Status> read_lineage(Loop* loop, StorageView* view, const ShardMap* map, StaleCopy* copy) {
  TxnTable table;
  const Status status = co_await load_view_txns(loop, view, &table);
  const Handover& handover = table.split.handover;
  const bool is_sealed = handover.phase == HandoverPhase::sealed;
  const bool is_child = map->parent_of(copy->group) != 0;
  StaleLineage lineage{map->slots(copy->group), map->phase(copy->group) != GroupPhase::loading};
  lineage.inherited = table.split.intake.seal_revision;
  lineage.revision = is_sealed ? handover.seal_revision
                               : revision_at(copy->term, copy->index) + table.revision_offset;
  if (is_child || is_sealed || table.revision_offset != 0) copy->lineage = lineage;
  copy->readable = status.ok() && (!is_child || table.split.intake.complete);
  co_return status;
}

}  // namespace

Async<Status> replay_tail(Router* router, Storage* engine, Group* group, StaleCopy* copy,
                          FencedView* result) {
  StorageView* base = nullptr;
  Status status = engine->open_view(copy->group, &base);
  if (!status.ok()) co_return status;
  Loop* loop = router->own_loop();
  const std::shared_ptr<const Topology> topology = router->current_topology();
  const auto log = query_interface<GroupLog>(group);
  const auto view = make_ref<OverlayView>(Ref<StorageView>::adopt(base));
  const auto storage = make_ref<OverlayStorage>(view);
  result->view = Ref<StorageView>::share(view.get());
  GroupStatus at_start{};  // so that the replay ends while the log grows
  at_start.struct_size = sizeof(at_start);
  group->status(&at_start);
  copy->timestamp_ms = log ? log->last_timestamp_ms() : 0;
  view->position(&copy->index, &copy->term);
  const uint64_t commit_index = std::max(at_start.commit_index, copy->index);

  TailObserver observer;
  TailBatch batch;
  const auto machine = std::make_unique<KvMachine>(
      loop, storage.get(), copy->group, AppliedState{copy->index, copy->term}, &observer);
  machine->set_floor_lead(topology->record.revisions.lead);
  if (topology->map.parent_of(copy->group) != 0) machine->set_child();
  while (status.ok() && copy->index < at_start.last_index) {
    status = co_await apply_tail_batch(log.get(), copy, &batch, machine.get());
    if (status.ok()) view->position(&copy->index, &copy->term);
  }
  copy->unconfirmed = copy->index - std::min(copy->index, commit_index);
  if (status.ok()) status = co_await read_view_time(router->calls(), result);
  if (status.ok()) status = co_await read_lineage(loop, view.get(), &topology->map, copy);

  Awaited<Status> closed;
  machine->close(completion(closed.callback()));
  (void)co_await closed;
  co_await router->calls()->yield();  // the machine, which is destroyed next, may be the caller
  co_return status;
}

}  // namespace grey::kv
