#include "watch/area_directory.h"

#include <algorithm>

#include "layout/placement.h"

namespace grey::kv {
namespace {

constexpr uint64_t kRenewalsPerRetention = 4;
constexpr uint64_t kForgetRenewalsNs = 100'000'000;
constexpr uint64_t kTouchTimeoutNs = 4'000'000'000;

// Empty: the area must be created first.
std::optional<AreaChoice> choose_area(const std::string& area, std::optional<HistoryPosition> since,
                                      const ReceivedPage& page) {
  if (page.code != KvCode::ok) return AreaChoice{page.code, page.message};
  const WatchPage& head = page.head;
  const HistoryPosition start = since.value_or(head.through);
  // The shard has never been there, so the token is from data that no longer exists.
  if (start > head.through) return AreaChoice{kCompacted};
  const uint64_t current_at_ns = start == head.through ? page.current_at_ns : 0;
  if (head.own_area && *head.own_area <= start) {
    return AreaChoice{KvCode::ok, "", area, start, current_at_ns};
  }
  if (head.catch_all_area && *head.catch_all_area <= start && (since || head.areas_full)) {
    return AreaChoice{KvCode::ok, "", "", start, current_at_ns};
  }
  return since ? std::optional(AreaChoice{kCompacted}) : std::nullopt;
}

// Each split halves its shard's share, and leaves those of other shards alone.
uint64_t share_of_history(uint64_t bytes, const Topology& topology, uint32_t group) {
  const ShardMap& map = topology.map;
  for (; map.parent_of(group) != 0; group = map.parent_of(group)) bytes /= 2;
  return bytes / topology.control->cluster.shards;
}

}  // namespace

void AreaDirectory::find(const AreaKey& key, std::optional<HistoryPosition> since,
                         uint64_t deadline_ns, Done done) {
  forget_old_renewals();
  const auto [queue, idle] = queued_.try_emplace(key);
  // The waiters of watches that were released meanwhile no longer count against the limit.
  if (queue->second.size() > shared_->max_watches) {
    return router_->calls()->soon([done = std::move(done)] { done({KvCode::busy}); });
  }
  queue->second.push_back({since, deadline_ns, std::move(done)});
  if (idle) ask_next(key);
}

void AreaDirectory::ask_next(const AreaKey& key) {
  Waiters waiters = std::exchange(queued_.at(key), {});
  if (waiters.empty()) {
    queued_.erase(key);
    return;
  }
  const uint64_t deadline_ns =
      std::ranges::max_element(waiters, {}, &Waiter::deadline_ns)->deadline_ns;
  reader_->read(OperationKind::watch_start, key.first, {key.second, {key.second}}, deadline_ns,
                [this, key, waiters = std::move(waiters)](const ReceivedPage& page) {
                  answered(key, waiters, page);
                });
}

void AreaDirectory::answered(const AreaKey& key, const Waiters& waiters, const ReceivedPage& page) {
  Waiters uncovered;
  for (const Waiter& waiter : waiters) {
    const std::optional<AreaChoice> choice = choose_area(key.second, waiter.since, page);
    // The shard's next entry would remove an area that has long been unused.
    const bool must_renew = choice && choice->code == KvCode::ok && !waiter.since &&
                            !renewed_ns_.contains(key) &&
                            !renewed_ns_.contains({key.first, choice->area});
    choice && !must_renew ? waiter.done(*choice) : uncovered.push_back(waiter);
  }
  uncovered.empty() ? ask_next(key) : create(key, std::move(uncovered));
}

void AreaDirectory::create(const AreaKey& key, Waiters waiters) {
  const uint64_t deadline_ns =
      std::ranges::max_element(waiters, {}, &Waiter::deadline_ns)->deadline_ns;
  send_area(key, deadline_ns, [this, key, waiters = std::move(waiters)](const Operation& answer) {
    // Opening a watch is a read to its client, whatever became of this write.
    const bool unavailable =
        answer.code == KvCode::read_only || answer.code == KvCode::unknown_outcome;
    if (answer.code == KvCode::ok) renewed_ns_[key] = router_->own_loop()->now_ns();
    for (const Waiter& waiter : waiters) {
      answer.code == KvCode::ok ? queued_.at(key).push_back(waiter)
                                : waiter.done({unavailable ? KvCode::no_quorum : answer.code});
    }
    ask_next(key);
  });
}

void AreaDirectory::keep(const AreaKey& key, bool is_polled) {
  const ShardMap& map = router_->map();
  if (!map.has_ended(group_of_shard(key.first))) {
    if (!is_polled) touch(key);
    return renew(key);
  }
  for (const uint32_t heir : map.heirs_of(group_of_shard(key.first))) {
    touch({shard_of_group(heir), key.second});
    renew({shard_of_group(heir), key.second});
  }
}

// A read of no positions, which tells the leader that the area has a watch.
void AreaDirectory::touch(const AreaKey& key) {
  if (router_->current_topology()->control->cluster.level < kAreasByUseLevel) return;
  reader_->read(OperationKind::watch_changes, key.first, {key.second, {key.second}, 0, 0},
                router_->own_loop()->now_ns() + kTouchTimeoutNs, [](const ReceivedPage&) {});
}

void AreaDirectory::renew(const AreaKey& key) {
  const uint64_t now_ns = router_->own_loop()->now_ns();
  if (!renewed_ns_.emplace(key, now_ns).second) return;
  send_area(key, now_ns + kDefaultTimeoutNs, [this, key](const Operation& answer) {
    if (answer.code != KvCode::ok) renewed_ns_.erase(key);
  });
}

void AreaDirectory::forget_old_renewals() {
  const uint64_t now_ns = router_->own_loop()->now_ns();
  if (now_ns < forget_at_ns_) return;
  forget_at_ns_ = now_ns + kForgetRenewalsNs;
  const uint64_t period_ns = shared_->retention_ms * kNsPerMs / kRenewalsPerRetention;
  std::erase_if(renewed_ns_, [&](const auto& each) { return each.second + period_ns <= now_ns; });
}

void AreaDirectory::send_area(const AreaKey& key, uint64_t deadline_ns, InternalCalls::Done done) {
  const uint32_t group = group_of_shard(key.first);
  const uint64_t bytes =
      share_of_history(shared_->history_bytes, *router_->current_topology(), group);
  const HistoryLimits limits{bytes, shared_->retention_ms};
  const bool by_use = router_->current_topology()->control->cluster.level >= kAreasByUseLevel;
  const Buffer command = encode_area_command({key.second, limits, by_use});
  router_->calls()->call({OperationKind::area, group, command, deadline_ns, true}, std::move(done));
}

}  // namespace grey::kv
