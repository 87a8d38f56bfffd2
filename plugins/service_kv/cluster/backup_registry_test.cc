#include "cluster/backup_registry.h"

#include "testing/service_fixture.h"

namespace grey::kv {
namespace {

TEST_F(ServiceTest, BackupReportsNeedTheirFeatureLevel) {
  prepare = [](Server& server) {
    server.node.identity.level = server.node.identity.highest_level = kBackupReportLevel - 1;
  };
  make(3);
  world.run_for(5000);
  const std::string_view body = R"({"name": "a", "repository": "/b", "newest_ms": 0})";
  JsonAnswer answer;
  Server& at = *servers[1];
  at.kv->act(at.loop(), "backups/report", view_of(body), world.now_ns + 2'000'000'000, &answer);
  ASSERT_TRUE(world.run_until([&] { return answer.calls != 0; }));
  EXPECT_EQ(answer.status, 501U);
}

TEST_F(ServiceTest, ForgettingARepositoryFollowsItsQueuedReports) {
  prepare = [](Server& server) {
    server.node.identity.level = server.node.identity.highest_level = kBackupReportLevel;
  };
  make(3);
  world.run_for(5000);
  const std::string_view body = R"({"name": "a", "repository": "/b", "newest_ms": 0})";
  const auto send = [&](const char* action, JsonAnswer* answer) {
    Server& at = *servers[1];
    at.kv->act(at.loop(), action, view_of(body), world.now_ns + 5'000'000'000, answer);
  };
  JsonAnswer first;
  send("backups/report", &first);
  ASSERT_TRUE(world.run_until([&] { return first.calls != 0; }));
  JsonAnswer queued;
  JsonAnswer forgotten;
  send("backups/report", &queued);
  send("backups/forget", &forgotten);
  ASSERT_TRUE(world.run_until([&] { return queued.calls != 0 && forgotten.calls != 0; }));
  EXPECT_EQ(forgotten.status, 200U);
  JsonAnswer listed;
  send("backups/list", &listed);
  ASSERT_TRUE(world.run_until([&] { return listed.calls != 0; }));
  EXPECT_TRUE(listed.document.at("backups").as_array().empty());
}

TEST(BackupReportsTest, AnIdenticalReportIsNotWrittenAndOnlyAOneOffErrorExpires) {
  constexpr uint64_t kThreeDaysMs = uint64_t{72} * 3'600'000;
  ControlState state;
  BackupReport report;
  report.error = "full";
  EXPECT_EQ(store_backup_report("a", report, 1, &state), BackupReportOutcome::stored);
  EXPECT_EQ(store_backup_report("a", report, 60'000, &state), BackupReportOutcome::unchanged);
  EXPECT_TRUE(backup_reports_of(state).at("a").is_failing(60'000));
  EXPECT_FALSE(backup_reports_of(state).at("a").is_failing(kThreeDaysMs));
  report.max_age_ms = 1;
  EXPECT_EQ(store_backup_report("a", report, 60'000, &state), BackupReportOutcome::stored);
  EXPECT_TRUE(backup_reports_of(state).at("a").is_failing(kThreeDaysMs));
}

TEST(BackupReportsTest, OnlyAWholeRecordIsDecoded) {
  const BackupReport report{"s3://b/p", 1, 2, true, "error", 3, 4};
  const std::string record = encode_backup_report(report);
  EXPECT_EQ(decode_backup_report(record), report);
  for (size_t size = 0; size < record.size(); ++size) {
    EXPECT_FALSE(decode_backup_report(record.substr(0, size))) << size;
  }
  EXPECT_FALSE(decode_backup_report(record + "x"));
}

}  // namespace
}  // namespace grey::kv
