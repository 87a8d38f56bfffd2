#include "coordination/claim.h"

#include <gtest/gtest.h>

#include <algorithm>

namespace greyctl {
namespace {

using namespace std::chrono_literals;

Claim claim_granted_at(BootTime sent) {
  Claim claim;
  claim.lease = {.id = "id", .ttl = 15s, .renewed = sent};
  return claim;
}

TEST(Claim, AHolderGivesUpTwoThirdsOfTheTtlAfterSending) {
  Claim claim = claim_granted_at(100s);
  ASSERT_TRUE(claim.acquire({}, 101s));
  claim.renew(105s, 109s);
  EXPECT_EQ(claim.end_reason(114'999ms), "");
  EXPECT_NE(claim.end_reason(115s), "");
  EXPECT_GT(claim.lease.kill_at(), 115s);
  EXPECT_LT(claim.lease.kill_at(), 120s);
}

TEST(Claim, ALateKeepAliveDoesNotReviveAHolder) {
  Claim claim = claim_granted_at(100s);
  ASSERT_TRUE(claim.acquire({}, 101s));
  claim.renew(109s, 110s);
  EXPECT_NE(claim.end_reason(110s), "");
}

TEST(Claim, AWaiterOutlastsAnOutageButRenewsBeforeItHolds) {
  Claim claim = claim_granted_at(100s);
  EXPECT_EQ(claim.end_reason(500s), "");
  EXPECT_FALSE(claim.acquire({}, 500s));
  claim.renew(500s, 501s);
  claim.renew(400s, 501s);
  EXPECT_TRUE(claim.acquire({}, 502s));
}

TEST(LockQueue, IsOrderedByRevisionAsANumber) {
  std::vector<Ticket> queue = {make_ticket("a", "10", ""), make_ticket("b", "4294967301", ""),
                               make_ticket("c", "9", "")};
  std::sort(queue.begin(), queue.end(), comes_before);
  EXPECT_FALSE(place_in_queue(queue, "c").value().predecessor);
  EXPECT_EQ(place_in_queue(queue, "b").value().predecessor.value().key, "a");
  EXPECT_FALSE(place_in_queue(queue, "gone"));
  for (const char* bad : {"", "-1", "1x"}) EXPECT_THROW(make_ticket("k", bad, ""), Failure);
}

TEST(LockQueue, ANameIsExactlyOneHashTag) {
  EXPECT_EQ(lock_prefix("db: nightly"), "lock/{db: nightly}/");
  for (const char* bad : {"", "a}", "{a", "a/b"}) EXPECT_THROW(lock_prefix(bad), Failure);
}

}  // namespace
}  // namespace greyctl
