#include "watch/token_fit.h"

#include <algorithm>
#include <utility>

#include "layout/placement.h"

namespace grey::kv {
namespace {

// A group's own history lies between its parent's seal and its own.
bool is_own_position(const ShardMap& map, uint32_t group, HistoryPosition position) {
  const uint32_t parent = map.parent_of(group);
  if (parent != 0 && position < history_position(map.seal_revision(parent))) return false;
  if (!map.has_ended(group)) return true;
  return map.children_of(group) != 0 && position <= history_position(map.seal_revision(group));
}

bool has_each_slot_once(std::vector<SlotRange> ranges) {
  std::ranges::sort(ranges, {}, &SlotRange::begin);
  uint32_t next = 0;
  for (const SlotRange& range : ranges) {
    if (range.begin != next) return false;
    next = range.end;
  }
  return next == kSlots;
}

}  // namespace

TokenFit fit_token(const WatchToken& token, const ShardMap& map, uint64_t epoch,
                   std::optional<uint32_t> slot, std::vector<ShardPosition>* out) {
  const bool names_children = !token.shards.empty();
  // A recovery can undo a split and give its group numbers to another.
  const bool may_be_undone = names_children && token.epoch < epoch;
  out->clear();
  std::vector<SlotRange> ranges;
  for (uint32_t index = 0; index < token.positions.size(); ++index) {
    const uint32_t group = group_of_shard(token.shard_at(index));
    const bool is_unknown = map.phase(group) == GroupPhase::loading;
    if (!names_children && (is_unknown || map.parent_of(group) != 0)) break;
    if (is_unknown) return may_be_undone ? TokenFit::lost : TokenFit::too_new;
    if (slot && !map.slots(group).contains(*slot)) continue;
    if (!is_own_position(map, group, token.positions[index])) return TokenFit::lost;
    out->push_back({token.shard_at(index), token.positions[index]});
    ranges.push_back(map.slots(group));
  }
  if (slot ? ranges.size() == 1 : has_each_slot_once(std::move(ranges))) return TokenFit::fits;
  return may_be_undone ? TokenFit::lost : TokenFit::other_keys;
}

}  // namespace grey::kv
