#include "config/suggestion.h"

#include <gtest/gtest.h>

#include <vector>

namespace greyd {
namespace {

TEST(SuggestionTest, NearestOrNothing) {
  const std::vector<std::string> known = {"id", "shards", "replication_factor"};
  EXPECT_EQ(nearest("Shard", known), "shards");
  EXPECT_EQ(nearest("replicaton_facter", known), "replication_factor");
  EXPECT_EQ(nearest("ip", known), "id");
  EXPECT_EQ(nearest("xy", known), "");
  EXPECT_EQ(nearest(std::string(100000, 's'), known), "");
  EXPECT_EQ(nearest("shards", {}), "");
}

}  // namespace
}  // namespace greyd
