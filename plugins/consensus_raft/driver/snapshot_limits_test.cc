#include "driver/snapshot_limits.h"

#include <gtest/gtest.h>

#include "grey/consensus.h"

namespace grey::raft {
namespace {

constexpr uint64_t kSecond = 1'000'000'000;
constexpr uint32_t kShard = kControlGroup + 1;

TEST(SnapshotLimitsTest, RateIsSharedAndNothingIsSavedUp) {
  SnapshotLimits limits(1000, 1);
  const auto reserve = [&](uint64_t bytes, uint64_t seconds) {
    SnapshotReservation reservation;
    limits.reserve(SnapshotDirection::sending, bytes, seconds * kSecond, &reservation);
    return reservation.at_ns;
  };
  EXPECT_EQ(reserve(500, 10), 10 * kSecond);
  EXPECT_EQ(reserve(500, 10), 10 * kSecond + kSecond / 2);
  EXPECT_EQ(reserve(1000, 10), 11 * kSecond);
  SnapshotReservation other;
  EXPECT_EQ(limits.reserve(SnapshotDirection::receiving, 1000, 10 * kSecond, &other), 10 * kSecond)
      << "directions do not share";
  EXPECT_EQ(reserve(1000, 60), 60 * kSecond);
  EXPECT_EQ(reserve(1000, 60), 61 * kSecond) << "50 s of idleness count nothing";
}

TEST(SnapshotLimitsTest, OnlyADifferentRateCancelsReservations) {
  SnapshotLimits limits(10, 1);
  SnapshotReservation first, second;
  const auto reserve_both = [&] {
    EXPECT_EQ(limits.reserve(SnapshotDirection::sending, 1000, 0, &first), 0u);
    EXPECT_LE(limits.reserve(SnapshotDirection::sending, 1000, 0, &second), kSecond);
    return second.at_ns;
  };
  EXPECT_EQ(reserve_both(), 100 * kSecond);
  limits.override_rate(10);
  EXPECT_EQ(limits.reserve(SnapshotDirection::sending, 1000, 0, &second), kSecond);
  limits.override_rate(2000);
  EXPECT_EQ(reserve_both(), kSecond / 2);
  limits.override_rate(0);
  EXPECT_EQ(reserve_both(), 100 * kSecond);
}

TEST(SnapshotLimitsTest, ExtraTransfersCanBeWithdrawn) {
  SnapshotLimits limits(1, 1);
  SnapshotSlot a(&limits, SnapshotDirection::sending, kShard);
  SnapshotSlot b(&limits, SnapshotDirection::sending, kShard);
  EXPECT_TRUE(a.take());
  limits.set_extra_transfers(1);
  EXPECT_TRUE(b.take());
  limits.set_extra_transfers(0);
  a.give_back();
  EXPECT_FALSE(a.take());
}

TEST(SnapshotLimitsTest, ASlowRateIsNotTakenForSilence) {
  EXPECT_EQ(SnapshotLimits(8 << 20, 4).silence_ns(), 34 * kSecond);
  EXPECT_GE(SnapshotLimits(64 << 10, 8).silence_ns(), 1024 * kSecond);
}

TEST(SnapshotLimitsTest, TurnsComeInOrder) {
  SnapshotLimits limits(1, 2);
  SnapshotSlot a(&limits, SnapshotDirection::sending, kShard);
  SnapshotSlot b(&limits, SnapshotDirection::sending, kShard);
  SnapshotSlot c(&limits, SnapshotDirection::sending, kShard);
  SnapshotSlot d(&limits, SnapshotDirection::sending, kShard);
  EXPECT_TRUE(a.take());
  EXPECT_TRUE(a.take()) << "it has one";
  EXPECT_TRUE(b.take());
  EXPECT_FALSE(c.take());
  EXPECT_FALSE(d.take());
  SnapshotSlot other(&limits, SnapshotDirection::receiving, kShard);
  EXPECT_TRUE(other.take()) << "directions do not share";
  a.give_back();
  EXPECT_FALSE(d.take()) << "c was first";
  EXPECT_TRUE(c.take());
  EXPECT_EQ(limits.running(SnapshotDirection::sending), 2u);
  {
    SnapshotSlot gone(&limits, SnapshotDirection::sending, kShard);
    EXPECT_FALSE(gone.take());
  }
  b.give_back();
  EXPECT_TRUE(d.take());
  c.give_back();
  EXPECT_TRUE(a.take()) << "one that is gone does not wait";
}

TEST(SnapshotLimitsTest, TheControlGroupHasItsOwnBoundedSlots) {
  SnapshotLimits limits(1, 1);
  SnapshotSlot shard(&limits, SnapshotDirection::sending, kShard);
  SnapshotSlot queued_shard(&limits, SnapshotDirection::sending, kShard);
  SnapshotSlot control(&limits, SnapshotDirection::sending, kControlGroup);
  SnapshotSlot queued_control(&limits, SnapshotDirection::sending, kControlGroup);
  EXPECT_TRUE(shard.take());
  EXPECT_FALSE(queued_shard.take());
  EXPECT_TRUE(control.take());
  EXPECT_FALSE(control.is_contended()) << "the waiting shard could not use its slot";
  EXPECT_EQ(limits.running(SnapshotDirection::sending), 2u);

  EXPECT_FALSE(queued_control.take());
  EXPECT_TRUE(control.is_contended());
  control.give_back();
  EXPECT_FALSE(queued_shard.take());
  EXPECT_TRUE(queued_control.take());
}

}  // namespace
}  // namespace grey::raft
