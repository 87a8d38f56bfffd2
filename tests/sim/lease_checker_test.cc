#include "lease_checker.h"

#include <gtest/gtest.h>

namespace grey::sim {
namespace {

class LeaseCheckerTest : public testing::Test {
 protected:
  static constexpr LeaseId kLease{1};
  static constexpr uint64_t kMs = 1'000'000;

  LeaseCheckerTest() { checker_.granted(kLease, 1000, 0); }

  LeaseChecker checker_;
  const std::string name_ = "lease " + hex_of(kLease);
};

TEST_F(LeaseCheckerTest, ALeaseLastsOneTtlFromItsLastKeepAlive) {
  EXPECT_EQ(checker_.renewed(kLease, 500 * kMs), "");
  EXPECT_EQ(checker_.renewed(kLease, 200 * kMs), "");
  EXPECT_EQ(LeaseChecker(checker_).ended(kLease, 1500 * kMs, "swept"), "");
  EXPECT_EQ(checker_.ended(kLease, 1490 * kMs, "swept"), name_ + " ended early by 10 ms: swept");
}

TEST_F(LeaseCheckerTest, ALateResponseCountsAgainstAnEarlierEnd) {
  EXPECT_EQ(checker_.ended(kLease, 1000 * kMs, "swept"), "");
  EXPECT_EQ(checker_.ended(kLease, 5000 * kMs, "not found"), "");
  EXPECT_EQ(checker_.renewed(kLease, 900 * kMs), name_ + " ended early by 900 ms: swept");
}

TEST_F(LeaseCheckerTest, ARevokeEndsItAtOnceAndPermanently) {
  checker_.revoke_sent(kLease);
  EXPECT_EQ(checker_.ended(kLease, 10 * kMs, "swept"), "");
  EXPECT_EQ(checker_.revoked(kLease, 20 * kMs), "");
  EXPECT_EQ(checker_.renewed(kLease, 5 * kMs), "");
  EXPECT_EQ(checker_.renewed(kLease, 30 * kMs), name_ + " was kept alive after its revoke");
  EXPECT_EQ(checker_.key_changed("k", kLease), "k is attached after the revoke of " + name_);
}

TEST_F(LeaseCheckerTest, NoKeyOutlivesARevoke) {
  EXPECT_EQ(checker_.key_changed("k", kLease), "");
  EXPECT_EQ(LeaseChecker(checker_).revoked(kLease, 0), "k outlives the revoke of " + name_);
  EXPECT_EQ(checker_.key_changed("k", kNoLease), "");
  EXPECT_EQ(checker_.revoked(kLease, 0), "");
}

}  // namespace
}  // namespace grey::sim
