#include "duration.h"

#include <gtest/gtest.h>

namespace greyctl {
namespace {

using std::chrono::milliseconds;

TEST(Duration, ReadsEveryUnit) {
  EXPECT_EQ(parse_duration("500ms"), milliseconds(500));
  EXPECT_EQ(parse_duration("5s"), milliseconds(5'000));
  EXPECT_EQ(parse_duration("2m"), milliseconds(120'000));
  EXPECT_EQ(parse_duration("1h"), milliseconds(3'600'000));
  EXPECT_EQ(parse_duration("0s"), milliseconds(0));
}

TEST(Duration, AddsUnitsInDescendingOrder) {
  EXPECT_EQ(parse_duration("1d1h1m1s1ms"), milliseconds(90'061'001));
  for (const char* text : {"30m1h", "1m1m", "1h30", "1h-1m", "1h 30m", "36600d1ms"}) {
    EXPECT_EQ(parse_duration(text), std::nullopt) << text;
  }
}

TEST(Duration, RefusesEverythingElse) {
  for (const char* text : {"", "5", "s", "-5s", "+5s", "5 s", " 5s", "5s ", "1.5s", "5S", "5w",
                           "5ss", "99999999999999999999s", "9223372036854775807h"}) {
    EXPECT_EQ(parse_duration(text), std::nullopt) << text;
  }
}

TEST(Duration, PrintsReadableUnits) {
  EXPECT_EQ(duration_text(std::chrono::milliseconds(882)), "882ms");
  EXPECT_EQ(duration_text(std::chrono::milliseconds(3'599'882)), "59m59s");
  EXPECT_EQ(duration_text(std::chrono::hours(49)), "2d1h");
}

}  // namespace
}  // namespace greyctl
