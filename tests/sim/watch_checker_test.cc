#include "watch_checker.h"

#include <gtest/gtest.h>

namespace grey::sim {
namespace {

class WatchCheckerTest : public testing::Test {
 protected:
  // The revision is also the entry's index.
  WatchEvent apply(KvEventType type, const std::string& key, uint64_t revision, uint32_t shard = 0,
                   const std::string& txn = "") {
    WatchEvent event{type, key, revision, type == KvEventType::put ? "value" : ""};
    log_.append({event, shard, revision, txn});
    return event;
  }
  WatchEvent put(const std::string& key, uint64_t revision, uint32_t shard = 0,
                 const std::string& txn = "") {
    return apply(KvEventType::put, key, revision, shard, txn);
  }
  WatchChecker open(bool initial = false) {
    WatchChecker checker(&log_, {"a/", true, initial});
    checker.opened();
    return checker;
  }
  static WatchBatch live(std::vector<WatchEvent> events, uint32_t txn_shards = 0,
                         const std::string& txn_id = "") {
    return {std::move(events), false, txn_shards, txn_id, "token"};
  }
  static WatchBatch listed(std::vector<WatchEvent> events) { return {std::move(events), true}; }

  ChangeLog log_;
};

TEST_F(WatchCheckerTest, RequiresAParentsChangesBeforeThoseOfItsDescendants) {
  log_.set_parent(3, 0);
  log_.set_parent(5, 3);
  WatchChecker checker = open();
  const WatchEvent in_parent = put("a/1", 1);
  const WatchEvent in_grandchild = put("a/2", 2, 5);
  EXPECT_EQ(WatchChecker(checker).accept(live({in_grandchild})), "missed: " + describe(in_parent));
  EXPECT_EQ(checker.accept(live({in_parent})), "");
  EXPECT_EQ(checker.accept(live({in_grandchild})), "");
}

TEST_F(WatchCheckerTest, AcceptsShardsInAnyOrderAndIgnoresOtherKeys) {
  WatchChecker checker = open();
  const WatchEvent first = put("a/1", 1);
  put("b/1", 2);
  const WatchEvent second = apply(KvEventType::erase, "a/1", 3);
  EXPECT_EQ(checker.accept(live({put("a/2", 1, 1)})), "");
  ASSERT_NE(checker.first_pending(), nullptr);
  EXPECT_EQ(checker.first_pending()->event, first);
  EXPECT_EQ(checker.accept(live({first, second})), "");
  EXPECT_EQ(checker.first_pending(), nullptr);
}

TEST_F(WatchCheckerTest, RejectsGapsAndRepeats) {
  WatchChecker checker = open();
  const WatchEvent first = put("a/1", 1);
  const WatchEvent second = put("a/2", 2);
  EXPECT_EQ(WatchChecker(checker).accept(live({second})), "missed: put of a/1 at revision 1");
  EXPECT_EQ(checker.accept(live({first})), "");
  EXPECT_EQ(checker.accept(live({first})), "repeated or out of order: put of a/1 at revision 1");
}

TEST_F(WatchCheckerTest, RejectsEventsThatDifferFromTheLog) {
  WatchChecker checker = open();
  WatchEvent event = put("a/1", 1);
  event.lease[0] = 1;
  EXPECT_EQ(checker.accept(live({event})), "wrong value or lease: put of a/1 at revision 1");
  apply(KvEventType::expired, "a/1", 2);
  EXPECT_EQ(checker.accept(live({{KvEventType::erase, "a/1", 2}})),
            "never applied: delete of a/1 at revision 2");
  EXPECT_EQ(checker.accept(live({put("b/1", 3)})), "not watched: put of b/1 at revision 3");
}

TEST_F(WatchCheckerTest, AWatchStartsBetweenItsRequestAndItsOpening) {
  const WatchEvent old = put("a/1", 1);
  WatchChecker checker(&log_, {"a/", true});
  const WatchEvent early = put("a/1", 2);
  put("a/2", 3);
  checker.opened();
  const WatchEvent later = put("a/1", 4);
  EXPECT_EQ(WatchChecker(checker).accept(live({later})), "");
  EXPECT_EQ(WatchChecker(checker).accept(live({old})),
            "older than the watch: put of a/1 at revision 1");
  EXPECT_EQ(checker.accept(live({early, later})), "missed: put of a/2 at revision 3");
}

TEST_F(WatchCheckerTest, RejectsAnEntryThatIsSplit) {
  WatchChecker checker = open();
  const WatchEvent expiry = apply(KvEventType::expired, "a/1", 2);
  put("a/1", 2);
  EXPECT_EQ(checker.accept(live({expiry})),
            "missed in its entry's batch: put of a/1 at revision 2");
}

TEST_F(WatchCheckerTest, ATransactionsPartsComeAloneAndWithOneId) {
  WatchChecker checker = open();
  const WatchEvent home = put("a/1", 1, 0, "t");
  const WatchEvent other = put("a/2", 1, 1, "t");
  EXPECT_EQ(WatchChecker(checker).accept(live({home, put("a/3", 2)}, 2, "x")),
            "a batch mixes shards or transactions: put of a/3 at revision 2");
  EXPECT_EQ(WatchChecker(checker).accept(live({home})),
            "wrong number of shards: put of a/1 at revision 1");
  EXPECT_EQ(checker.accept(live({home}, 2, "x")), "");
  EXPECT_EQ(WatchChecker(checker).accept(live({other}, 2, "x")), "");
  EXPECT_EQ(checker.accept(live({other}, 2, "y")),
            "a transaction's parts have different ids: put of a/2 at revision 1");
}

TEST_F(WatchCheckerTest, AListingMustBeCurrentAndJoinTheChanges) {
  const WatchEvent stale = put("a/1", 1);
  const WatchEvent current = put("a/1", 2);
  WatchChecker checker = open(true);
  const WatchEvent during = put("a/1", 3);
  WatchChecker late = checker;
  EXPECT_EQ(WatchChecker(checker).accept(listed({stale})),
            "stale listing: put of a/1 at revision 1");
  EXPECT_EQ(checker.accept(listed({current})), "");
  EXPECT_EQ(late.accept(listed({during})), "");
  EXPECT_EQ(checker.synced() + late.synced(), "");
  EXPECT_EQ(late.accept(live({during})), "repeated: put of a/1 at revision 3");
  EXPECT_EQ(checker.accept(live({put("a/1", 4)})), "missed: put of a/1 at revision 3");
}

TEST_F(WatchCheckerTest, OnlyAnExpiredKeyMayBeMissingFromAListing) {
  put("a/1", 1);
  put("a/2", 2);
  WatchChecker checker = open(true);
  EXPECT_EQ(checker.synced(), "");
  EXPECT_EQ(checker.accept(live({apply(KvEventType::expired, "a/1", 3)})), "");
  EXPECT_EQ(checker.accept(live({put("a/2", 4)})), "missed: put of a/2 at revision 2");
}

TEST_F(WatchCheckerTest, ATokenComesOnlyAfterTheListing) {
  WatchChecker checker = open(true);
  const WatchEvent event = put("a/1", 1);
  EXPECT_EQ(checker.accept(live({event})), "a token during the listing");
  EXPECT_EQ(checker.synced(), "");
  EXPECT_EQ(checker.accept({{event}}), "a batch without a token");
}

TEST_F(WatchCheckerTest, ComparesTheMirrorWithTheStore) {
  const WatchEvent first = put("a/1", 1);
  const WatchEvent second = put("a/2", 2);
  WatchChecker checker = open(true);
  EXPECT_EQ(checker.accept(listed({first})), "");
  EXPECT_EQ(checker.compare_mirror({{"a/1", first}, {"b/1", second}}), "");
  EXPECT_EQ(checker.compare_mirror({{"a/1", first}, {"a/2", second}}),
            "missed: put of a/2 at revision 2");
  EXPECT_EQ(checker.compare_mirror({}),
            "the store differs from the last event: put of a/1 at revision 1");
}

TEST_F(WatchCheckerTest, TruncationRemovesTheEndOfOneShard) {
  const WatchEvent lost = put("a/1", 2);
  const WatchEvent kept = put("a/2", 2, 1);
  log_.truncate(0, 2);
  EXPECT_FALSE(log_.find(lost));
  EXPECT_EQ(log_.find(kept), 0u);
}

}  // namespace
}  // namespace grey::sim
