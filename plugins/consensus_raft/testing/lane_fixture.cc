#include "testing/lane_fixture.h"

#include <utility>

#include "testing/graveyard.h"

namespace grey::raft::testing {

void LaneTest::TearDown() {
  if (!lane_ || lane_host_ != host_.get()) return;
  world_.end_test();
  disk_.clear_faults();
  // Most clients were local variables of the test.
  for (const auto& [number, group] : lane_->groups()) group->client = nullptr;
  bool closed = false;
  lane_->close([&] { closed = true; });
  EXPECT_TRUE(world_.run_until([&] { return closed; }, 10 * kSecond));
}

// A lane that was killed while it was idle is destroyed like one that was closed.
LaneTest::~LaneTest() {
  if (lane_ && lane_host_ != host_.get()) retired_[lane_host_] = std::move(lane_);
  for (std::unique_ptr<TestHost>& host : retired_hosts_) {
    if (!host->has_tasks()) continue;
    bury(std::move(retired_[host.get()]));
    bury(std::move(host));
  }
  disk_.discard();
}

}  // namespace grey::raft::testing
