#include "layout/shard_map.h"

#include <gtest/gtest.h>

#include <random>
#include <vector>

#include "grey/glue/bytes.h"

namespace grey::kv {
namespace {

Split halves_of(const ShardMap& map, uint32_t parent, SplitPhase phase) {
  const SlotRange slots = map.slots(parent);
  return {.parent = parent, .boundary = slots.begin + slots.size() / 2, .phase = phase};
}

std::vector<uint32_t> listed(std::span<const uint32_t> groups) {
  return {groups.begin(), groups.end()};
}

TEST(ShardMap, StartsWithTheMappingOfEarlierReleases) {
  for (const uint32_t shards : {1U, 3U, 32U, 1000U, kSlots}) {
    const ShardMap map(shards);
    for (uint32_t slot = 0; slot < kSlots; ++slot) {
      const uint32_t group = slot * shards / kSlots + 1;
      ASSERT_EQ(map.group_of_slot(slot), group);
      ASSERT_TRUE(map.slots(group).contains(slot)) << shards << " " << slot;
    }
  }
}

TEST(ShardMap, ChildrenServeOnlyOnceTheSplitIsCommitted) {
  const auto after = [](SplitPhase phase) {
    return ShardMap(2, {{3, halves_of(ShardMap(2), 1, phase)}});
  };
  using Groups = std::vector<uint32_t>;
  EXPECT_EQ(after(SplitPhase::copying).live(), (Groups{1, 2}));
  EXPECT_EQ(after(SplitPhase::copying).phase(4), GroupPhase::loading);
  EXPECT_EQ(after(SplitPhase::committed).live(), (Groups{3, 4, 2}));
  EXPECT_EQ(after(SplitPhase::committed).phase(1), GroupPhase::retired);
  EXPECT_EQ(listed(after(SplitPhase::finished).heirs_of(1)), (Groups{3, 4}));
  EXPECT_TRUE(after(SplitPhase::finished).is_gone(1));
  EXPECT_EQ(after(SplitPhase::abandoned).live(), (Groups{1, 2}));
  EXPECT_EQ(after(SplitPhase::abandoned).children_of(1), 0U);
  EXPECT_EQ(listed(after(SplitPhase::abandoned).heirs_of(4)), Groups{1});
  EXPECT_TRUE(after(SplitPhase::abandoned).heirs_of(99).empty());
}

TEST(ShardMap, EverySlotHasOneLiveGroupAfterRandomSplits) {
  std::mt19937 random(54);
  Splits splits;
  ShardMap map(3);
  for (int round = 0; round < 200; ++round) {
    const uint32_t parent = map.live()[random() % map.shards()];
    if (map.slots(parent).size() < 2) continue;
    splits[map.groups()] = halves_of(map, parent, static_cast<SplitPhase>(1 + random() % 3));
    map = ShardMap(3, splits);
  }
  ASSERT_EQ(map.fault(), "");
  uint32_t slots = 0;
  for (const uint32_t group : map.live()) slots += map.slots(group).size();
  EXPECT_EQ(slots, kSlots);
  for (uint32_t slot = 0; slot < kSlots; ++slot)
    ASSERT_TRUE(map.slots(map.group_of_slot(slot)).contains(slot));
  EXPECT_EQ(listed(map.groups_of_range(view_of("{a}1"), view_of("{a}2"))),
            std::vector{map.group_of(view_of("a"))});
  EXPECT_EQ(listed(map.groups_of_range(view_of("a"), view_of("b"))), map.live());
}

TEST(ShardMap, RejectsContradictorySplits) {
  const Split split = halves_of(ShardMap(2), 1, SplitPhase::copying);
  EXPECT_NE(ShardMap(2, {{4, split}}).fault(), "");
  EXPECT_NE(ShardMap(2, {{3, split}, {5, split}}).fault(), "");
  EXPECT_NE(ShardMap(2, {{3, {.parent = 2, .boundary = split.boundary}}}).fault(), "");
  EXPECT_NE(ShardMap(2, {{3, {.parent = 7, .boundary = 1}}}).fault(), "");
}

}  // namespace
}  // namespace grey::kv
