#include "shard/versioned/erased_deletions.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <random>

namespace grey::kv {
namespace {

bool may_have_key(const ErasedDeletions& deletions, const std::string& key, int64_t revision) {
  return deletions.may_have(key, key + '\0', revision);
}

TEST(ErasedDeletionsTest, AFewDeletionsAreExact) {
  ErasedDeletions deletions;
  deletions.since = 3;
  deletions.add({{"b", 10}, {"d", 20}, {"b", 12}});
  EXPECT_TRUE(may_have_key(deletions, "b", 12));
  EXPECT_FALSE(may_have_key(deletions, "b", 13));
  EXPECT_FALSE(may_have_key(deletions, "c", 4));
  EXPECT_FALSE(deletions.may_have("c", "d", 4));
  EXPECT_TRUE(deletions.may_have("c", "", 4));
  EXPECT_FALSE(may_have_key(deletions, "c", 3));
  EXPECT_TRUE(may_have_key(deletions, "c", 2)) << "it knows nothing that old";
}

TEST(ErasedDeletionsTest, BusyDirectoriesDoNotCoverTheKeyBetweenThem) {
  ErasedDeletions deletions;
  for (int64_t revision = 1; revision <= 2000; ++revision) {
    const std::string name = std::to_string(revision * 7919);
    deletions.add({{"/service/events/" + name, revision}, {"/service/members/" + name, revision}});
  }
  EXPECT_FALSE(may_have_key(deletions, "/service/leader", 1));
  EXPECT_LT(deletions.encode().size(), ErasedDeletions::kMaxIntervals * 80);
}

TEST(ErasedDeletionsTest, ItNeverMissesADeletion) {
  std::mt19937 random(1);  // NOLINT(cert-msc32-c,cert-msc51-cpp): the test must be repeatable
  const auto random_key = [&random] {
    std::string key(random() % 3 == 0 ? ErasedDeletions::kKeyHeadBytes - 3 : 0, 'a');
    for (auto left = 1 + random() % 7; left != 0; --left) key += "\0a\xff"[random() % 3];
    return key;
  };
  ErasedDeletions deletions;
  std::vector<ErasedDeletion> all;
  for (int64_t revision = 1; revision <= 50; ++revision) {
    std::vector<ErasedDeletion> added(20);
    for (ErasedDeletion& each : added)
      each = all.emplace_back(ErasedDeletion{random_key(), revision});
    deletions.add(added);
    const std::string bytes = deletions.encode();
    ASSERT_TRUE(deletions.decode(bytes));
  }
  for (const ErasedDeletion& each : all) {
    ASSERT_TRUE(may_have_key(deletions, each.key, each.revision));
    ASSERT_TRUE(deletions.may_have(std::min(each.key, random_key()), "", each.revision));
  }
  const std::string bytes = deletions.encode();
  EXPECT_FALSE(deletions.decode(std::string_view(bytes).substr(0, bytes.size() - 1)));
}

}  // namespace
}  // namespace grey::kv
