#include "request/fetch_queue.h"

#include <gtest/gtest.h>

#include <functional>
#include <map>
#include <string>

#include "grey/testkit/sim_network.h"
#include "grey/testkit/sim_process.h"

namespace grey::kv {
namespace {

// A read's name is a capital letter for a get, and a small one for a keyspace scan.
struct FetchQueueTest : ::testing::Test, EngineReadHandler {
  static constexpr uint32_t kSlots = 6;
  static constexpr uint64_t kStepNs = 10'000'000;
  static constexpr uint64_t kLargestValueBytes = 8 << 20;  // leaves four slots

  void TearDown() override {
    run([this] {
      for (auto& [name, read] : reads) {
        if (read.state == OperationState::queued) queue.leave(&read);
      }
    });
  }

  // These three return the reads that have got a slot meanwhile.
  std::string run(const std::function<void()>& action) {
    started.clear();
    process->loop(0)->enqueue(action);
    world.run_until(world.now_ns() + kStepNs);
    return started;
  }
  std::string start(const std::string& names) {
    return run([&] {
      for (const char name : names) {
        const OperationKind kind = name < 'a' ? OperationKind::get : OperationKind::keyspace_read;
        Operation& read = reads.try_emplace(name, kind).first->second;
        read.id = static_cast<unsigned char>(name);
        read.read().engine_handler = this;
        read_resumed(&read);
      }
    });
  }
  std::string finish(char name, uint64_t bytes = 0) {
    return run([&] {
      queue.release(lane_of(reads.at(name)));
      queue.spend(bytes);
    });
  }

  void read_resumed(Operation* read) noexcept override {
    if (!queue.try_acquire(lane_of(*read))) return queue.wait(read);
    started += static_cast<char>(read->id);
  }
  void value_read(Operation*, Status, ByteView) noexcept override {}
  void page_read(Operation*, Status, const ScanItem*, uint32_t, bool) noexcept override {}

  testkit::SimWorld world{1};
  testkit::SimNetwork network{&world};
  testkit::SimNode node{&world, &network, 1};
  testkit::SimProcess* process = node.boot(1);
  FetchQueue queue{process->loop(0), kSlots};
  std::map<char, Operation> reads;
  std::string started;
};

TEST_F(FetchQueueTest, TwoGetsRunWhileScansHoldAllSlots) {
  EXPECT_EQ(start("abcdefg"), "abcdef");
  EXPECT_EQ(finish('a', kLargestValueBytes), "") << "five scans are left in four slots";
  EXPECT_EQ(start("ABC"), "AB");
  EXPECT_EQ(finish('A'), "C");
}

TEST_F(FetchQueueTest, GetsBeyondTheLimitDoNotRaiseIt) {
  EXPECT_EQ(start("abcdef"), "abcdef");
  EXPECT_EQ(finish('a', kLargestValueBytes), "");
  EXPECT_EQ(start("gAB"), "AB");
  EXPECT_EQ(finish('A'), "");
  EXPECT_EQ(finish('B'), "");
}

TEST_F(FetchQueueTest, GetsAloneStayWithinTheLimit) {
  EXPECT_EQ(start("ABCDEFGH"), "ABCDEF");
  EXPECT_EQ(finish('A'), "G");
  EXPECT_EQ(finish('B', kLargestValueBytes), "");
}

TEST_F(FetchQueueTest, AScanGetsTheNextFreeSlotAfterAGet) {
  EXPECT_EQ(start("abcdefg"), "abcdef");
  EXPECT_EQ(start("ABCD"), "AB");
  EXPECT_EQ(finish('a'), "");
  EXPECT_EQ(finish('b'), "");
  EXPECT_EQ(finish('A'), "gC");
}

}  // namespace
}  // namespace grey::kv
