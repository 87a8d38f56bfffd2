#include "grey/common/memory_budget.h"

#include <gtest/gtest.h>

#include <optional>
#include <random>

#include "grey/common/memory_hold.h"
#include "testing_loop.h"

namespace grey {
namespace {

constexpr uint64_t kMiB = 1 << 20;
constexpr uint64_t kLimit = 64 * kMiB;
constexpr uint64_t kSecondNs = 1'000'000'000;

struct Request {
  void wait(uint64_t bytes, uint64_t timeout_ns = 5 * kSecondNs) {
    granted.reset();
    hold.wait(bytes, timeout_ns, [this](bool has_memory) { granted = has_memory; });
  }
  void report(const ConnectionLoad& load) const { hold.account()->report(&load); }

  MemoryHold hold;
  std::optional<bool> granted;
};

struct MemoryBudgetTest : testing::Test {
  void TearDown() override {
    requests.clear();
    EXPECT_EQ(budget.used(), 0U);
  }
  // Of a new client, or of the same one as `sibling`.
  Request& open(ClaimKind kind = ClaimKind::independent, const Request* sibling = nullptr) {
    const Ref<MemoryAccount> fresh = budget.open_account();
    requests.emplace_back().hold.open(sibling ? sibling->hold.account() : fresh.get(), kind);
    return requests.back();
  }
  // Uses the limit and the overdraft.
  Request& exhaust() {
    Request& request = open();
    EXPECT_TRUE(request.hold.try_resize(kLimit + 1));
    return request;
  }

  Ref<ManualLoop> loop = make_ref<ManualLoop>();
  MemoryBudget budget{loop.get(), kLimit};
  std::deque<Request> requests;
};

TEST_F(MemoryBudgetTest, OnlyOneAccountOverdraws) {
  for (int i = 0; i < 8; ++i) EXPECT_TRUE(open().hold.try_resize(8 * kMiB));
  Request& overdrawn = open();
  EXPECT_TRUE(overdrawn.hold.try_resize(8 * kMiB));
  EXPECT_FALSE(open().hold.try_resize(2 * kMiB));
  EXPECT_TRUE(overdrawn.hold.try_resize(16 * kMiB));
  overdrawn.hold.close();
  EXPECT_TRUE(open().hold.try_resize(2 * kMiB));
}

TEST_F(MemoryBudgetTest, ResponsesThatPileUpEndTheOverdraft) {
  Request& request = exhaust();
  request.report({.bytes = kLimit / 2, .response_bytes = kLimit / 2});
  EXPECT_FALSE(request.hold.try_resize(2 * kLimit));
}

TEST_F(MemoryBudgetTest, ASmallClientPassesAQueueOfLargeOnes) {
  exhaust();
  Request& large = open();
  large.wait(8 * kMiB);
  loop->advance();
  EXPECT_FALSE(large.granted);
  EXPECT_TRUE(open().hold.try_resize(kMiB));
  while (open().hold.try_resize(kMiB)) {
  }
  EXPECT_LE(budget.used(), kLimit * 3 / 2 + 1);
  EXPECT_TRUE(open().hold.try_resize(64 << 10)) << "the smallest have a further allowance";
}

TEST_F(MemoryBudgetTest, LargeClaimsAreGrantedInOrderOfArrival) {
  Request& holder = exhaust();
  Request& first = open();
  Request& second = open();
  Request& third = open();
  first.wait(kLimit + 1);
  second.wait(40 * kMiB);
  third.wait(2 * kMiB);
  holder.hold.close();
  loop->advance();
  EXPECT_EQ(first.granted, true);
  EXPECT_FALSE(second.granted || third.granted);
  first.hold.close();
  EXPECT_FALSE(open().hold.try_resize(2 * kMiB)) << "a newcomer must not pass them";
  loop->advance();
  EXPECT_EQ(second.granted, true);
  EXPECT_EQ(third.granted, true);
}

struct RepeatedWaitTest : MemoryBudgetTest {
  void grant(Request* request, uint64_t bytes) {
    request->wait(bytes);
    loop->advance();
    ASSERT_EQ(request->granted, true);
    request->hold.resize(0);
  }
  // Whether the request is served before another client's, which has waited longer.
  bool is_served_first(Request* request, uint64_t bytes) {
    Request& holder = exhaust();
    Request& earlier = open();
    earlier.wait(kLimit + 1);
    request->wait(bytes);
    loop->advance();
    EXPECT_FALSE(request->granted) << "the budget is exhausted";
    holder.hold.close();
    loop->advance();
    const bool was_first = request->granted == true;
    earlier.hold.close();
    loop->advance();
    request->hold.resize(0);
    return was_first;
  }
};

TEST_F(RepeatedWaitTest, AClaimHasPriorityOnlyWhileItGrows) {
  Request& request = open(ClaimKind::ordered);
  grant(&request, 4 * kMiB);
  EXPECT_TRUE(is_served_first(&request, 16 * kMiB));
  EXPECT_FALSE(is_served_first(&request, 16 * kMiB));
  EXPECT_FALSE(is_served_first(&request, 2 * kMiB));
  EXPECT_FALSE(is_served_first(&request, 8 * kMiB)) << "it has had more before";
  EXPECT_TRUE(is_served_first(&request, 48 * kMiB));
}

TEST_F(RepeatedWaitTest, AClaimThatKeepsGrowingLosesItsPriority) {
  Request& request = open(ClaimKind::ordered);
  grant(&request, 2 * kMiB);
  for (const uint64_t mib : {3, 4, 5, 6}) EXPECT_TRUE(is_served_first(&request, mib * kMiB));
  EXPECT_FALSE(is_served_first(&request, 7 * kMiB));
}

TEST_F(RepeatedWaitTest, ASmallGrantGivesNoPriority) {
  Request& request = open(ClaimKind::ordered);
  grant(&request, kMiB);
  EXPECT_FALSE(is_served_first(&request, 4 * kMiB));
}

TEST_F(RepeatedWaitTest, TheClientsNextRequestDoesNotInheritThePriority) {
  Request& first = open(ClaimKind::ordered);
  Request& second = open(ClaimKind::ordered, &first);
  grant(&first, 4 * kMiB);
  first.hold.close();
  EXPECT_FALSE(is_served_first(&second, 16 * kMiB));
}

TEST_F(MemoryBudgetTest, AWaitEndsWithItsTimeoutOrItsClient) {
  exhaust();
  Request& timed = open();
  Request& abandoned = open();
  timed.wait(8 * kMiB, kSecondNs);
  abandoned.wait(8 * kMiB);
  loop->advance(kSecondNs / 2);
  EXPECT_FALSE(timed.granted);
  loop->advance(kSecondNs);
  EXPECT_EQ(timed.granted, false);
  EXPECT_FALSE(abandoned.granted);
  abandoned.hold.account()->disconnect();
  loop->advance();
  EXPECT_EQ(abandoned.granted, false);
}

TEST_F(MemoryBudgetTest, AClientThatDoesNotReadGetsNothingAndDelaysNobody) {
  Request& blocked = open();
  blocked.report({.is_blocked = 1});
  blocked.wait(8 * kMiB, kSecondNs);
  loop->advance(60 * kSecondNs);
  EXPECT_FALSE(blocked.granted);
  EXPECT_TRUE(open().hold.try_resize(8 * kMiB));
  blocked.report({});
  loop->advance();
  EXPECT_EQ(blocked.granted, true);
}

TEST_F(MemoryBudgetTest, ASharedClaimKeepsItsAccountRunning) {
  Request& shared = open(ClaimKind::shared);
  shared.report({.is_blocked = 1});
  EXPECT_TRUE(shared.hold.try_resize(8 * kMiB));
}

TEST_F(MemoryBudgetTest, LaterResponsesLeaveMemoryForTheOldest) {
  Request& oldest = open(ClaimKind::ordered);
  while (open(ClaimKind::ordered, &oldest).hold.try_resize(4 * kMiB)) {
  }
  EXPECT_EQ(budget.used(), kLimit / 4);
  EXPECT_TRUE(oldest.hold.try_resize(kLimit));
}

TEST_F(MemoryBudgetTest, AHolderStarvesOthersOnlyAfterTheyHaveWaited) {
  MemoryAccount* holder = exhaust().hold.account();
  MemoryAccount* idle = open().hold.account();
  open().wait(8 * kMiB);
  loop->advance();
  EXPECT_EQ(holder->starves_others(), 0U);
  loop->advance(kSecondNs);
  EXPECT_EQ(holder->starves_others(), 1U);
  EXPECT_EQ(idle->starves_others(), 0U);
}

TEST_F(MemoryBudgetTest, ACrowdOfSmallHoldersStarvesAClientThatIsRefused) {
  while (open().hold.try_resize(60 << 10)) {
  }
  MemoryAccount* holder = requests.front().hold.account();
  Request& patient = requests.back();
  patient.wait(60 << 10);
  loop->advance();
  EXPECT_EQ(patient.granted, std::nullopt) << "admitted holders alone are no crowd";
  EXPECT_EQ(holder->starves_others(), 0U);
  while (budget.used() < 2 * budget.limit()) open().hold.resize(60 << 10);
  open().wait(60 << 10);
  loop->advance();
  EXPECT_EQ(requests.back().granted, false);
  EXPECT_EQ(holder->starves_others(), 1U);
}

TEST_F(MemoryBudgetTest, ASmallHolderIsSparedWhileLargeOnesFillTheBudget) {
  Request& small = open();
  EXPECT_TRUE(small.hold.try_resize(kMiB));
  exhaust();
  open().wait(8 * kMiB);
  loop->advance();
  loop->advance(kSecondNs);
  EXPECT_EQ(small.hold.account()->starves_others(), 0U);
}

TEST_F(MemoryBudgetTest, LaterClaimsOfOneClientAreGrantedTogether) {
  const Request& oldest = open(ClaimKind::ordered);
  for (int i = 0; i < 100; ++i) open(ClaimKind::ordered, &oldest).wait(10 << 10);
  loop->advance();
  EXPECT_EQ(budget.used(), 100U * (10 << 10));
}

TEST_F(MemoryBudgetTest, AClientThatLeavesGetsNothingItWaitedFor) {
  Request& request = open(ClaimKind::ordered);
  request.report({.is_blocked = 1});
  request.wait(8 * kMiB);
  request.hold.account()->disconnect();
  loop->advance();
  EXPECT_EQ(request.granted, false);
}

TEST_F(MemoryBudgetTest, AResultThatCannotBeRepeatedIgnoresAPauseButNotTheLimit) {
  Request& request = open(ClaimKind::ordered);
  request.report({.is_blocked = 1});
  EXPECT_TRUE(request.hold.try_resize_first(8 * kMiB));
  exhaust();
  EXPECT_FALSE(request.hold.try_resize_first(16 * kMiB));
}

TEST_F(MemoryBudgetTest, RetainedMemoryHasItsOwnLimit) {
  Request& subscriber = open();
  EXPECT_EQ(subscriber.hold.account()->may_retain(kLimit / 2), 1U);
  subscriber.report({.retained_bytes = kLimit / 2});
  EXPECT_EQ(open().hold.account()->may_retain(2 * kMiB), 0U);
  EXPECT_EQ(open().hold.account()->may_retain(1000), 1U);
  EXPECT_TRUE(open().hold.try_resize(kLimit));
}

TEST_F(MemoryBudgetTest, AHalfClosedClientWaitsOnlyAtTheFrontOfTheQueue) {
  Request& holder = exhaust();
  Request& first = open();
  Request& second = open();
  for (Request* each : {&first, &second}) {
    each->report({.is_half_closed = 1});
    each->wait(8 * kMiB);
  }
  loop->advance();
  EXPECT_EQ(second.granted, false);
  holder.hold.close();
  loop->advance();
  EXPECT_EQ(first.granted, true);
}

// Each request grows in three steps and keeps what it has while it waits.
TEST_F(MemoryBudgetTest, RequestsThatHoldAndWaitAllFinishWithinTheBound) {
  for (uint32_t seed = 1; seed <= 20; ++seed) {
    std::mt19937 random(seed);
    std::vector<std::pair<Request*, int>> running;
    for (int i = 0; i < 100; ++i) running.emplace_back(&open(), 0).first->granted = true;
    for (int round = 0; !running.empty(); ++round) {
      ASSERT_LT(round, 100'000) << "deadlock with seed " << seed;
      const auto next = running.begin() + static_cast<ptrdiff_t>(random() % running.size());
      auto& [request, steps] = *next;
      if (!request->granted) continue;
      if (steps++ < 3) {
        request->wait(request->hold.bytes() + random() % (8 * kMiB));
      } else {
        request->hold.close();
        running.erase(next);
      }
      loop->advance();
      ASSERT_LE(budget.used(), kLimit * 3 / 2 + 24 * kMiB) << "seed " << seed;
    }
  }
}

}  // namespace
}  // namespace grey
