#include "watch/feed.h"

#include <algorithm>

namespace grey::kv {
namespace {

constexpr uint64_t kRunBytes = 32 << 10;
constexpr uint64_t kRecentBytes = 256 << 10;
// An idle shard replies this often, which keeps tokens and behind_ms current.
constexpr uint32_t kPollWaitMs = 1'000;
constexpr uint64_t kPollMarginNs = 3'000'000'000;
constexpr uint64_t kPollRetryNs = 50'000'000;

uint64_t footprint(const ReceivedSet& set) {
  return sizeof(set) + set.bytes.size() + set.events.size() * sizeof(KvEvent);
}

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
    prefix_.erase(std::ranges::mismatch(prefix_, prefix).in1, prefix_.end());
    restart();
  }
  return true;
}

void Feed::forget_recent() {
  recent_.clear();
  recent_bytes_ = 0;
  recent_after_ = position_;
}

// The poll is deferred, so that watches that open together share it.
void Feed::restart() {
  forget_recent();
  calls_->soon([self = shared_from_this(), generation = ++generation_] {
    if (generation == self->generation_) self->poll();
  });
}

void Feed::poll() {
  if (followers_ == 0) {
    polling_ = false;
    return forget_recent();
  }
  const uint64_t deadline_ns = calls_->loop()->now_ns() + kPollWaitMs * kNsPerMs + kPollMarginNs;
  const auto replied = [self = shared_from_this(), generation = generation_](ReceivedPage page) {
    const bool has_events = !page.sets.empty();
    auto deliver = [self, generation, page = std::move(page)] {
      if (generation == self->generation_) self->polled(page);
    };
    has_events ? self->observer_->pace(*self, std::move(deliver)) : deliver();
  };
  reader_->read(OperationKind::watch_changes, key_.first,
                {key_.second, {prefix_}, position_, UINT64_MAX, kPollWaitMs}, deadline_ns, replied);
}

void Feed::polled(const ReceivedPage& page) {
  if (page.code == kCompacted || page.code == KvCode::internal) {
    observer_->feed_failed(this);
    return poll();
  }
  if (page.code != KvCode::ok) {
    return calls_->after(kPollRetryNs, [self = shared_from_this(), generation = generation_] {
      if (generation == self->generation_) self->poll();
    });
  }
  for (SetRun rest = page.sets; !rest.empty();) {
    const SetRun run = first_run(rest);
    rest = rest.subspan(run.size());
    observer_->feed_advances(this, run);
    position_ = run.back().position;
    remember(run);
  }
  position_ = std::max(position_, page.head.through);
  current_at_ns_ = std::max(current_at_ns_, page.current_at_ns);
  if (page.sets.empty()) forget_recent();
  poll();
}

void Feed::remember(SetRun run) {
  for (const ReceivedSet& set : run) {
    recent_.push_back(set);
    recent_bytes_ += footprint(set);
  }
  for (; recent_bytes_ > kRecentBytes; recent_.pop_front()) {
    recent_after_ = recent_.front().position;
    recent_bytes_ -= footprint(recent_.front());
  }
}

std::optional<std::vector<ReceivedSet>> Feed::recent(HistoryPosition position,
                                                     const std::string& prefix) const {
  if (position < recent_after_ || !prefix.starts_with(prefix_)) return std::nullopt;
  return std::vector<ReceivedSet>(
      std::ranges::upper_bound(recent_, position, {}, &ReceivedSet::position), recent_.end());
}

}  // namespace grey::kv
