#include "coordination/process_tree.h"

#include <gtest/gtest.h>

namespace greyctl {
namespace {

TEST(ProcessTree, AProcessNameCannotForgeItsParent) {
  EXPECT_EQ(parent_in_stat("12 (sh) S 7 12 12 0"), 7);
  EXPECT_EQ(parent_in_stat("12 (x) S 1 (\n) R 7 12 12 0"), 7);
  for (const char* bad : {"", "12 (sh", "12 (sh)", "12 (sh) S "}) EXPECT_FALSE(parent_in_stat(bad));
}

}  // namespace
}  // namespace greyctl
