// The reads that a Watch makes itself: its initial listing, and history until it can follow a feed.
#include <utility>

#include "grey/glue/mark.h"
#include "watch/watch.h"

namespace grey::kv {
namespace {

// Limits the pages that one watch has in memory.
constexpr uint64_t kMaxReadsOfWatch = 4;
// A listing reads more shards at once while its pages together stay below this size.
constexpr uint64_t kListingWindowBytes = 256 << 10;
constexpr uint64_t kMaxListingReads = 32;

}  // namespace

void Watch::catch_up() {
  if (lagging_.empty() || paused_) return;
  fork_at_seals();
  const uint64_t limit = max_reads();
  std::vector<Lag> waiting;
  for (const Lag& lag : std::exchange(lagging_, {})) {
    if (!hub_) return;
    if (!lag.listed && !paused_ && try_to_follow(lag.shard)) continue;
    if (!hub_ || paused_ || failed_ || reading_ >= limit) {
      waiting.push_back(lag);
      continue;
    }
    ++reading_;
    reader_->take_turn(lag.shard, [weak = weak_from_this(), lag] {
      const auto self = weak.lock();
      if (!self || !self->hub_) return false;
      if (self->has_ended(lag.shard)) {
        self->read_to_seal(lag);
      } else {
        lag.listed ? self->read_listing(lag) : self->read_changes(lag);
      }
      return true;
    });
  }
  lagging_ = std::move(waiting);
}

uint64_t Watch::max_reads() const {
  if (phase_ != Phase::listing) return kMaxReadsOfWatch;
  return std::clamp(kListingWindowBytes / page_bytes_, kMaxReadsOfWatch, kMaxListingReads);
}

// A watch whose position is old must not start a feed there, since others would then wait for it.
bool Watch::try_to_follow(uint32_t shard) {
  Cursor& cursor = cursor_of(shard);
  const std::shared_ptr<Feed> feed = cursor.feed;
  if (!feed->is_polling()) {
    if (!cursor.caught_up) return false;
  } else if (cursor.position < feed->position()) {
    const HistoryPosition position = feed->position();
    const auto recent = feed->recent(cursor.position, filter_.key);
    if (!recent || !offer_sets(shard, *recent) || !hub_) return false;
    cursor.position = position;
  }
  cursor.follows = feed->follow(cursor.position, filter_.key, cursor.current_at_ns);
  return cursor.follows;
}

// Calls `next` with a page, unless the watch ends or the step must be repeated.
void Watch::read(OperationKind kind, const Lag& lag, HistoryPosition until,
                 std::function<void(ReceivedPage)> next) {
  const Cursor& cursor = cursor_of(lag.shard);
  const WatchRead request{cursor.feed->key().second, filter_, cursor.position, until, 0,
                          lag.listed.value_or("")};
  const uint32_t source = heir_of(lag.shard);
  const auto replied = [weak = weak_from_this(), reader = reader_, source, lag,
                        next = std::move(next)](ReceivedPage page) {
    const auto self = weak.lock();
    if (!self || !self->hub_) return reader->end_turn(lag.shard);
    if (page.code == KvCode::ok) return next(std::move(page));
    // Repeating a read of corrupt data would stall the watch without telling its client.
    if (page.code == kCompacted || page.code == KvCode::internal)
      self->end(page.code, page.message);
    // After a split, the step is planned again at once.
    if (page.code != kMoved || !self->hub_ || !self->has_ended(source)) self->failed_ = true;
    self->step_ended(lag);
  };
  reader_->read(kind, source, request, hub_->router()->own_loop()->now_ns() + kDefaultTimeoutNs,
                replied);
}

void Watch::read_changes(const Lag& lag) {
  read(OperationKind::watch_changes, lag, UINT64_MAX, [this, lag](const ReceivedPage& page) {
    Cursor& cursor = cursor_of(lag.shard);
    if (offer_sets(lag.shard, page.sets)) {
      cursor.position = std::max(cursor.position, page.head.through);
      cursor.current_at_ns = std::max(cursor.current_at_ns, page.current_at_ns);
      if (!page.head.more) cursor.caught_up = true;
    }
    step_ended(lag);
  });
}

void Watch::read_listing(const Lag& lag) {
  read(OperationKind::watch_list, lag, 0, [this, lag](ReceivedPage page) {
    if (lag.listed == "") cursor_of(lag.shard).position = page.head.through;
    const uint64_t bytes = page.sets.empty() ? 1 : page.sets.front().footprint();
    largest_page_bytes_ = std::max(largest_page_bytes_, bytes);
    page_bytes_ = std::max(largest_page_bytes_, page_bytes_ / 2);
    offer_listing(lag, std::make_shared<ReceivedPage>(std::move(page)));
  });
}

void Watch::offer_listing(const Lag& lag, const std::shared_ptr<ReceivedPage>& listing) {
  const HistoryPosition listed_at = listing->head.through;
  if (cursor_of(lag.shard).position < listed_at) {
    GREY_MARK("watch: a shard changes during its initial listing");
    const auto changed = [this, lag, listing](const ReceivedPage& page) {
      offer_changes(lag, page) ? offer_listing(lag, listing) : step_ended(lag);
    };
    return read(OperationKind::watch_changes, lag, listed_at, changed);
  }
  if (!listing->sets.empty() &&
      (paused_ || !is_permitted() || !offer(listing->sets.front().events, {}, true))) {
    return step_ended(lag);
  }
  if (listing->head.more) return step_ended(Lag{lag.shard, listing->head.listed});
  cursor_of(lag.shard).current_at_ns = listing->current_at_ns;
  cursor_of(lag.shard).caught_up = true;
  if (--unfinished_ == 0 && watcher_) {
    phase_ = Phase::streaming;
    watcher_->synced();
  }
  step_ended(Lag{lag.shard, std::nullopt});
}

// For a read up to a position that is known to exist. Returns whether the next step may follow.
bool Watch::offer_changes(const Lag& lag, const ReceivedPage& page) {
  if (!offer_sets(lag.shard, page.sets, lag.listed)) return false;
  Cursor& cursor = cursor_of(lag.shard);
  // A deposed leader may not have these changes.
  failed_ = failed_ || (page.head.through <= cursor.position && page.sets.empty());
  cursor.position = std::max(cursor.position, page.head.through);
  return !failed_;
}

void Watch::step_ended(const Lag& next) {
  reader_->end_turn(next.shard);
  if (!hub_) return;
  if (failed_) hub_->request_tick();
  --reading_;
  lagging_.push_back(next);
  catch_up();
}

}  // namespace grey::kv
