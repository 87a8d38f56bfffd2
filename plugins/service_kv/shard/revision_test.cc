#include "shard/revision.h"

#include "layout/revision_floor.h"
#include "testing/shard_log_fixture.h"

namespace grey::kv {
namespace {

constexpr uint64_t kFloorYearMs = 31'557'600'000;
constexpr uint64_t kBackupMs = kFloorOriginMs + 4 * kFloorYearMs;

TEST(RevisionFloor, RisesForSixtyYearsAndStaysWithinAWatchPosition) {
  EXPECT_GT(revision_floor(0, 0), revision_at(first_term_of(kMaxEpoch), kRevisionsPerEpoch));
  const uint64_t late_ms = kFloorOriginMs + 63 * kFloorYearMs;
  EXPECT_EQ(revision_floor(late_ms + 1, 0), revision_floor(late_ms, 0) + kFloorPerMs);
  for (const uint64_t wall_ms : {late_ms, 2 * late_ms, UINT64_MAX}) {
    EXPECT_LT(revision_floor(wall_ms, kHighestMinRevision), UINT64_MAX >> kChangeSetBits);
  }
}

TEST(RevisionFloor, ARepeatedRestoreStartsAtTheFloorOfTheEarlierOne) {
  for (const RestoredRevisions& from :
       {RestoredRevisions{7, kBackupMs, 0}, RestoredRevisions{7, kBackupMs, kHighestMinRevision},
        RestoredRevisions{kHighestMinRevision, kBackupMs, 0}}) {
    const RevisionStart earlier = revisions_after_restore(from, kBackupMs + 1000);
    EXPECT_GT(earlier.first, std::max(from.highest, from.minimum));
    EXPECT_EQ(revisions_after_restore(from, kBackupMs + 2000).first,
              revision_floor(kBackupMs + 2000, earlier.lead));
  }
}

TEST(RevisionFloor, ARepeatedRestoreRisesWhenTheFloorPassesItsMinimum) {
  const RestoredRevisions from{7, kBackupMs, revision_floor(kBackupMs + 500, 0)};
  EXPECT_GT(revisions_after_restore(from, kBackupMs + 501).first,
            revisions_after_restore(from, kBackupMs + 499).first);
}

TEST(RevisionFloor, ARestoreWithAWrongClockStillJumps) {
  const RestoredRevisions from{revision_floor(kBackupMs, 0), kBackupMs, 0};
  for (const uint64_t wall_ms : {uint64_t{0}, kBackupMs - 1, UINT64_MAX}) {
    EXPECT_EQ(revisions_after_restore(from, wall_ms).first, from.highest + kRevisionJump);
  }
}

struct RecoveredRevisionTest : ShardLogTest {
  uint64_t write_in(uint64_t new_term, uint64_t wall_ms) {
    term = new_term;
    now_ms = wall_ms;
    write("k", "v");
    return machine->position();
  }
};

TEST_F(RecoveredRevisionTest, TheOffsetSurvivesElectionsRestartsAndSnapshots) {
  machine->set_floor_lead(5);
  const uint64_t floor = revision_floor(kBackupMs, 5);
  EXPECT_EQ(write_in(floor_term_of(1), kBackupMs), floor);
  EXPECT_EQ(write_in(term + 1, now_ms + 1000), floor + 1);
  reopen(1, machine->applied());
  EXPECT_EQ(write_in(term, now_ms), floor + 2);
  int chunks = 0;
  move_by_snapshot(1 << 20, &chunks);
  ASSERT_TRUE(world.run_until([&] { return machine->txns().known(); }));
  EXPECT_EQ(machine->position(), floor + 2);
  EXPECT_TRUE(machine->changes().changed_since("k", floor + 1));
}

TEST_F(RecoveredRevisionTest, OlderRecoveriesAndWrongClocksJumpByAConstant) {
  EXPECT_EQ(write_in(first_term_of(1), kBackupMs), kRevisionsPerEpoch + 1);
  EXPECT_EQ(write_in(floor_term_of(1), kBackupMs), kRevisionsPerEpoch + 2);
  const uint64_t floor = write_in(floor_term_of(2), kBackupMs);
  EXPECT_EQ(write_in(floor_term_of(3), kBackupMs), floor + kRevisionJump);
}

}  // namespace
}  // namespace grey::kv
