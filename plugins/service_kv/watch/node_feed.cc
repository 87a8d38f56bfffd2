#include "watch/node_feed.h"

#include <algorithm>

namespace grey::kv {
namespace {

// A subscriber that is further behind gets its own reads until it has caught up.
constexpr uint64_t kMaxLagBytes = 512 << 10;
// While only the keys of others change, a subscriber gets an empty page after this time.
constexpr uint64_t kProgressAfterNs = 150'000'000;
constexpr uint64_t kUnsharedNs = 10'000'000'000;
// Per poll. It limits the messages that queue for a stalled loop.
constexpr uint32_t kMaxProgressCalls = 30;

bool has_key_with(const ReceivedSet& set, const std::string& prefix) {
  return std::ranges::any_of(
      set.events, [&](const KvEvent& event) { return text_of(event.key).starts_with(prefix); });
}

}  // namespace

void NodeFeed::poll(uint32_t subscriber, FeedPoll poll) {
  if (!poll.prefix.starts_with(prefix_)) {
    keep_common_prefix(&prefix_, poll.prefix);
    recent_.reset(position_);
    polling_ = false;
    ++generation_;
  }
  Subscriber& entry = subscribers_[subscriber];
  entry = {std::move(poll), loop_->now_ns() + kProgressAfterNs};
  if (loop_->now_ns() >= unshared_until_ns_ && recent_.reaches(entry.poll.after)) {
    // An idle shard's next reply may be many seconds away.
    serve(&entry, is_quiet_ && entry.poll.after < position_);
  } else {
    ask_leader_({entry.poll.prefix, entry.poll.after, std::exchange(entry.poll.done, nullptr)});
  }
  trim();
  poll_leader();
}

void NodeFeed::leave(uint32_t subscriber) {
  subscribers_.erase(subscriber);
  trim();
}

void NodeFeed::poll_leader() {
  if (polling_) return;
  const FeedPoll* earliest = nullptr;
  for (const auto& [id, each] : subscribers_) {
    if (each.poll.done && (!earliest || each.poll.after < earliest->after)) earliest = &each.poll;
  }
  if (!earliest) return;
  // Those that are ahead must not wait for the backlog of a slow subscriber.
  if (!caught_up_ && earliest->after > position_) {
    position_ = earliest->after;
    recent_.reset(position_);
  }
  prefix_ = earliest->prefix;
  for (const auto& [id, each] : subscribers_) keep_common_prefix(&prefix_, each.poll.prefix);
  polling_ = true;
  const auto replied = [weak = weak_from_this(), generation = generation_](ReceivedPage page) {
    const auto self = weak.lock();
    if (self && generation == self->generation_) self->polled(std::move(page));
  };
  ask_leader_({prefix_, position_, replied, nullptr, is_quiet_});
}

void NodeFeed::polled(ReceivedPage page) {
  polling_ = false;
  caught_up_ = page.code == KvCode::ok && !page.head.more;
  is_quiet_ = caught_up_ && page.sets.empty();
  if (page.code != KvCode::ok) {
    // A later position may still be readable.
    for (auto& [id, each] : subscribers_) {
      if (!each.poll.done || each.poll.after > position_) continue;
      std::exchange(each.poll.done, nullptr)({page.code});
    }
    return poll_leader();
  }
  for (ReceivedSet& set : page.sets) recent_.add(std::move(set));
  position_ = std::max(position_, page.head.through);
  current_at_ns_ = std::max(current_at_ns_, page.current_at_ns);
  if (is_quiet_) poll_leader();  // now, to stay in step with the shard's other quiet areas
  // The backlog may be of keys that nobody watches, which separate polls leave at the leader.
  const auto wants_all = [this](const auto& each) { return each.second.poll.prefix == prefix_; };
  const bool unshares = page.head.more && std::ranges::none_of(subscribers_, wants_all);
  if (unshares) unshared_until_ns_ = loop_->now_ns() + kUnsharedNs;
  for (auto& [id, each] : subscribers_) {
    if (!each.poll.done) continue;
    serve(&each, unshares || page.sets.empty() || loop_->now_ns() >= each.reply_at_ns);
  }
  trim();
  poll_leader();
}

void NodeFeed::serve(Subscriber* subscriber, bool even_if_empty) {
  FeedPoll& poll = subscriber->poll;
  ReceivedPage page;
  for (const ReceivedSet& set : recent_.after(poll.after)) {
    if (has_key_with(set, poll.prefix)) page.sets.push_back(set);
  }
  poll.after = std::max(poll.after, position_);
  if (page.sets.empty() && !even_if_empty) return;
  if (page.sets.empty() && poll.progress && loop_->now_ns() >= unshared_until_ns_ &&
      subscriber->progress_calls < kMaxProgressCalls) {
    ++subscriber->progress_calls;
    subscriber->reply_at_ns = loop_->now_ns() + kProgressAfterNs;
    return poll.progress(poll.after, current_at_ns_);
  }
  page.head.through = poll.after;
  page.current_at_ns = current_at_ns_;
  std::exchange(poll.done, nullptr)(std::move(page));
}

void NodeFeed::trim() {
  HistoryPosition served = position_;
  for (const auto& [id, each] : subscribers_) served = std::min(served, each.poll.after);
  recent_.trim(kMaxLagBytes, served);
}

}  // namespace grey::kv
