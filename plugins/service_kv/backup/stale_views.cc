#include "backup/stale_views.h"

#include <utility>

#include "backup/tail_replay.h"
#include "layout/placement.h"
#include "runtime/loops.h"

namespace grey::kv {
namespace {

constexpr uint32_t kMaxReplayRetries = 25;

}  // namespace

StaleOffer StaleViews::poll(const FenceId& backup) {
  const uint64_t now_ns = scope_->now_ns();
  std::erase_if(preparations_, [now_ns](const auto& entry) {
    return !entry.second.running && now_ns - entry.second.polled_ns > FrozenViews::kLeaseNs;
  });
  Preparation& work = preparations_[backup];
  work.offer.backup = backup;
  work.polled_ns = now_ns;
  if (!work.running) scope_->spawn(advance(&work));
  return work.offer;
}

// Children come after their parent, so one or the other is found even while they split.
Async<> StaleViews::advance(Preparation* work) {
  if (work->offer.complete || !shared_->routers[0]->current_topology()) co_return;
  while (!scope_->stopping()) {
    const ShardMap& map = shared_->routers[0]->map();
    while (map.is_gone(work->group)) ++work->group;
    work->offer.complete = work->group >= map.groups();
    if (work->offer.complete) break;
    Router* home = shared_->routers[shared_->consensus->loop_of(work->group)].get();
    Replayed replayed;
    const FenceId backup = work->offer.backup;
    const auto start = [&] { return replay(home, work->group, backup, &replayed); };
    work->running = true;
    co_await in_scope(scope_->loop(), home->calls(), start);
    work->running = false;
    const Status status = replayed.status;
    const bool transient = status.code == StatusCode::busy || status.code == StatusCode::not_found;
    if (scope_->stopping() || (transient && ++work->retries <= kMaxReplayRetries)) break;
    if (!status.ok()) {
      log_line(shared_->host, LogLevel::warning, "cannot read shard ", shard_of_group(work->group),
               " for a stale backup: ", describe(status));
    }
    if (replayed.copy) work->offer.copies.push_back(*replayed.copy);
    work->retries = 0;
    ++work->group;
  }
}

Async<> StaleViews::replay(Router* home, uint32_t group, FenceId backup, Replayed* out) {
  ShardReplica* replica = home->replica(group);
  if (replica && home->map().is_gone(group)) co_return;
  StaleCopy copy{.group = group};
  if (!replica || replica->closing()) {
    out->status = make_status(StatusCode::busy);
  } else if (!replica->group()) {
    if (replica->problem().empty()) co_return;  // no replica here
    out->status = make_status(StatusCode::failed, "the replica is not open");
  } else if (shared_->corrupt->contains(group) ||
             replica->health().state() == RebuildState::rebuilding) {
    out->status =
        make_status(StatusCode::corruption, "the replica needs a rebuild or greyctl repair");
  } else {
    FencedView view{.view = {}, .generation = replica->health().generation(), .stale = true};
    out->status = co_await replay_tail(home, shared_->storage, replica->group(), &copy, &view);
    copy.outvoted = shared_->corrupt->contains(group, ReplicaMark::outvoted);
    // A replica without a single entry, or an incomplete child, is no evidence of missing keys.
    if (out->status.ok() && (copy.index == 0 || !copy.readable)) co_return;
    if (out->status.ok()) views_->fenced(group, backup, std::move(view));
  }
  assert(copy.readable == out->status.ok() && "only a copy with a view is offered as readable");
  out->copy = copy;
}

}  // namespace grey::kv
