#include "backup/tail_replay.h"

#include <algorithm>
#include <utility>

#include "grey/glue/plugin.h"
#include "shard/revision.h"
#include "shard/txn_table.h"

namespace grey::kv {

void TailReplay::start(Loop* loop, Storage* engine, Group* group, uint32_t number,
                       const Topology& topology, Done done) {
  StorageView* base = nullptr;
  const Status status = engine->open_view(number, &base);
  if (!status.ok()) return done(status, {.group = number}, {});
  auto* replay =
      new TailReplay(loop, Ref<StorageView>::adopt(base), group, number, std::move(done));
  replay->machine_->set_floor_lead(topology.record.revisions.lead);
  replay->lineage_ = {topology.map.slots(number),
                      topology.map.phase(number) != GroupPhase::loading};
  replay->is_child_ = topology.map.parent_of(number) != 0;
  if (replay->is_child_) replay->machine_->set_child();
  replay->advance(status);
}

TailReplay::TailReplay(Loop* loop, Ref<StorageView> base, Group* group, uint32_t number, Done done)
    : loop_(loop),
      log_(query_interface<GroupLog>(group)),
      view_(make_ref<OverlayView>(std::move(base))),
      storage_(make_ref<OverlayStorage>(view_)),
      done_(std::move(done)) {
  GroupStatus status{};
  status.struct_size = sizeof(status);
  group->status(&status);
  copy_.group = number;
  copy_.timestamp_ms = log_ ? log_->last_timestamp_ms() : 0;
  view_->position(&copy_.index, &copy_.term);
  commit_index_ = std::max(status.commit_index, copy_.index);
  last_index_ = status.last_index;
  machine_.emplace(loop, storage_.get(), number, AppliedState{copy_.index, copy_.term},
                   static_cast<MachineObserver*>(this));
}

void TailReplay::advance(Status status) {
  if (!status.ok()) return finish(status, 0);
  view_->position(&copy_.index, &copy_.term);
  if (copy_.index >= last_index_) {
    storage_->submit_get(loop_, copy_.group, view_of(clock_key_), this);
  } else if (log_) {
    log_->read_after(copy_.index, copy_.term, this);
  } else {
    finish(make_status(StatusCode::busy, "the consensus plugin cannot read unapplied entries"), 0);
  }
}

void TailReplay::entries(Status status, const CommittedEntry* entries, uint32_t count) noexcept {
  if (status.ok() && count == 0)
    status = make_status(StatusCode::not_found, "the log was truncated");
  if (!status.ok()) return finish(status, 0);
  batch_.assign(entries, entries + count);
  payloads_.clear();
  for (CommittedEntry& entry : batch_) entry.payload = payloads_.emplace_back(entry.payload).ref();
  Completion* applied = completion([this](Status result) { advance(result); });
  status = machine_->apply(batch_.data(), count, applied);
  if (status.code != StatusCode::would_block) applied->complete(status);
}

void TailReplay::got(Status status, ByteView clock) noexcept {
  if (status.code == StatusCode::not_found) return read_lineage(0);  // no TTL was ever set
  ShardTime time = 0;
  if (status.ok()) status = decode_clock(clock, &time);
  status.ok() ? read_lineage(time) : finish(status, 0);
}

// From the view, because the machine loads its table only when it has something to apply.
void TailReplay::read_lineage(ShardTime time) {
  const auto loaded = [this, time](Status status, const TxnTable& table) {
    const Handover& handover = table.split.handover;
    const bool is_sealed = handover.phase == HandoverPhase::sealed;
    is_complete_ = !is_child_ || table.split.intake.complete;
    lineage_.inherited = table.split.intake.seal_revision;
    lineage_.revision = is_sealed ? handover.seal_revision
                                  : revision_at(copy_.term, copy_.index) + table.revision_offset;
    if (is_child_ || is_sealed || table.revision_offset != 0) copy_.lineage = lineage_;
    finish(status, time);
  };
  load_txn_table(
      [this](ScanRequest* request, ScanDone* page) { view_->submit_scan(loop_, request, page); },
      loaded);
}

void TailReplay::finish(Status status, ShardTime time) {
  copy_.readable = status.ok() && is_complete_;
  copy_.unconfirmed = copy_.index - std::min(copy_.index, commit_index_);
  // Posted, because the state machine may be the caller.
  const auto report = [this, status, time] {
    const Done done = std::move(done_);
    const StaleCopy copy = copy_;
    FencedView view{Ref<StorageView>::share(view_.get()), time};
    delete this;
    done(status, copy, std::move(view));
  };
  machine_->close(completion([this, report](Status) { post(loop_, report); }));
}

}  // namespace grey::kv
