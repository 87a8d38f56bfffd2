// The owners of backup repositories: their records, and who may use a repository.
#include "layout/backup_owners.h"
#include "testing/keyspace_fixture.h"

namespace grey::kv {
namespace {

TEST(BackupOwnersTest, TheRecordIsFixedAndOnlyAWholeOneCounts) {
  ControlState state;
  set_backup_owner("r", "id", 0x0102U, &state);
  const std::string record("\1\2\0\0\0id\2\1\0\0\0\0\0\0", 15);
  EXPECT_EQ(state.others.at("backup-owner/r"), record);
  EXPECT_EQ(backup_owner_of(state, "r"), "id");
  for (size_t size = 0; size < record.size(); ++size) {
    state.others["backup-owner/r"] = record.substr(0, size);
    EXPECT_EQ(backup_owner_of(state, "r"), "") << size;
  }
  EXPECT_TRUE(erase_backup_owner("r", &state));
  EXPECT_FALSE(erase_backup_owner("r", &state));
}

TEST(BackupOwnersTest, ManyClaimsDisplaceOnlyTheClaimantsOldest) {
  ControlState state;
  set_backup_owner("nightly", "agent", 1, &state);
  for (uint64_t i = 2; i <= 100; ++i) set_backup_owner(std::to_string(i), "greedy", i, &state);
  EXPECT_EQ(state.others.size(), kMaxBackupOwners);
  EXPECT_NE(backup_owner_of(state, "nightly"), "");
  EXPECT_EQ(backup_owner_of(state, "37"), "");
  EXPECT_EQ(backup_owner_of(state, "38"), "greedy");
}

struct RepositoryAccessTest : KeyspaceFixture {
  void SetUp() override {
    for (const char* name : {"first", "second"}) add_identity(name, {{""}, {}, ClusterRight::read});
  }
  // The HTTP status.
  uint32_t report(const char* identity, bool is_scheduled = true) {
    sign_in(identity);
    return act("backups/report", std::string(R"({"name":"r","repository":"/r","newest_ms":1)") +
                                     (is_scheduled ? R"(,"max_age_ms":60000})" : "}"))
        .status;
  }
};

TEST_F(RepositoryAccessTest, TheFirstScheduledReportClaimsTheRepositoryUntilItIsForgotten) {
  start();
  EXPECT_EQ(report("second", false), 200U);
  EXPECT_EQ(report("first"), 200U);
  EXPECT_EQ(report("second"), 403U);
  EXPECT_EQ(report("second", false), 403U);
  EXPECT_EQ(act("backups/forget", R"({"name":"r"})").status, 403U);
  EXPECT_EQ(report("root"), 200U);
  EXPECT_EQ(report("first"), 200U);
  sign_in("root");
  EXPECT_EQ(act("backups/forget", R"({"name":"r"})").status, 200U);
  EXPECT_EQ(report("second"), 200U);
  EXPECT_EQ(report("first"), 403U);
}

TEST_F(RepositoryAccessTest, AnOwnerWhoseTokenHasExpiredNoLongerCounts) {
  rules.tokens["first"].expires_ms = 1'700'000'020'000;
  start();
  EXPECT_EQ(report("first"), 200U);
  EXPECT_EQ(report("second"), 403U);
  world.run_for(20'000);
  EXPECT_EQ(report("second"), 200U);
}

TEST_F(RepositoryAccessTest, AClaimThatCannotBeConfirmedIsRefused) {
  start();
  decree.hold_commits = true;
  EXPECT_EQ(report("first"), 503U);
  decree.release_commits();
}

TEST_F(RepositoryAccessTest, BelowItsFeatureLevelThereAreNoOwners) {
  start(kBackupOwnerLevel - 1);
  EXPECT_EQ(report("first"), 200U);
  EXPECT_EQ(report("second"), 200U);
}

}  // namespace
}  // namespace grey::kv
