#include "request/large_write_queue.h"

#include <gtest/gtest.h>

#include <functional>
#include <map>
#include <memory>
#include <string>

#include "grey/testkit/sim_network.h"
#include "grey/testkit/sim_process.h"

namespace grey::kv {
namespace {

constexpr uint64_t kQueueLimitBytes = 100;
constexpr uint64_t kQueueStepNs = 10'000'000;

struct LargeWriteQueueTest : ::testing::Test {
  void TearDown() override {
    run([this] { scope.stop(); });
    run([this] { places.clear(); });
    EXPECT_EQ(queue.keyspace_count(), 0U);
  }

  // Returns the turns that were decided meanwhile, as "a+" if `a` has got one, or else as "a-".
  std::string run(const std::function<void()>& action, uint64_t duration_ns = kQueueStepNs) {
    log.clear();
    process->loop(0)->enqueue(action);
    world.run_until(world.now_ns() + duration_ns);
    return log;
  }
  std::string ask(char name, uint64_t bytes, uint64_t timeout_ns = 1000 * kQueueStepNs) {
    return run([&] {
      const uint64_t deadline_ns = scope.now_ns() + timeout_ns;
      const auto place = places.try_emplace(name, &queue, keyspace).first;
      scope.spawn(place->second.take_turn(bytes, deadline_ns), [this, name](bool has_turn) {
        log += {name, has_turn ? '+' : '-'};
      });
    });
  }
  std::string finish(char name) {
    return run([&] { places.erase(name); });
  }
  std::string wait(uint64_t duration_ns) {
    return run([] {}, duration_ns);
  }

  testkit::SimWorld world{1};
  testkit::SimNetwork network{&world};
  testkit::SimNode node{&world, &network, 1};
  testkit::SimProcess* process = node.boot(1);
  Scope scope{process->loop(0)};
  LargeWriteQueue queue{&scope, [] { return kQueueLimitBytes; }};
  std::map<char, LargeWriteQueue::Place> places;
  std::string keyspace = "k";
  std::string log;
};

TEST_F(LargeWriteQueueTest, AttemptsShareTheLimitInOrder) {
  EXPECT_EQ(ask('a', 50), "a+");
  EXPECT_EQ(ask('b', 40), "b+");
  EXPECT_EQ(ask('c', 20), "");
  EXPECT_EQ(ask('d', 10), "") << "it would overtake c";
  EXPECT_EQ(finish('b'), "c+d+");
}

TEST_F(LargeWriteQueueTest, AWriteKeepsItsPlaceForAllItsAttempts) {
  EXPECT_EQ(ask('a', 50), "a+");
  EXPECT_EQ(ask('b', 50), "b+");
  EXPECT_EQ(ask('c', 50), "");
  EXPECT_EQ(ask('b', 200), "");
  EXPECT_EQ(finish('a'), "b+");
  EXPECT_EQ(ask('b', 800), "b+");
  EXPECT_EQ(finish('b'), "c+");
}

TEST_F(LargeWriteQueueTest, TheOldestWriteNeverWaits) {
  EXPECT_EQ(ask('a', 10), "a+");
  EXPECT_EQ(ask('b', 10), "b+");
  EXPECT_EQ(ask('c', 10), "c+");
  EXPECT_EQ(ask('a', 200), "a+");
  EXPECT_EQ(ask('b', 200), "");
  EXPECT_EQ(finish('a'), "b+");
}

TEST_F(LargeWriteQueueTest, KeyspacesDoNotWaitForEachOther) {
  EXPECT_EQ(ask('a', 200), "a+");
  keyspace = "other";
  EXPECT_EQ(ask('b', 200), "b+");
  finish('a');
  EXPECT_EQ(queue.keyspace_count(), 1U);
}

TEST_F(LargeWriteQueueTest, AStalledAttemptStopsCountingOnce) {
  EXPECT_EQ(ask('a', 200), "a+");
  EXPECT_EQ(ask('b', 200), "");
  EXPECT_EQ(ask('c', 200), "");
  EXPECT_EQ(wait(LargeWriteQueue::kMaxTurnNs), "b+");
  EXPECT_EQ(finish('a'), "");
  EXPECT_EQ(finish('b'), "c+");
}

TEST_F(LargeWriteQueueTest, AWriteThatStepsAsideKeepsItsAge) {
  EXPECT_EQ(ask('a', 200), "a+");
  EXPECT_EQ(ask('b', 200), "");
  EXPECT_EQ(run([this] { places.at('a').step_aside(); }), "b+");
  EXPECT_EQ(ask('a', 800), "a+") << "b may be waiting for a's memory";
}

TEST_F(LargeWriteQueueTest, AStalledWriteDoesNotCountAsTheOldest) {
  EXPECT_EQ(ask('a', 200), "a+");
  run([this] { places.try_emplace('b', &queue, keyspace); });  // an attempt that needs no turn
  wait(LargeWriteQueue::kMaxTurnNs);
  EXPECT_EQ(ask('c', 10), "c+");
  EXPECT_EQ(ask('d', 10), "d+");
  EXPECT_EQ(ask('c', 200), "c+");
}

TEST_F(LargeWriteQueueTest, AWriteThatGivesUpLetsTheNextOnePass) {
  EXPECT_EQ(ask('a', 50), "a+");
  EXPECT_EQ(ask('b', 200, 10 * kQueueStepNs), "");
  EXPECT_EQ(ask('c', 50), "");
  EXPECT_EQ(wait(10 * kQueueStepNs), "b-c+");
}

TEST_F(LargeWriteQueueTest, StoppingEndsTheWaits) {
  EXPECT_EQ(ask('a', 200), "a+");
  EXPECT_EQ(ask('b', 200), "");
  EXPECT_EQ(ask('c', 200), "");
  EXPECT_EQ(run([this] { scope.stop(); }), "b-c-");
}

}  // namespace
}  // namespace grey::kv
