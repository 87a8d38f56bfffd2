#include "calls/paused_watches.h"

#include <gtest/gtest.h>

namespace grey::etcd {
namespace {

using Ids = std::vector<int64_t>;

TEST(PausedWatchesTest, ARoundEndsWhenEachWatchHasAnOutcome) {
  PausedWatches paused;
  for (const int64_t id : {7, 3, 5}) paused.refuse(id);
  EXPECT_EQ(paused.next_round(), (Ids{7, 3, 5}));
  paused.refuse(1);
  paused.accept(7);
  paused.refuse(3);
  EXPECT_EQ(paused.next_round(), Ids{});
  paused.remove(5);
  EXPECT_EQ(paused.next_round(), (Ids{3, 1}));
  paused.accept(3);
  paused.accept(1);
  EXPECT_TRUE(paused.empty());
}

TEST(PausedWatchesTest, ARoundIsTwiceWhatTheStreamHasServed) {
  PausedWatches paused;
  for (int64_t id = 0; id < 10'000; ++id) paused.refuse(id);
  size_t rounds = 0;
  size_t offers = 0;
  for (; !paused.empty(); ++rounds) {
    const Ids round = paused.next_round();
    offers += round.size();
    for (size_t i = 0; i < round.size(); ++i) {
      i < 100 ? paused.accept(round[i]) : paused.refuse(round[i]);
    }
  }
  EXPECT_LE(rounds, 103U);
  EXPECT_LE(offers, 20'000U);
}

}  // namespace
}  // namespace grey::etcd
