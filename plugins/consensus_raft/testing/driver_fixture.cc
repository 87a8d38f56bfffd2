#include "testing/driver_fixture.h"

#include <utility>

#include "testing/graveyard.h"

namespace grey::raft::testing {

void DriverTest::TearDown() {
  world_.end_test();
  for (auto& [number, state] : states_) state.disk.clear_faults();
  std::erase_if(nodes_, [](const auto& entry) { return !entry.second; });
  for (auto& [number, node] : nodes_) {
    node->relays.test_has_ended = true;
    for (auto& [group, machine] : node->machines) {
      if (machine) machine->let_go();
    }
    node->stop();
  }
  for (const auto& entry : nodes_) {
    const TestNode& node = *entry.second;
    SCOPED_TRACE(::testing::Message() << "stopping node " << entry.first);
    EXPECT_TRUE(world_.run_until([&] { return node.stopped.done; }, 10 * kSecond));
    EXPECT_EQ(node.relays.outstanding, 0);
  }
}

DriverTest::~DriverTest() {
  bury(std::move(dead_));
  for (auto& [number, state] : states_) state.disk.discard();
}

}  // namespace grey::raft::testing
