#include "watch/feed.h"

#include <algorithm>

#include "grey/glue/mark.h"
#include "layout/placement.h"

namespace grey::kv {
namespace {

constexpr uint64_t kRunBytes = 32 << 10;
constexpr uint64_t kRecentBytes = 256 << 10;
constexpr uint64_t kPollRetryNs = 50'000'000;
// Another loop may have seen a split just before this one.
constexpr uint64_t kPollMovedNs = 1'000'000;
constexpr uint64_t kReadToSealNs = 1'000'000'000;

}  // namespace

SetRun first_run(SetRun sets) {
  size_t count = 1;
  uint64_t bytes = sets.front().bytes.size();
  for (; count < sets.size() && sets.front().origin.shards == 0; ++count) {
    bytes += sets[count].bytes.size();
    if (sets[count].origin.shards != 0 || bytes > kRunBytes) break;
  }
  return sets.first(count);
}

bool Feed::follow(HistoryPosition position, const std::string& prefix, uint64_t current_at_ns) {
  if (polling_ && position < position_) return false;
  ++followers_;
  if (!std::exchange(polling_, true)) {
    position_ = position;
    current_at_ns_ = current_at_ns;
    prefix_ = prefix;
    restart();
  } else if (!prefix.starts_with(prefix_)) {
    keep_common_prefix(&prefix_, prefix);
    restart();
  }
  return true;
}

uint64_t Feed::current_at_ns() const {
  return std::max(current_at_ns_, exchange_->current_at_ns(key_.first, position_));
}

// The poll is deferred, so that watches that open together share it.
void Feed::restart() {
  recent_.reset(position_);
  router_->calls()->soon([self = shared_from_this(), generation = ++generation_] {
    if (generation == self->generation_) self->poll();
  });
}

void Feed::poll() {
  if (followers_ == 0) {
    polling_ = false;
    recent_.reset(position_);
    return exchange_->leave(key_);
  }
  if (router_->map().has_ended(group_of_shard(key_.first))) return read_to_seal();
  // The receiver keeps the feed alive.
  const auto progress = [this, generation = generation_](HistoryPosition through, uint64_t at_ns) {
    if (generation == generation_) progressed(through, at_ns);
  };
  exchange_->poll(key_, {prefix_, position_, receiver(false), progress});
}

void Feed::progressed(HistoryPosition through, uint64_t current_at_ns) {
  position_ = std::max(position_, through);
  current_at_ns_ = std::max(current_at_ns_, current_at_ns);
  recent_.reset(position_);
  if (followers_ == 0) shared_from_this()->poll();
}

void Feed::read_to_seal() {
  const ShardMap& map = router_->map();
  const uint32_t group = group_of_shard(key_.first);
  const HistoryPosition seal = history_position(map.seal_revision(group));
  if (position_ >= seal) {
    GREY_MARK("split: a feed passes its watches to the children");
    observer_->feed_ended(this);
    return restart();
  }
  reader_->read(OperationKind::watch_changes, shard_of_group(map.heirs_of(group).front()),
                {key_.second, {prefix_}, position_, seal},
                router_->own_loop()->now_ns() + kReadToSealNs, receiver(true));
}

WatchPageReader::Done Feed::receiver(bool is_from_heir) {
  return [self = shared_from_this(), generation = generation_, is_from_heir](ReceivedPage page) {
    if (is_from_heir) {
      page.current_at_ns = 0;  // the page ends at the seal
      // Followers try their own heirs, which may be available.
      if (page.code != KvCode::ok && page.code != kMoved) page.code = KvCode::internal;
    }
    const bool has_events = !page.sets.empty();
    auto deliver = [self, generation, page = std::move(page)] {
      if (generation == self->generation_) self->polled(page);
    };
    has_events ? self->observer_->pace(*self, std::move(deliver)) : deliver();
  };
}

void Feed::polled(const ReceivedPage& page) {
  if (page.code == kCompacted || page.code == KvCode::internal) {
    observer_->feed_failed(this);
    return poll();
  }
  if (page.code != KvCode::ok) {
    const uint64_t delay_ns = page.code == kMoved ? kPollMovedNs : kPollRetryNs;
    return router_->calls()->after(delay_ns, [self = shared_from_this(), generation = generation_] {
      if (generation == self->generation_) self->poll();
    });
  }
  for (SetRun rest = page.sets; !rest.empty();) {
    const SetRun run = first_run(rest);
    rest = rest.subspan(run.size());
    observer_->feed_advances(this, run);
    position_ = run.back().position;
    for (const ReceivedSet& set : run) recent_.add(set);
    recent_.trim(kRecentBytes);
  }
  position_ = std::max(position_, page.head.through);
  current_at_ns_ = std::max(current_at_ns_, page.current_at_ns);
  if (page.sets.empty()) recent_.reset(position_);
  poll();
}

std::optional<std::vector<ReceivedSet>> Feed::recent(HistoryPosition position,
                                                     const std::string& prefix) const {
  if (!recent_.reaches(position) || !prefix.starts_with(prefix_)) return std::nullopt;
  const auto sets = recent_.after(position);
  return std::vector<ReceivedSet>(sets.begin(), sets.end());
}

}  // namespace grey::kv
