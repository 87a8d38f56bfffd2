// How a Watch starts: it validates its request, and finds its position in each shard.
#include <utility>

#include "layout/slots.h"
#include "txn/level_wait.h"
#include "watch/watch.h"
#include "watch/watch_token.h"

namespace grey::kv {
namespace {

constexpr char kWatchesNeedLevel[] =
    "watches require feature level 3; upgrade all nodes, then run greyctl cluster finalize";
// A watch's memory grows with its shards, so it counts once for each so many.
constexpr uint64_t kShardsPerCountedWatch = 64;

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
  open();
}

void Watch::open() {
  if (!hub_) return;
  Router* router = hub_->router();
  const std::shared_ptr<const Topology> topology = router->current_topology();
  if (topology->control->cluster.level < kTxnLevel) {
    const Refusal refusal = wait_for_level(router, kTxnLevel, deadline_ns_, kWatchesNeedLevel,
                                           [self = shared_from_this()] { self->open(); });
    if (refusal.code != KvCode::ok) end(refusal.code, refusal.message);
    return;
  }
  const Uuid& id = topology->record.cluster_id;
  cluster_ = WireReader({id.data(), id.size()}).number<uint64_t>();
  const Denial refused = choose_shards(topology->shards());
  if (refused.code != KvCode::ok) return end(refused.code, refused.message.c_str());
  unfinished_ = static_cast<uint32_t>(cursors_.size());
  const std::string area(area_of(filter_.key));
  for (uint32_t index = 0; index < cursors_.size(); ++index) {
    const auto since = since_.empty() ? std::nullopt : std::optional(cursors_[index].position);
    hub_->areas()->find({first_shard_ + index, area}, since, deadline_ns_,
                        [weak = weak_from_this(), index](const AreaChoice& choice) {
                          if (const auto self = weak.lock()) self->shard_opened(index, choice);
                        });
  }
  since_ = std::string();
}

Denial Watch::choose_shards(uint32_t shards) {
  const auto [start, limit] = key_range_of(filter_);
  const std::optional<uint32_t> slot =
      filter_.is_prefix ? slot_of_range(view_of(start), view_of(limit)) : slot_of(view_of(start));
  const std::optional<uint32_t> only = slot ? std::optional(*slot * shards / kSlots) : std::nullopt;
  first_shard_ = only.value_or(0);
  const uint32_t count = only ? 1 : shards;
  WatchShared* shared = hub_->shared();
  counted_ = (count + kShardsPerCountedWatch - 1) / kShardsPerCountedWatch;
  if ((shared->counted += counted_) > shared->max_watches) {
    return {KvCode::busy, "this node has too many watches (plugins.options.kv.max_watches is " +
                              std::to_string(shared->max_watches) +
                              "); use another node, or watch a common prefix"};
  }
  cursors_.resize(count);
  if (since_.empty()) return {};
  WatchToken token;
  if (!decode_watch_token(since_, &token)) return {KvCode::bad_request, "malformed watch token"};
  if (token.cluster != cluster_) {
    return {kCompacted,
            "the token is from another cluster or from before a restore; start a new watch with "
            "an initial listing"};
  }
  if (token.first_shard > first_shard_ ||
      token.first_shard + token.positions.size() < first_shard_ + count) {
    return {KvCode::bad_request, "the token is from a watch of other keys"};
  }
  for (uint32_t index = 0; index < count; ++index) {
    cursors_[index].position = token.positions[first_shard_ - token.first_shard + index];
  }
  return {};
}

void Watch::shard_opened(uint32_t index, const AreaChoice& choice) {
  if (!hub_) return;
  if (choice.code != KvCode::ok) return end(choice.code, choice.message);
  cursors_[index] = {hub_->feed({first_shard_ + index, choice.area}), choice.position,
                     choice.current_at_ns, choice.current_at_ns != 0};
  if (--unfinished_ != 0) return;
  const bool lists = (flags_ & kKvWatchInitial) != 0;
  phase_ = lists ? Phase::listing : Phase::streaming;
  unfinished_ = static_cast<uint32_t>(cursors_.size());
  for (uint32_t i = 0; i < cursors_.size(); ++i) {
    lagging_.push_back({i, lists ? std::optional<std::string>("") : std::nullopt});
  }
  watcher_->opened();
  catch_up();
}

}  // namespace grey::kv
