#include "versioned/resume_pace.h"

#include <gtest/gtest.h>

namespace grey::kv {
namespace {

constexpr uint64_t at_ms(uint64_t ms) {
  return (1000 + ms) * 1'000'000;
}

TEST(ResumePaceTest, AStatusIsReusedOnlyBrieflyAndAfterABurst) {
  ResumePace pace;
  for (uint64_t ms = 0; ms < 1000; ms += 10) {
    pace.note_status(at_ms(ms));
    ASSERT_FALSE(pace.reuses_status(at_ms(ms)));
  }
  for (int i = 0; i < 1000; ++i) pace.note_status(at_ms(1000));
  EXPECT_TRUE(pace.reuses_status(at_ms(1009)));
  EXPECT_FALSE(pace.reuses_status(at_ms(1010)));
}

TEST(ResumePaceTest, ACheapReadHoldsTheNextWatchOnlyBriefly) {
  ResumePace pace;
  EXPECT_FALSE(pace.hold(at_ms(0)));
  pace.note_history_read(at_ms(0), at_ms(1));
  EXPECT_TRUE(pace.hold(at_ms(2)));
  EXPECT_EQ(pace.release_ns(), at_ms(9));
  pace.release();
  EXPECT_FALSE(pace.hold(at_ms(9)));
}

TEST(ResumePaceTest, AfterALongPassWatchesGatherWhileMoreArriveButNotForEver) {
  ResumePace pace;
  pace.note_history_read(at_ms(0), at_ms(500));
  EXPECT_TRUE(pace.hold(at_ms(500)));
  EXPECT_EQ(pace.release_ns(), at_ms(600));
  for (uint64_t ms = 550; ms < 1500; ms += 50) {
    ASSERT_GT(pace.release_ns(), at_ms(ms));
    pace.note_history_read(at_ms(ms - 50), at_ms(ms));
    pace.hold(at_ms(ms));
  }
  EXPECT_EQ(pace.release_ns(), at_ms(1500));
}

}  // namespace
}  // namespace grey::kv
