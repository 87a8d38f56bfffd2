#include "quota/quota_ledger.h"

#include <gtest/gtest.h>

#include "grey/glue/bytes.h"
#include "quota/quota_gate.h"

namespace grey::kv {
namespace {

struct QuotaLedgerTest : ::testing::Test {
  QuotaLedgerTest() { ledger.set_limits({{"a/", 100}}, ShardMap(2)); }
  QuotaStatus report(uint32_t shard, uint64_t index, uint64_t bytes, uint64_t now_ns = 1) {
    ledger.add({{"other/", "a/"}, {{shard, 1, index, {999, bytes}}}}, now_ns);
    return ledger.statuses().at(0);
  }

  QuotaLedger ledger;
};

TEST_F(QuotaLedgerTest, CountsEachShardOnceByItsMostAdvancedReplica) {
  EXPECT_FALSE(report(0, 5, 40).is_complete);
  EXPECT_TRUE(report(1, 5, 30).is_complete);
  EXPECT_EQ(report(1, 5, 30).used_bytes, 70U);
  EXPECT_EQ(report(1, 4, 90).used_bytes, 70U);
  EXPECT_FALSE(report(1, 6, 59).exceeded());
  EXPECT_TRUE(report(1, 7, 60).exceeded());
  EXPECT_EQ(report(2, 9, 1).used_bytes, 100U);
}

TEST_F(QuotaLedgerTest, KeepsAFigureUntilAReplicaReportsAnother) {
  constexpr uint64_t kLater = 1 + QuotaLedger::kFigureOutdatedNs;
  report(0, 5, 40);
  EXPECT_EQ(report(1, 5, 30, kLater).used_bytes, 70U);
  EXPECT_EQ(report(0, 6, kUncounted, kLater).used_bytes, 70U);
  EXPECT_EQ(report(0, 2, 10, kLater).used_bytes, 40U);
}

TEST_F(QuotaLedgerTest, APartialSumCanExceedTheLimit) {
  EXPECT_TRUE(report(0, 5, 100).exceeded());
}

TEST_F(QuotaLedgerTest, ANewLimitKeepsTheFiguresAndADeletionDropsThem) {
  report(0, 5, 40);
  ledger.set_limits({{"a/", 40}}, ShardMap(2));
  EXPECT_TRUE(ledger.statuses().at(0).exceeded());
  ledger.set_limits({}, ShardMap(2));
  ledger.set_limits({{"a/", 40}}, ShardMap(2));
  EXPECT_EQ(ledger.statuses().at(0).used_bytes, 0U);
}

TEST_F(QuotaLedgerTest, AParentCountsUntilBothChildrenServeAndHaveReported) {
  const auto enter = [this](SplitPhase phase) {
    const Split split{.parent = 1, .boundary = 4096, .phase = phase};
    ledger.set_limits({{"a/", 100}}, ShardMap(2, {{3, split}}));
    return ledger.statuses().at(0);
  };
  report(0, 5, 70);
  report(1, 5, 30);
  enter(SplitPhase::copying);
  EXPECT_EQ(report(2, 1, 45).used_bytes, 100U);
  EXPECT_EQ(enter(SplitPhase::committed).used_bytes, 100U);
  EXPECT_TRUE(enter(SplitPhase::finished).is_complete);
  EXPECT_EQ(report(2, 2, 80).used_bytes, 110U);
  report(2, 3, 10);
  EXPECT_EQ(report(3, 1, 25).used_bytes, 65U);
  EXPECT_EQ(report(0, 6, 70).used_bytes, 65U);
  EXPECT_EQ(enter(SplitPhase::abandoned).used_bytes, 100U);
}

TEST(QuotaUsageReport, SurvivesEncodingAndRejectsOtherLengths) {
  const UsageReport report{{"", "a\xff"}, {{0, 1, 2, {3, kUncounted}}, {7, 8, 9, {0, 1}}}};
  const std::string message = encode_usage_report(report);
  UsageReport decoded;
  ASSERT_TRUE(decode_usage_report(view_of(message), &decoded));
  EXPECT_EQ(decoded, report);
  for (size_t size = 0; size < message.size(); ++size) {
    EXPECT_FALSE(decode_usage_report(view_of(message.substr(0, size)), &decoded)) << size;
  }
  EXPECT_FALSE(decode_usage_report(view_of(message + "x"), &decoded));
}

TEST(QuotaPrefix, IsPrintedWithoutQuotesOrControlCharacters) {
  EXPECT_EQ(printable_prefix("{app}:v1/\"\\\n%\xff"), "{app}:v1/%22%5C%0A%25%FF");
}

}  // namespace
}  // namespace grey::kv
