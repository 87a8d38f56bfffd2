#include "host/worker_pool.h"

#include <gtest/gtest.h>
#include <sys/resource.h>
#include <unistd.h>

#include <atomic>
#include <future>

#include "grey/glue/plugin.h"

namespace greyd {
namespace {

TEST(WorkerPool, RunsEverythingItAccepted) {
  std::atomic<int> runs{0};
  {
    WorkerPool pool;
    for (int i = 0; i < 500; ++i) ASSERT_TRUE(grey::submit(&pool, [&] { ++runs; }));
  }
  EXPECT_EQ(runs, 500);
}

TEST(WorkerPool, RunsBelowTheMainThreadsPriority) {
  const int before = ::getpriority(PRIO_PROCESS, 0);
  std::promise<int> nice;
  WorkerPool pool;
  ASSERT_TRUE(grey::submit(&pool, [&] { nice.set_value(::getpriority(PRIO_PROCESS, 0)); }));
  EXPECT_EQ(nice.get_future().get(), std::min(before + 7, 19));
  EXPECT_EQ(::getpriority(PRIO_PROCESS, 0), before);
}

TEST(WorkerPool, AWorkerReleasesItsMemoryOnceAfterATask) {
  static std::atomic<int> releases;
  static std::atomic<std::thread::id> releaser;
  releases = 0;
  const auto release = [] {
    releaser = std::this_thread::get_id();
    ++releases;
  };
  WorkerPool pool({.threads = 1, .memory_release = {release, 1'000'000}});

  for (int round = 1; round <= 2; ++round) {
    std::promise<std::thread::id> worker;
    ASSERT_TRUE(grey::submit(&pool, [&] { worker.set_value(std::this_thread::get_id()); }));
    const std::thread::id worker_id = worker.get_future().get();
    for (int waits = 0; releases < round && waits < 10'000; ++waits) ::usleep(1000);
    ::usleep(20'000);  // many intervals without a task
    EXPECT_EQ(releases, round);
    EXPECT_EQ(releaser.load(), worker_id);
  }
}

TEST(WorkerPool, RefusesBeyondItsLimitAndRecovers) {
  std::promise<void> running, go, drained;
  auto may_go = go.get_future().share();
  WorkerPool pool({.threads = 1, .queue_limit = 2});
  ASSERT_TRUE(grey::submit(&pool, [&] {
    running.set_value();
    may_go.wait();
  }));
  running.get_future().wait();
  EXPECT_TRUE(grey::submit(&pool, [] {}));
  EXPECT_TRUE(grey::submit(&pool, [&] { drained.set_value(); }));
  EXPECT_EQ(pool.queued(), 2u);
  EXPECT_FALSE(grey::submit(&pool, [] {}));
  go.set_value();
  drained.get_future().wait();
  EXPECT_TRUE(grey::submit(&pool, [] {}));
}

// As many tasks as threads that all wait for each other.
TEST(WorkerPool, UsesAllItsThreads) {
  std::atomic<int> here{0};
  std::promise<void> all;
  auto released = all.get_future().share();
  WorkerPool pool({.threads = 3});
  for (int i = 0; i < 3; ++i) {
    ASSERT_TRUE(grey::submit(&pool, [&] {
      if (++here == 3) all.set_value();
      released.wait();
    }));
  }
  released.wait();
  EXPECT_EQ(here, 3);
}

TEST(WorkerPool, ABacklogOfOneThreadDoesNotDelayAnother) {
  std::promise<void> go;
  int runs = 0;
  int runs_before_other = -1;
  {
    WorkerPool pool({.threads = 1});
    std::thread([&] {
      EXPECT_TRUE(grey::submit(&pool, [ready = go.get_future().share()] { ready.wait(); }));
      for (int i = 0; i < 100; ++i) EXPECT_TRUE(grey::submit(&pool, [&] { ++runs; }));
    }).join();
    std::thread([&] {
      EXPECT_TRUE(grey::submit(&pool, [&] { runs_before_other = runs; }));
    }).join();
    go.set_value();
  }
  EXPECT_EQ(runs_before_other, 0);
}

TEST(WorkerPool, RunsTheTasksOfManyThreadsAndOfItsOwn) {
  std::atomic<int> runs{0};
  {
    WorkerPool pool({.queue_limit = 20'000});
    const auto submit_another = [&] { EXPECT_TRUE(grey::submit(&pool, [&] { ++runs; })); };
    std::vector<std::thread> threads(20);
    for (std::thread& thread : threads) {
      thread = std::thread([&] {
        for (int i = 0; i < 500; ++i) EXPECT_TRUE(grey::submit(&pool, submit_another));
      });
    }
    for (std::thread& thread : threads) thread.join();
  }
  EXPECT_EQ(runs, 10'000);
}

}  // namespace
}  // namespace greyd
