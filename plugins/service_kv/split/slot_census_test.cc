#include "split/slot_census.h"

#include <gtest/gtest.h>

#include <string>

#include "grey/glue/bytes.h"

namespace grey::kv {
namespace {

std::optional<uint32_t> dominant_slot_with(int tagged, int spread) {
  SlotCensus census({0, kSlots});
  const std::string value(100, 'v');
  for (int i = 0; i < tagged + spread; ++i) {
    const std::string key = std::string(i < tagged ? "\1{tag}" : "\1plain") + std::to_string(i);
    const ScanItem item{view_of(key), view_of(value)};
    census.add({&item, 1});
  }
  return census.dominant_slot();
}

TEST(SlotCensus, FindsATagThatFillsTheShard) {
  EXPECT_EQ(dominant_slot_with(1000, 50), slot_of(view_of("tag")));
  EXPECT_EQ(dominant_slot_with(1000, 200), std::nullopt);
  EXPECT_EQ(dominant_slot_with(5, 0), std::nullopt);
  EXPECT_EQ(dominant_slot_with(0, 0), std::nullopt);
}

}  // namespace
}  // namespace grey::kv
