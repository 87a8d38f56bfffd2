#include <gtest/gtest.h>

#include <deque>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "grey/glue/bytes.h"
#include "grey/glue/plugin.h"
#include "grey/glue/status.h"
#include "grey/testkit/sim_network.h"
#include "grey/testkit/sim_process.h"
#include "runtime/alarm.h"
#include "runtime/engine_pages.h"
#include "runtime/loops.h"
#include "runtime/scope.h"
#include "runtime/shared_rounds.h"

namespace grey::kv {
namespace {

constexpr uint64_t kJobSecondNs = testkit::kSecondNs;

// Returns the keys a, b and c, one per page, after the scripted failures.
struct ScriptedView final : testkit::Service<StorageView> {
  void position(uint64_t* /*index*/, uint64_t* /*term*/) noexcept override {}
  void submit_scan(Loop* loop, const ScanRequest* request, ScanDone* done) noexcept override {
    post(loop, [this, start = request->start, done] {
      if (!failures.empty()) {
        const Status status = make_status(failures.front());
        failures.pop_front();
        return done->page(status, nullptr, 0, false);
      }
      const auto key = std::make_unique<std::string>(*keys.lower_bound(string_of(start)));
      const ScanItem item{view_of(*key), {}};
      done->page(ok_status(), &item, 1, *key != "c");
    });
  }

  const std::set<std::string> keys{"a", "b", "c"};
  std::deque<StatusCode> failures;
};

struct JobsTest : ::testing::Test {
  void run(const std::function<void()>& start, uint64_t duration_ns = 10 * kJobSecondNs) {
    process->loop(0)->enqueue(start);
    world.run_until(world.now_ns() + duration_ns);
  }
  void record(Async<bool> job, const std::string& name) {
    scope->spawn(std::move(job), [this, name](bool result) { log += name + (result ? "+" : "-"); });
  }

  Async<bool> read_all() {
    EnginePages pages(scope.get(), &view, "", "");
    while (co_await pages.next()) log += text_of(pages.items().front().key);
    co_return pages.status().ok();
  }

  Async<> sleep_in(Scope* own) {
    co_await own->sleep(kJobSecondNs);
    EXPECT_TRUE(own->loop()->is_current());
  }

  Async<> use_everything(std::string* position) {
    *position = "sleep";
    co_await scope->sleep(kJobSecondNs);
    *position = "loops";
    const auto index_of = [this](uint32_t index) {
      return host->loop(index)->is_current() ? index : 9;
    };
    const std::vector<uint32_t> indexes = co_await ask_every_loop(home, host, index_of);
    EXPECT_EQ(indexes, (std::vector<uint32_t>{0, 1, 2}));
    *position = "worker";
    int calls = 0;
    const auto count = [&calls] { ++calls; };
    co_await on_worker(home, host->workers(), count);
    EXPECT_EQ(calls, 1);
    *position = "engine";
    view.failures = {StatusCode::busy};
    co_await read_all();
    *position = "other scope";
    const auto start = [this] { return sleep_in(&other_scope); };
    co_await in_scope(home, &other_scope, start);
    co_await scope->yield();
    *position = "deadline";
    co_await scope->with_deadline(scope->wait(&signal), home->now_ns() + kJobSecondNs);
    *position = "child";
    Scope child(scope.get());
    child.spawn(sleep_in(&child));
    co_await child.join();
    EXPECT_TRUE(home->is_current());
    *position = "end";
  }

  testkit::SimWorld world{1};
  testkit::SimNetwork network{&world};
  testkit::SimNode node{&world, &network, 1};
  testkit::SimProcess* process = node.boot(3);
  Host* host = process->make_host("kv", {});
  Loop* home = host->loop(0);
  ScriptedView view;
  Signal signal;
  std::unique_ptr<Scope> scope = std::make_unique<Scope>(home);
  Scope other_scope{host->loop(1)};
  std::string log;
};

TEST_F(JobsTest, AScopeClosesAtEverySuspensionPoint) {
  std::set<std::string> closed_at;
  for (uint64_t events = 1; !closed_at.contains("end"); ++events) {
    std::string position;
    scope = std::make_unique<Scope>(home);
    process->loop(0)->enqueue([&] { scope->spawn(use_everything(&position)); });
    const uint64_t last = world.event_count() + events;
    world.run_until(world.now_ns() + 10 * kJobSecondNs,
                    [&] { return world.event_count() >= last; });
    run([&] {
      closed_at.insert(position);
      scope->close([&] {
        EXPECT_EQ(position, "end");
        scope.reset();
      });
    });
    ASSERT_EQ(scope, nullptr) << position;
  }
  EXPECT_EQ(closed_at, (std::set<std::string>{"sleep", "loops", "worker", "engine", "other scope",
                                              "deadline", "child", "end"}));
}

TEST_F(JobsTest, AWaitEndsWithItsSignalDeadlineOrScope) {
  run([this] {
    record(scope->wait(&signal), "signal");
    record(scope->wait(&signal, home->now_ns() + kJobSecondNs), "deadline");
    record(scope->sleep(100 * kJobSecondNs), "stop");
  });
  EXPECT_EQ(log, "deadline-");
  run([this] {
    signal.notify();
    scope->stop();
    record(scope->sleep(1), "stopped");
    EXPECT_EQ(log, "deadline-signal+stop-stopped-");
  });
  EXPECT_TRUE(scope->idle());
}

TEST_F(JobsTest, AWokenJobMayStopOthersAndDestroyTheSignal) {
  auto own = std::make_unique<Signal>();
  run([&] {
    scope->spawn(scope->wait(own.get()), [&](bool) {
      own.reset();
      scope->stop();
    });
    record(scope->wait(own.get()), "second");
    own->notify();
  });
  EXPECT_EQ(log, "second-");
}

TEST_F(JobsTest, AConditionIsTestedOncePerNotification) {
  int tests = 0;
  run([&] {
    record(scope->wait_until(&signal, [&tests] { return ++tests == 3; }), "met");
    signal.notify();
    EXPECT_EQ(log, "");
    signal.notify();
  });
  EXPECT_EQ(log, "met+");
}

TEST_F(JobsTest, ARetryDoesNotPauseBeyondItsDeadline) {
  run([this] {
    record(scope->retry_after(kJobSecondNs, home->now_ns() + 2 * kJobSecondNs), "early");
    record(scope->retry_after(2 * kJobSecondNs, home->now_ns() + kJobSecondNs), "late");
  });
  EXPECT_EQ(log, "late-early+");
}

TEST_F(JobsTest, TicksEndWithTheScope) {
  run([this] { scope->every(3 * kJobSecondNs, [this] { log += "t"; }); });
  run([this] { scope->stop(); });
  EXPECT_EQ(log, "ttt");
}

TEST_F(JobsTest, AnAlarmRingsOnlyAtItsLatestDeadline) {
  Alarm alarm(scope.get(), [this] { log += "r"; });
  run([&] {
    alarm.set(kJobSecondNs);
    alarm.set(15 * kJobSecondNs);
  });
  EXPECT_EQ(log, "");
  run([] {});
  run([&] {
    alarm.set(kJobSecondNs);
    scope->stop();
  });
  EXPECT_EQ(log, "r");
}

TEST_F(JobsTest, ConcurrentCallersShareARound) {
  SharedRounds<bool> rounds(scope.get(), [this] {
    log += "|";
    return scope->sleep(kJobSecondNs);
  });
  run([&] {
    for (int i = 0; i < 2; ++i) scope->spawn(rounds.current(), [this](const auto&) { log += "c"; });
    for (int i = 0; i < 2; ++i) scope->spawn(rounds.next(), [this](const auto&) { log += "n"; });
  });
  EXPECT_EQ(log, "|cc|nn");
}

TEST_F(JobsTest, PagesAreRetriedOnlyIfTheEngineIsBusy) {
  view.failures = {StatusCode::busy, StatusCode::corruption, StatusCode::busy};
  run([this] { record(read_all(), "1"); });
  run([this] { record(read_all(), "2"); });
  EXPECT_EQ(log, "1-abc2+");
}

}  // namespace
}  // namespace grey::kv
