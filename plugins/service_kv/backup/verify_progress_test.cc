#include "backup/verify_progress.h"

#include <gtest/gtest.h>

#include "grey/glue/bytes.h"

namespace grey::kv {
namespace {

constexpr uint64_t kWeekMs = uint64_t{7} * 86'400'000;
constexpr SlotRange kLowSlots{0, 100};
constexpr SlotRange kHighSlots{100, kSlots};

VerifyProgress scheduled_run(uint32_t node, uint64_t now_ms) {
  VerifyProgress progress;
  progress.begin_round(VerifyTrigger::schedule, now_ms);
  progress.begin_run(node, VerifyTrigger::schedule);
  return progress;
}

TEST(VerifyProgressTest, ARoundIsOwedUntilItsRunsHaveFoundAllShardsEqual) {
  VerifyProgress progress = scheduled_run(1, kWeekMs);
  EXPECT_FALSE(progress.is_round_due(2 * kWeekMs, kWeekMs)) << "the run is resumed first";
  progress.found_equal(kLowSlots);
  progress.end_run(kWeekMs + 1);
  EXPECT_TRUE(progress.is_owed);
  EXPECT_EQ(progress.success_ms, 0U);
  EXPECT_TRUE(progress.is_overdue(2 * kWeekMs + 1, kWeekMs));
  progress.begin_run(2, VerifyTrigger::schedule);
  progress.found_equal(kHighSlots);
  progress.end_run(kWeekMs + 2);
  EXPECT_FALSE(progress.is_owed);
  EXPECT_EQ(progress.success_ms, kWeekMs + 2);
  EXPECT_FALSE(progress.is_overdue(3 * kWeekMs, kWeekMs));
  EXPECT_FALSE(progress.is_round_due(2 * kWeekMs - 1, kWeekMs));
  EXPECT_TRUE(progress.is_round_due(2 * kWeekMs, kWeekMs));
  EXPECT_FALSE(progress.is_round_due(9 * kWeekMs, 0) || progress.is_overdue(9 * kWeekMs, 0));
}

TEST(VerifyProgressTest, RunsOfOneRoundAddUpAndALaterRoundStartsOver) {
  VerifyProgress first = scheduled_run(1, kWeekMs);
  VerifyProgress second = first;
  first.found_equal(kLowSlots);
  second.begin_run(2, VerifyTrigger::schedule);
  second.found_equal(kHighSlots);
  first.merge(second, kWeekMs);
  second.merge(first, kWeekMs);
  EXPECT_TRUE(first == second && first.equal.all());
  EXPECT_EQ(first.owner, 2U);
  first.end_run(kWeekMs);
  second.begin_round(VerifyTrigger::request, kWeekMs - 1);  // with a slower clock
  first.merge(second, kWeekMs);
  EXPECT_TRUE(first.equal.none());
  EXPECT_EQ(first.success_ms, kWeekMs);
}

TEST(VerifyProgressTest, ASuccessInTheFutureIsDropped) {
  VerifyProgress wrong;
  VerifyProgress right;
  wrong.success_ms = 9 * kWeekMs;
  right.success_ms = kWeekMs;
  wrong.merge(right, kWeekMs);
  EXPECT_EQ(wrong.success_ms, kWeekMs);
}

TEST(VerifyProgressTest, EncodingRoundTripsAndDetectsCorruption) {
  VerifyProgress progress = scheduled_run(3, kWeekMs);
  progress.trigger = VerifyTrigger::request;
  progress.since_ms = 5;
  progress.success_ms = 6;
  for (const SlotRange slots : {SlotRange{0, 1}, SlotRange{7, 9}, kHighSlots}) {
    progress.found_equal(slots);
  }
  const std::string bytes = encode_verify_progress(progress);
  EXPECT_TRUE(decode_verify_progress(view_of(bytes)) == progress);
  for (size_t i = 0; i < bytes.size(); ++i) {
    std::string changed = bytes;
    changed[i] ^= 1;
    EXPECT_FALSE(decode_verify_progress(view_of(changed))) << i;
    EXPECT_FALSE(decode_verify_progress(view_of(bytes.substr(0, i)))) << i;
  }
}

}  // namespace
}  // namespace grey::kv
