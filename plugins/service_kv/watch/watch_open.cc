// How a Watch starts: it validates its request, and finds its position in each shard.
#include <utility>

#include "grey/glue/mark.h"
#include "layout/placement.h"
#include "layout/slots.h"
#include "txn/level_wait.h"
#include "watch/token_fit.h"
#include "watch/watch.h"

namespace grey::kv {
namespace {

constexpr char kWatchesNeedLevel[] =
    "watches require feature level 3; upgrade all nodes, then run greyctl cluster finalize";
// A watch's memory grows with its shards, so it counts once for each so many.
constexpr uint64_t kShardsPerCountedWatch = 64;
constexpr uint64_t kReopenNs = 10'000'000;

}  // namespace

void Watch::start(WatchHub* hub, WatchGuard guard) {
  if (!watcher_) return;
  if (const KvCode code = hub->router()->refusal(); code != KvCode::ok) return end(code);
  if (flags_ > (kKvWatchPrefix | kKvWatchInitial)) return end(KvCode::bad_request, "unknown flag");
  if (!filter_.is_prefix && filter_.key.empty())
    return end(KvCode::bad_request, "the key is empty");
  if (filter_.key.size() > hub->router()->max_key_bytes()) {
    return end(KvCode::too_large, "the key exceeds limits.key");
  }
  if ((flags_ & kKvWatchInitial) != 0 && !since_.empty()) {
    return end(KvCode::bad_request, "a watch cannot both resume and start with an initial listing");
  }
  hub_ = hub;
  reader_ = hub->reader();
  hub->request_tick();
  id_ = hub->add(this);
  guard_ = std::move(guard);
  const auto [start, limit] = key_range_of(filter_);
  slot_ =
      filter_.is_prefix ? slot_of_range(view_of(start), view_of(limit)) : slot_of(view_of(start));
  open();
}

void Watch::open() {
  if (!hub_) return;
  Router* router = hub_->router();
  const std::shared_ptr<const Topology> topology = router->current_topology();
  if (topology->control->cluster.level < kTxnLevel) {
    const auto waited = [self = shared_from_this()](Refusal refusal) {
      if (refusal.code == KvCode::ok) return self->open();
      if (self->hub_) self->end(refusal.code, refusal.message);
    };
    return router->calls()->spawn(
        wait_for_level(router, kTxnLevel, deadline_ns_, kWatchesNeedLevel), waited);
  }
  const Uuid& id = topology->record.cluster_id;
  cluster_ = WireReader({id.data(), id.size()}).number<uint64_t>();
  const Denial refused = choose_shards(*topology);
  if (const uint64_t limit = hub_->shared()->max_watches; count_against_limit() > limit) {
    const std::string message =
        "this node has too many watches (plugins.options.kv.max_watches is " +
        std::to_string(limit) + "); use another node, or watch a common prefix";
    return end(KvCode::busy, message.c_str());
  }
  if (refused.code == kMoved) return open_later();
  if (refused.code != KvCode::ok) return end(refused.code, refused.message.c_str());
  unfinished_ = static_cast<uint32_t>(cursors_.size());
  const std::string area(area_of(filter_.key));
  for (const Cursor& cursor : cursors_) {
    const auto since = since_.empty() ? std::nullopt : std::optional(cursor.position);
    hub_->areas()->find({heir_of(cursor.shard), area}, since, deadline_ns_,
                        [weak = weak_from_this(), attempt = open_attempt_,
                         shard = cursor.shard](const AreaChoice& choice) {
                          const auto self = weak.lock();
                          if (self && attempt == self->open_attempt_)
                            self->shard_opened(shard, choice);
                        });
  }
}

// Starts again with a newer shard map. tick() enforces the deadline.
void Watch::open_later() {
  ++open_attempt_;
  cursors_.clear();
  hub_->router()->hurry_topology();
  hub_->router()->calls()->after(kReopenNs, [self = shared_from_this()] { self->open(); });
}

// kMoved: the shard map is too old.
Denial Watch::choose_shards(const Topology& topology) {
  if (!since_.empty()) {
    if (Denial refused = resume_shards(topology); refused.code != KvCode::ok) return refused;
  } else if (slot_) {
    cursors_.push_back({shard_of_group(topology.map.group_of_slot(*slot_))});
  } else {
    cursors_.reserve(topology.shards());
    for (const uint32_t group : topology.map.live()) cursors_.push_back({shard_of_group(group)});
    std::ranges::sort(cursors_, {}, &Cursor::shard);
  }
  // Children have higher numbers than all bootstrap shards.
  if (topology.map.parent_of(group_of_shard(cursors_.back().shard)) != 0) {
    split_epoch_ = topology.control->cluster.epoch;
  }
  return {};
}

Denial Watch::resume_shards(const Topology& topology) {
  WatchToken token;
  if (!decode_watch_token(since_, &token)) return {KvCode::bad_request, "malformed watch token"};
  if (token.cluster != cluster_) {
    return {kCompacted,
            "the token is from another cluster or from before a restore; start a new watch with "
            "an initial listing"};
  }
  std::vector<ShardPosition> starts;
  switch (fit_token(token, topology.map, topology.control->cluster.epoch, slot_, &starts)) {
    case TokenFit::other_keys:
      return {KvCode::bad_request, "the token is from a watch of other keys"};
    case TokenFit::lost:
      return {kCompacted, ""};
    case TokenFit::too_new:
      GREY_MARK("split: a watch token is newer than the node's shard map");
      return {kMoved, ""};
    case TokenFit::fits:
      break;
  }
  cursors_.reserve(starts.size());
  for (const auto& [shard, position] : starts) {
    // A split that is newer than the token has taken the numbers of one that a recovery lost.
    const uint32_t parent = topology.map.parent_of(group_of_shard(shard));
    if (parent != 0 &&
        topology.control->splits.at(topology.map.children_of(parent)).epoch > token.epoch) {
      cursors_.clear();
      return {kCompacted, ""};
    }
    cursors_.push_back({shard, nullptr, position});
  }
  return {};
}

// Returns the node's total. A split may take that above the limit, which refuses only new watches.
uint64_t Watch::count_against_limit() {
  const uint64_t count = 1 + (std::max<uint64_t>(cursors_.size(), 1) - 1) / kShardsPerCountedWatch;
  return hub_->shared()->count(static_cast<int64_t>(count - std::exchange(counted_, count)));
}

void Watch::shard_opened(uint32_t shard, const AreaChoice& choice) {
  if (!hub_) return;
  if (choice.code == kMoved) {
    GREY_MARK("split: a shard ends while a watch opens");
    return open_later();
  }
  if (choice.code != KvCode::ok) return end(choice.code, choice.message);
  // That one heir has no later changes says nothing about the others.
  const uint64_t current_at_ns = has_ended(shard) ? 0 : choice.current_at_ns;
  cursor_of(shard) = {shard, hub_->feed({shard, choice.area}), choice.position, current_at_ns,
                      current_at_ns != 0};
  if (--unfinished_ != 0) return;
  std::string().swap(since_);
  const bool lists = (flags_ & kKvWatchInitial) != 0;
  phase_ = lists ? Phase::listing : Phase::streaming;
  unfinished_ = static_cast<uint32_t>(cursors_.size());
  for (const Cursor& cursor : cursors_) {
    lagging_.push_back({cursor.shard, lists ? std::optional<std::string>("") : std::nullopt});
  }
  watcher_->opened();
  catch_up();
}

}  // namespace grey::kv
