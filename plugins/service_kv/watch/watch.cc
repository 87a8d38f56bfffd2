#include "watch/watch.h"

#include <utility>

#include "watch/watch_token.h"

namespace grey::kv {
namespace {

constexpr char kCompactedMessage[] =
    "the events after this position are no longer stored; start a new watch with an initial "
    "listing";

class WatchHandle final : public Implements<KvWatch> {
 public:
  explicit WatchHandle(std::shared_ptr<Watch> watch) : watch_(std::move(watch)) {}

  void resume() noexcept override { watch_->resume(); }
  ByteView token() noexcept override { return watch_->token(); }
  uint64_t behind_ms() noexcept override { return watch_->behind_ms(); }

 private:
  ~WatchHandle() override { watch_->close(); }

  const std::shared_ptr<Watch> watch_;
};

}  // namespace

KvWatch* make_watch_handle(std::shared_ptr<Watch> watch) {
  return new WatchHandle(std::move(watch));
}

Watch::Watch(const KvWatchRequest& request, KvWatcher* watcher)
    : filter_{string_of(request.key), (request.flags & kKvWatchPrefix) != 0},
      flags_(request.flags),
      deadline_ns_(request.deadline_ns),
      since_(string_of(request.since)),
      watcher_(watcher) {}

void Watch::end(KvCode code, const char* message) {
  KvWatcher* watcher = watcher_;
  if (!watcher) return;
  const auto self = shared_from_this();
  if (code == kCompacted) {
    hub_->shared()->compacted->add(1);
    if (*message == '\0') message = kCompactedMessage;
  }
  const std::string text = *message != '\0' ? message : usual_message(code);
  close();
  watcher->ended(code, text.c_str());
}

void Watch::close() {
  watcher_ = nullptr;
  guard_ = nullptr;
  for (Cursor& cursor : cursors_) {
    cursor.position = cursor.reached();
    if (std::exchange(cursor.follows, false)) cursor.feed->leave();
    cursor.feed = nullptr;
  }
  lagging_.clear();
  if (WatchHub* hub = std::exchange(hub_, nullptr)) {
    hub->shared()->count(-static_cast<int64_t>(counted_));
    hub->remove(*this, id_);
  }
}

void Watch::resume() {
  if (!hub_ || !std::exchange(paused_, false)) return;
  hub_->router()->calls()->soon([self = shared_from_this()] { self->catch_up(); });
}

ByteView Watch::token() {
  token_ = make_token();
  return view_of(token_);
}

std::string Watch::make_token() const {
  if (phase_ != Phase::streaming) return "";
  WatchToken token{cluster_, cursors_.front().shard, {}, {}, split_epoch_.value_or(0)};
  token.positions.reserve(cursors_.size());
  for (const Cursor& cursor : cursors_) {
    token.positions.push_back(cursor.reached());
    if (split_epoch_) token.shards.push_back(cursor.shard);
  }
  return encode_watch_token(token);
}

uint64_t Watch::behind_ms() const {
  if (!hub_ || phase_ != Phase::streaming) return kAgeUnknown;
  uint64_t oldest_ns = UINT64_MAX;
  for (const Cursor& cursor : cursors_) {
    const uint64_t of_feed_ns = cursor.follows ? cursor.feed->current_at_ns() : 0;
    oldest_ns = std::min(oldest_ns, std::max(cursor.current_at_ns, of_feed_ns));
  }
  return age_ms(oldest_ns, hub_->router()->exact_now_ns());
}

Watch::Cursor* Watch::find_cursor(uint32_t shard) {
  if (cursors_.empty()) return nullptr;
  // Shards are consecutive unless some were split.
  const uint32_t guess = shard - cursors_.front().shard;
  if (guess < cursors_.size() && cursors_[guess].shard == shard) return &cursors_[guess];
  const auto found = std::ranges::lower_bound(cursors_, shard, {}, &Cursor::shard);
  return found != cursors_.end() && found->shard == shard ? &*found : nullptr;
}

Watch::Cursor* Watch::followed_cursor(const Feed& feed) {
  Cursor* cursor = find_cursor(feed.key().first);
  return cursor && cursor->follows && cursor->feed.get() == &feed ? cursor : nullptr;
}

bool Watch::mark_matched(const Feed& feed) {
  if (matched_ || !followed_cursor(feed)) return false;
  matched_ = true;
  return true;
}

void Watch::offer_from(const Feed& feed, SetRun run) {
  matched_ = false;
  if (followed_cursor(feed) && !offer_run(feed.key().first, run, std::nullopt)) fall_behind(feed);
}

void Watch::fall_behind(const Feed& feed) {
  if (!followed_cursor(feed)) return;
  Cursor& cursor = cursor_of(feed.key().first);
  cursor.position = cursor.reached();
  cursor.current_at_ns = std::max(cursor.current_at_ns, feed.current_at_ns());
  cursor.follows = cursor.caught_up = false;
  cursor.feed->leave();
  lagging_.push_back({cursor.shard, std::nullopt});
  if (!paused_) hub_->request_tick();
}

void Watch::tick() {
  if (!hub_ || !is_permitted()) return;
  if (phase_ == Phase::opening && hub_->router()->own_loop()->now_ns() > deadline_ns_) {
    return end(KvCode::no_quorum, "the timeout expired before all shards had responded; retry");
  }
  if (phase_ == Phase::opening) hub_->request_tick();
  failed_ = false;
  catch_up();
}

bool Watch::is_permitted() {
  const std::optional<Denial> denied = guard_();
  if (denied) end(denied->code, denied->message.c_str());
  return !denied;
}

// Returns false if the watcher has refused some of them, or the watch has ended.
bool Watch::offer_sets(uint32_t shard, SetRun sets, const std::optional<std::string>& up_to_key) {
  while (!sets.empty()) {
    const SetRun run = first_run(sets);
    if (!offer_run(shard, run, up_to_key)) return false;
    sets = sets.subspan(run.size());
  }
  return true;
}

bool Watch::offer_run(uint32_t shard, SetRun run, const std::optional<std::string>& up_to_key) {
  if (paused_) return false;
  Cursor& cursor = cursor_of(shard);
  const HistoryPosition before = cursor.reached();
  std::vector<KvEvent> events;
  events.reserve(run.size());
  for (const ReceivedSet& set : run) {
    if (set.position <= before) continue;
    for (const KvEvent& event : set.events) {
      const std::string_view key = text_of(event.key);
      if (filter_.matches(key) && (!up_to_key || key <= *up_to_key)) events.push_back(event);
    }
  }
  if (!events.empty() && !is_permitted()) return false;
  cursor.position = std::max(before, run.back().position);
  if (events.empty() || offer(events, run.front().origin, false)) return watcher_ != nullptr;
  cursor.position = before;
  return false;
}

// Returns whether the watcher has accepted them.
bool Watch::offer(std::span<const KvEvent> events, const ChangeOrigin& origin, bool listed) {
  const std::string txn_id = origin.shards != 0 ? origin.id.text() : "";
  const std::string token = make_token();
  const KvEventBatch batch{sizeof(KvEventBatch), static_cast<uint32_t>(events.size()),
                           events.data(),        view_of(token),
                           listed ? 1U : 0U,     origin.shards,
                           view_of(txn_id)};
  Instrument* delivered = hub_->shared()->events.get();
  paused_ = true;  // before the call, in which the watcher may resume
  if (!watcher_->events(&batch)) return false;
  paused_ = false;
  delivered->add(static_cast<double>(events.size()));
  return true;
}

}  // namespace grey::kv
