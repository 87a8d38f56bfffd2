// The waits that the slow-request log names, from whole nodes in simulated time.
#include <gmock/gmock.h>

#include "testing/backup_taker.h"
#include "testing/service_fixture.h"

namespace grey::kv {
namespace {

struct SlowLogTest : ServiceTest {
  void SetUp() override {
    settings["slow_request"] = "50000000";
    make(3);
  }
  // Waits for the request, and checks the longest phase in the first node's log.
  void expect_longest(const std::string& phase) {
    ASSERT_TRUE(world.run_until([this] { return slow.calls != 0; }));
    EXPECT_THAT(servers[0]->node.logged,
                ::testing::Contains(::testing::HasSubstr(" ms (ok): " + phase)));
  }

  KvRequest slow_put = request_for(KvOperation::put, "key", "value");
  Answer slow;
};

TEST_F(SlowLogTest, NamesAnElection) {
  decree.lead_all(9, 0);
  world.run_for(10);
  submit(1, slow_put, &slow);
  world.run_for(100);
  decree.lead_all(9, 1);
  expect_longest("leader wait");
}

TEST_F(SlowLogTest, NamesABackupsHoldOfAForwardedWrite) {
  decree.hold_commits = true;
  Taker taker(servers[0].get());
  world.run_for(20);
  submit(2, slow_put, &slow);
  world.run_for(100);
  decree.release_commits();
  expect_longest("backup wait");
  EXPECT_TRUE(world.run_until([&] { return taker.over; }));
}

TEST_F(SlowLogTest, NamesTheShardClockOnceTheElectionIsOver) {
  decree.lead_all(9, 0);
  world.run_for(10);
  slow_put.ttl_ms = 60'000;
  submit(1, slow_put, &slow);
  world.run_for(20);
  decree.hold_commits = true;
  decree.lead_all(9, 1);
  world.run_for(200);
  decree.release_commits();
  expect_longest("clock wait");
}

}  // namespace
}  // namespace grey::kv
