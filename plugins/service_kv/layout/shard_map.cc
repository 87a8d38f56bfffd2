#include "layout/shard_map.h"

#include <algorithm>

namespace grey::kv {

ShardMap::ShardMap(uint32_t bootstrap_shards, const Splits& splits)
    : bootstrap_shards_(bootstrap_shards) {
  const auto first_slot = [&](uint32_t shard) {
    return (shard * kSlots + bootstrap_shards - 1) / bootstrap_shards;
  };
  groups_.reserve(1 + bootstrap_shards + 2 * splits.size());
  groups_.push_back({{}, GroupPhase::live});
  for (uint32_t shard = 0; shard < bootstrap_shards; ++shard) {
    groups_.push_back({{first_slot(shard), first_slot(shard + 1)}, GroupPhase::live});
  }
  for (const auto& [children, split] : splits) {
    if (add(children, split)) continue;
    fault_ = "the split into groups " + std::to_string(children) + " and " +
             std::to_string(children + 1) + " does not fit the shard map";
    break;
  }
  for (uint32_t group = 1; group < groups(); ++group) {
    if (is_live(group)) live_.push_back(group);
  }
  std::ranges::sort(live_, {}, [this](uint32_t group) { return slots(group).begin; });
  for (const uint32_t group : live_)
    first_slots_.push_back(static_cast<uint16_t>(slots(group).begin));
}

bool ShardMap::add(uint32_t children, const Split& split) {
  const SlotRange whole = slots(split.parent);
  if (children != groups() || split.boundary <= whole.begin || split.boundary >= whole.end)
    return false;
  GroupPhase of_children = GroupPhase::gone;
  if (split.phase != SplitPhase::abandoned) {
    Entry& parent = groups_[split.parent];
    if (parent.phase != GroupPhase::live || parent.children != 0) return false;
    parent.children = children;
    parent.seal_revision = split.seal_revision;
    if (split.phase == SplitPhase::committed) parent.phase = GroupPhase::retired;
    if (split.phase == SplitPhase::finished) parent.phase = GroupPhase::gone;
    of_children = split.is_committed() ? GroupPhase::live : GroupPhase::loading;
  }
  groups_.push_back({{whole.begin, split.boundary}, of_children, split.parent});
  groups_.push_back({{split.boundary, whole.end}, of_children, split.parent});
  return true;
}

uint32_t ShardMap::index_of_slot(uint32_t slot) const {
  if (live_.size() == bootstrap_shards_) return slot * bootstrap_shards_ / kSlots;
  return static_cast<uint32_t>(std::upper_bound(first_slots_.begin(), first_slots_.end(), slot) -
                               first_slots_.begin() - 1);
}

std::span<const uint32_t> ShardMap::groups_of_range(ByteView start, ByteView end) const {
  const std::span<const uint32_t> all = live_;
  const std::optional<uint32_t> slot = slot_of_range(start, end);
  return slot ? all.subspan(index_of_slot(*slot), 1) : all;
}

std::span<const uint32_t> ShardMap::heirs_of(uint32_t group) const {
  const SlotRange range = slots(group);
  if (range.size() == 0) return {};
  const uint32_t first = index_of_slot(range.begin);
  return std::span<const uint32_t>(live_).subspan(first, index_of_slot(range.end - 1) - first + 1);
}

}  // namespace grey::kv
