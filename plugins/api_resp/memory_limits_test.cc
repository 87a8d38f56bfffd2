// The limits that follow runtime.memory, and commands that wait for memory.
#include <gtest/gtest.h>

#include <array>
#include <memory>
#include <string>

#include "grey/common/memory_hold.h"
#include "plan_work.h"
#include "pubsub/pubsub_limits.h"
#include "scripting/script_cache.h"
#include "testing_session.h"

namespace grey::resp {
namespace {

using MemoryLimitsTest = RespSessionTest;

TEST_F(MemoryLimitsTest, FollowTheNodesMemoryUpToTwoGibibytes) {
  const auto expect = [this](const char* memory, uint64_t cache_mib, uint64_t queue_mib) {
    host_.settings["runtime.memory"] = memory;
    EXPECT_EQ(script_cache_limit(host_.config()), cache_mib << 20) << memory;
    EXPECT_EQ(message_queue_limit(host_.config(), 16 << 20), queue_mib << 20) << memory;
  };
  expect("256MiB", 8, 24);
  expect("1GiB", 32, 32);
  expect("2GiB", 64, 64);
  expect("64GiB", 64, 64);
}

TEST_F(MemoryLimitsTest, AMessageQueueGrowsWithTheLargestMessage) {
  host_.settings["runtime.memory"] = "256MiB";
  EXPECT_EQ(message_queue_limit(host_.config(), 256 << 20), kMaxPublishBytes + (8 << 20));
}

class PartlyReadReplyTest : public RespSessionTest {
 protected:
  static constexpr uint64_t kValueBytes = 4 << 20;

  // The client stops reading just before the end of a reply.
  void read_almost_all() {
    stream_.takes_all = false;
    kv_.value.assign(kValueBytes, 'v');
    say("GET a\n");
    stream_.take_all_but(100);
    turn();
  }
};

TEST_F(PartlyReadReplyTest, IsChargedWholeUntilItsLastByteIsSent) {
  read_almost_all();
  EXPECT_GE(budget_.used(), kValueBytes);
  stream_.take();  // the session gets no event for this
  EXPECT_TRUE(host_.fake_loop().run_until([this] { return budget_.used() < kValueBytes; }));
}

TEST_F(PartlyReadReplyTest, IsChargedBesideTheNextOne) {
  read_almost_all();
  say("GET b\n");
  EXPECT_GE(budget_.used(), 2 * kValueBytes);
  stream_.take_all_but(100);
  turn();
  EXPECT_GE(budget_.used(), kValueBytes);
  EXPECT_LT(budget_.used(), 2 * kValueBytes);
}

TEST_F(PartlyReadReplyTest, EndsItsConnectionOnlyIfOthersNeedTheMemory) {
  read_almost_all();
  uint64_t now_ns = host_.loop(0)->now_ns();  // must not precede the session's last activity
  const auto pass_seconds = [&](int count) {
    for (int i = 0; i < count; ++i) session_->check_time(now_ns += 1'000'000'000);
  };
  pass_seconds(5);
  EXPECT_FALSE(stream_.aborted);

  const std::array accounts = {budget_.open_account(), budget_.open_account()};
  MemoryHold overdrawn;
  MemoryHold starved;
  overdrawn.open(accounts[0].get());
  starved.open(accounts[1].get());
  ASSERT_TRUE(overdrawn.try_resize_first(budget_.limit()));
  ASSERT_FALSE(starved.try_resize_first(kValueBytes));
  pass_seconds(1);
  EXPECT_TRUE(stream_.aborted);
}

TEST_F(MemoryLimitsTest, ATransactionThatWaitedForMemoryGetsTimeForAnAttempt) {
  const Ref<MemoryAccount> other = budget_.open_account();
  MemoryHold everything;
  everything.open(other.get());
  ASSERT_TRUE(everything.try_resize(2 * budget_.limit()));
  const Ref<MemoryAccount> own = budget_.open_account();
  MemoryHold request;
  request.open(own.get());
  request.resize(2 * MemoryPool::kSmallHolderBytes);

  Plan plan;
  plan.steps.assign(100, {KvTxnVerb::put, Buffer::copy_of("key")});
  plan.together = true;
  plan.tell = [](std::span<const Outcome> /*outcomes*/, Reply* reply) { reply->simple("OK"); };
  Login login;
  login.txns = &txns_;
  login.memory = own.get();
  Loop* loop = host_.loop(0);
  const auto work = std::make_shared<PlanWork>(&context_, login, loop, 2, false, std::move(plan));
  const uint64_t attempt_ends_ns = deadline_from(0, loop->now_ns());
  work->deadline_ns = attempt_ends_ns - 1;
  bool done = false;
  work->begin([&done] { done = true; });
  EXPECT_TRUE(txns_.asked.empty());
  everything.close();
  ASSERT_TRUE(host_.fake_loop().run_until([&done] { return done; }));
  EXPECT_GE(txns_.last_deadline_ns, attempt_ends_ns);
}

}  // namespace
}  // namespace grey::resp
