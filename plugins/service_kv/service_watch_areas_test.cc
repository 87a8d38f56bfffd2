// Which watches keep their areas, through whole nodes.
#include "shard/history_table.h"
#include "testing/watch_fixture.h"

namespace grey::kv {
namespace {

struct WatchAreasTest : WatchFixture {};

TEST_F(WatchAreasTest, FinishedWatchesGiveUpTheirAreasAndPausedOnesDoNot) {
  settings["watch_history"] = "1000000";
  start(kAreasByUseLevel);
  WatchClient& open = watch(2, "open/{t}");
  WatchClient& paused = watch(2, "paused/{t}");
  paused.refuses = [] { return true; };
  write("paused/{t}", "1");
  const std::string replaced = watch(2, "first/{t}").token();
  clients.back().watch = {};
  write("first/{t}", "missed");
  for (int round = 0; round < 3; ++round) {
    world.run_for(25'000);
    for (int job = 0; job < 61; ++job) {
      watch(2, std::to_string(100 * round + job) + "/{t}").watch = {};
    }
  }
  world.run_for(25'000);
  const std::string since = watch(2, "config/{t}").token();
  clients.back().watch = {};
  for (int i = 0; i < 30; ++i) write("cache/{t}", std::string(20'000, 'x'));
  write("open/{t}", "2");
  paused.refuses = nullptr;
  paused.resume();
  world.run_for(2000);
  EXPECT_EQ(start_code("config/{t}", kKvWatchPrefix, since), KvCode::ok);
  EXPECT_EQ(start_code("first/{t}", kKvWatchPrefix, replaced), kCompacted);
  EXPECT_EQ(open.lines, Lines{"open/{t}=2"});
  EXPECT_EQ(paused.lines, Lines{"paused/{t}=1"});
}

}  // namespace
}  // namespace grey::kv
