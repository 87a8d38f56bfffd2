#include "watch/watch_hub.h"

#include <algorithm>

#include "watch/watch.h"

namespace grey::kv {
namespace {

constexpr uint64_t kWatchTickNs = 500'000'000;
// For tokens that expire while their watches are idle. Each delivery checks the permission too.
constexpr uint64_t kIdleVisitNs = 4'000'000'000;
constexpr uint64_t kRenewalChecksPerRetention = 32;
// A delivery costs a socket write per watcher, however few its events. A pause after a wide fan-out
// makes the next one carry more, and leaves the loop to other requests meanwhile.
constexpr uint64_t kPausePerWatchNs = 150'000;
constexpr uint64_t kMinPauseNs = 15'000'000;
constexpr uint64_t kMaxPauseNs = 100'000'000;

}  // namespace

void WatchHub::stop() {
  for (const auto& watch : all_watches()) watch->end(KvCode::starting);
  exchange_.stop();
  tick_ = {};
}

uint64_t WatchHub::add(Watch* watch) {
  if (!tick_) {
    tick_ = Ref<Timer>::adopt(router_->own_loop()->make_timer(this));
    tick_->arm(router_->own_loop()->now_ns() + kWatchTickNs);
  }
  watches_.emplace(++last_id_, watch);
  index_.add(watch->filter(), last_id_, watch);
  shared_->watches->add(1);
  return last_id_;
}

void WatchHub::remove(const Watch& watch, uint64_t id) {
  watches_.erase(id);
  index_.remove(watch.filter(), id);
  shared_->watches->add(-1);
}

std::shared_ptr<Feed> WatchHub::feed(const AreaKey& key) {
  std::weak_ptr<Feed>& known = feeds_[key];
  std::shared_ptr<Feed> feed = known.lock();
  if (feed) return feed;
  known = feed =
      std::make_shared<Feed>(key, router_, &reader_, &exchange_, static_cast<FeedObserver*>(this));
  areas_.keep(key, true);
  return feed;
}

// A watcher's callback may end any watch.
std::vector<std::shared_ptr<Watch>> WatchHub::all_watches() const {
  std::vector<std::shared_ptr<Watch>> all;
  all.reserve(watches_.size());
  for (const auto& [id, watch] : watches_) all.push_back(watch->shared_from_this());
  return all;
}

void WatchHub::pace(const Feed& feed, std::function<void()> deliver) {
  const uint64_t now_ns = router_->own_loop()->now_ns();
  // Deliveries of one loop iteration share their writes.
  const bool is_narrow = feed.followers() * kPausePerWatchNs < kMinPauseNs;
  if (is_narrow || now_ns >= pause_until_ns_ || now_ns == delivered_ns_) return deliver();
  if (paused_.empty()) {
    router_->calls()->after(pause_until_ns_ - now_ns, [this] {
      for (const auto& waiting : std::exchange(paused_, {})) waiting();
    });
  }
  paused_.push_back(std::move(deliver));
}

void WatchHub::feed_advances(Feed* feed, SetRun run) {
  std::vector<std::shared_ptr<Watch>> matched;
  for (const ReceivedSet& set : run) {
    for (const KvEvent& event : set.events) {
      index_.for_each_match(text_of(event.key), [&](Watch* watch) {
        if (watch->mark_matched(*feed)) matched.push_back(watch->shared_from_this());
      });
    }
  }
  for (const auto& watch : matched) watch->offer_from(*feed, run);
  const uint64_t pause_ns = std::min(matched.size() * kPausePerWatchNs, kMaxPauseNs);
  if (pause_ns < kMinPauseNs) return;
  delivered_ns_ = router_->own_loop()->now_ns();
  pause_until_ns_ = std::max(pause_until_ns_, delivered_ns_ + pause_ns);
}

void WatchHub::feed_failed(Feed* feed) {
  for (const auto& [id, watch] : watches_) watch->fall_behind(*feed);
}

void WatchHub::feed_ended(Feed* feed) {
  for (const auto& watch : all_watches()) watch->pass_seal(*feed);
}

void WatchHub::run() noexcept {
  const bool draining = router_->refusal() == KvCode::starting;
  const uint64_t now_ns = router_->own_loop()->now_ns();
  const uint64_t rules = rules_version_();
  if (draining || rules != visited_rules_ || now_ns >= visit_at_ns_) {
    visited_rules_ = rules;
    visit_at_ns_ = now_ns + kIdleVisitNs;
    for (const auto& watch : all_watches()) draining ? watch->end(KvCode::starting) : watch->tick();
  }
  if (now_ns < renew_at_ns_ && !watches_.empty()) return tick_->arm(now_ns + kWatchTickNs);
  renew_at_ns_ = now_ns + std::min(kIdleVisitNs,
                                   shared_->retention_ms * kNsPerMs / kRenewalChecksPerRetention);
  std::erase_if(feeds_, [](const auto& each) { return each.second.expired(); });
  if (watches_.empty()) {
    tick_ = {};
    return;
  }
  areas_.forget_old_renewals();
  for (const auto& [key, feed] : feeds_) areas_.keep(key, feed.lock()->is_polling());
  tick_->arm(now_ns + kWatchTickNs);
}

}  // namespace grey::kv
