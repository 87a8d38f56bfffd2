#include "backup/stale_views.h"

#include <utility>

#include "backup/tail_replay.h"
#include "layout/placement.h"

namespace grey::kv {
namespace {

constexpr uint32_t kMaxReplayRetries = 25;

}  // namespace

StaleOffer StaleViews::poll(const FenceId& backup) {
  const uint64_t now_ns = shared_->host->loop(0)->now_ns();
  std::erase_if(preparations_, [now_ns](const auto& entry) {
    return !entry.second.running && now_ns - entry.second.polled_ns > FrozenViews::kLeaseNs;
  });
  Preparation& work = preparations_[backup];
  work.offer.backup = backup;
  work.polled_ns = now_ns;
  if (!work.running) advance(&work);
  return work.offer;
}

// Children come after their parent, so one or the other is found even while they split.
void StaleViews::advance(Preparation* work) {
  if (work->offer.complete || !shared_->routers[0]->current_topology()) return;
  const ShardMap& map = shared_->routers[0]->map();
  while (map.is_gone(work->group)) ++work->group;
  work->offer.complete = work->group >= map.groups();
  if (work->offer.complete || stopped_) return;
  work->running = true;
  ++running_;
  Router* home = shared_->routers[shared_->consensus->loop_of(work->group)].get();
  post(home->own_loop(),
       [this, home, work, backup = work->offer.backup] { replay(work, backup, home); });
}

void StaleViews::replay(Preparation* work, const FenceId& backup, Router* home) {
  const uint32_t group = work->group;  // constant while the work is running
  const auto report = [this, work](Status status, std::optional<StaleCopy> copy) {
    post(shared_->host->loop(0), [this, work, status, copy] { replayed(work, status, copy); });
  };
  ShardReplica* replica = home->replica(group);
  if (replica && home->map().is_gone(group)) return report(ok_status(), std::nullopt);
  if (!replica || replica->closing()) {
    return report(make_status(StatusCode::busy), StaleCopy{.group = group});
  }
  if (!replica->group()) {
    if (replica->problem().empty()) return report(ok_status(), std::nullopt);  // no replica here
    return report(make_status(StatusCode::failed, "the replica is not open"),
                  StaleCopy{.group = group});
  }
  if (shared_->corrupt->contains(group) || replica->health().state() == RebuildState::rebuilding) {
    return report(
        make_status(StatusCode::corruption, "the replica needs a rebuild or greyctl repair"),
        StaleCopy{.group = group});
  }
  const uint64_t generation = replica->health().generation();
  TailReplay::start(
      home->own_loop(), shared_->storage, replica->group(), group, *home->current_topology(),
      [this, backup, report, generation](Status status, StaleCopy copy, FencedView view) {
        copy.outvoted = shared_->corrupt->contains(copy.group, ReplicaMark::outvoted);
        view.generation = generation;
        view.stale = true;
        // A replica without a single entry, or an incomplete child, is no evidence of missing keys.
        const bool blank = status.ok() && (copy.index == 0 || !copy.readable);
        if (status.ok() && !blank) views_->fenced(copy.group, backup, std::move(view));
        view = {};  // the engine may stop after the report
        report(status, blank ? std::nullopt : std::optional(copy));
      });
}

void StaleViews::replayed(Preparation* work, Status status, const std::optional<StaleCopy>& copy) {
  work->running = false;
  if (--running_ == 0 && stopped_) return stopped_();
  const bool transient = status.code == StatusCode::busy || status.code == StatusCode::not_found;
  if (transient && ++work->retries <= kMaxReplayRetries) return;
  if (!status.ok()) {
    log_line(shared_->host, LogLevel::warning, "cannot read shard ", shard_of_group(work->group),
             " for a stale backup: ", describe(status));
  }
  if (copy) work->offer.copies.push_back(*copy);
  work->retries = 0;
  ++work->group;
  advance(work);
}

void StaleViews::stop(std::function<void()> done) {
  stopped_ = std::move(done);
  if (running_ == 0) stopped_();
}

}  // namespace grey::kv
