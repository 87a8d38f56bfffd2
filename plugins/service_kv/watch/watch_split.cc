// How a Watch passes from a shard that was split to its children.
//
// Both children have the parent's whole history, so only one cursor may read it: the parent's. It
// reads from one live descendant up to the seal, and only then forks.
#include <utility>

#include "grey/glue/mark.h"
#include "layout/placement.h"
#include "watch/watch.h"

namespace grey::kv {

void Watch::pass_seal(const Feed& feed) {
  if (!followed_cursor(feed)) return;
  fall_behind(feed);
  // The first of these watches starts the children's feeds at the seal, and the others join them.
  cursor_of(feed.key().first).caught_up = !paused_;
  catch_up();
}

// Replaces each lag that has read all of its split shard by those of the children.
void Watch::fork_at_seals() {
  for (size_t next = 0; hub_ && next < lagging_.size();) {
    const ShardMap& map = hub_->router()->map();
    const Lag& lag = lagging_[next];
    const uint32_t group = group_of_shard(lag.shard);
    // A listing that has not begun needs no changes.
    const bool forks = map.has_ended(group) &&
                       (lag.listed == "" || cursor_of(lag.shard).position >= seal_of(lag.shard));
    if (!forks) {
      ++next;
      continue;
    }
    const Lag parent = std::exchange(lagging_[next], lagging_.back());
    lagging_.pop_back();
    fork(parent);
  }
}

void Watch::fork(const Lag& lag) {
  const ShardMap& map = hub_->router()->map();
  const uint32_t children = map.children_of(group_of_shard(lag.shard));
  const Cursor parent = cursor_of(lag.shard);
  const HistoryPosition seal = seal_of(lag.shard);
  // A recovery has discarded the shard, or changes that this watch has delivered.
  if (children == 0 || parent.position > seal) return end(kCompacted);
  if (lag.listed && !lag.listed->empty())
    GREY_MARK("split: an initial listing continues in children");
  cursors_.erase(std::ranges::lower_bound(cursors_, lag.shard, {}, &Cursor::shard));
  for (const uint32_t child : {children, children + 1}) {
    if (slot_ && !map.slots(child).contains(*slot_)) continue;
    const uint32_t shard = shard_of_group(child);
    cursors_.insert(std::ranges::lower_bound(cursors_, shard, {}, &Cursor::shard),
                    {shard, hub_->feed({shard, parent.feed->key().second}), seal,
                     parent.current_at_ns, parent.caught_up});
    lagging_.push_back({shard, lag.listed});
  }
  if (lag.listed && !slot_) ++unfinished_;
  split_epoch_ = hub_->router()->current_topology()->control->cluster.epoch;
  count_against_limit();
}

void Watch::read_to_seal(const Lag& lag) {
  GREY_MARK("split: a watch reads the rest of a parent's history");
  read(OperationKind::watch_changes, lag, seal_of(lag.shard),
       [this, lag](const ReceivedPage& page) {
         Cursor& cursor = cursor_of(lag.shard);
         cursor.caught_up = false;
         if (cursor.position < seal_of(lag.shard)) offer_changes(lag, page);
         step_ended(lag);
       });
}

bool Watch::has_ended(uint32_t shard) const {
  return hub_->router()->map().has_ended(group_of_shard(shard));
}

HistoryPosition Watch::seal_of(uint32_t shard) const {
  return history_position(hub_->router()->map().seal_revision(group_of_shard(shard)));
}

// The shard itself while it is live. The watch must not depend on a shard without its keys.
uint32_t Watch::heir_of(uint32_t shard) const {
  if (!has_ended(shard)) return shard;
  const ShardMap& map = hub_->router()->map();
  return shard_of_group(slot_ ? map.group_of_slot(*slot_)
                              : map.heirs_of(group_of_shard(shard)).front());
}

}  // namespace grey::kv
