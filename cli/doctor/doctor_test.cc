#include "doctor/doctor_fixture.h"

namespace greyctl::doctor {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::Not;

TEST_F(Doctor, PassesAHealthyCluster) {
  EXPECT_EQ(checks_with("passed").size(), 18U) << text();
  EXPECT_TRUE(report().is_healthy());
}

TEST_F(Doctor, ReportsADeadNodeOnceAndPassesNothingThatNeedsIt) {
  stop_c();
  add_finding("nodes.no_response", "c");
  add_finding("replicas.lagging", "c");
  EXPECT_THAT(findings(), ElementsAre("critical nodes.no_response c"));
  EXPECT_THAT(checks_with("passed"),
              ElementsAre("quorum", "shards", "quotas", "keyspaces", "backup", "jobs", "status"));
  EXPECT_FALSE(report().is_healthy());
}

TEST_F(Doctor, AppendsConnectionFlagsOnlyToLocalCommands) {
  stop_c();
  documents_.status.body.at_pointer("/shards/with_leader") = 1;
  EXPECT_THAT(text(), HasSubstr("    greyctl cluster replication --endpoint E\n"));
  EXPECT_THAT(text(), HasSubstr("Next, on c:\n    systemctl status greyd --no-pager\n"));
}

TEST_F(Doctor, SuggestsARecoveryOnlyIfAShardHasLostAMajorityOfItsVoters) {
  set("/settings", json::object{{"replication_factor", 3}});
  for (const char* id : {"d", "e", "f"}) {
    documents_.diagnostics.body.at("nodes").as_array().push_back(
        json::object{{"id", id}, {"responded", false}});
  }
  documents_.status.body.at_pointer("/shards/with_leader") = 2;
  json::value& shard = documents_.stats.body.at_pointer("/shards/0");
  shard = json::parse(R"({"has_quorum":false,
      "replicas":[{"node":"a"}, {"node":"b"}, {"node":"d"}, {"node":"e", "role":"learner"}]})");
  EXPECT_THAT(text(), Not(HasSubstr("recover")));
  shard.at_pointer("/replicas/1/node") = "f";
  EXPECT_THAT(text(), HasSubstr("greyctl recover plan --lost d,f "));
  shard.at("has_quorum") = true;
  EXPECT_THAT(text(), Not(HasSubstr("recover")));
}

TEST_F(Doctor, AnEndpointOfAnOlderReleaseLeavesTheDiagnosisIncomplete) {
  documents_.diagnostics = documents_.stats = {.error = "404"};
  EXPECT_THAT(checks_with("passed"),
              ElementsAre("quorum", "quotas", "keyspaces", "jobs", "status"));
  EXPECT_EQ(report().json().at("result"), "incomplete");
  EXPECT_FALSE(report().is_healthy());
}

TEST_F(Doctor, AMemberOfAnOlderReleaseIsUnknown) {
  documents_.diagnostics.body.at_pointer("/nodes/2") = json::parse(R"({"id":"c", "responded":true,
      "version":"0.1.0", "links":[], "disk":{"free_bytes":5e10}})");
  EXPECT_THAT(text(), HasSubstr("not reported by c, which may run an older release"));
  EXPECT_THAT(findings(), ElementsAre("warning versions.mixed c"));
  EXPECT_THAT(checks_with("unknown"), ElementsAre("dns", "clocks", "disk_latency", "disk_space",
                                                  "file_limits", "certificates", "config"));
}

TEST_F(Doctor, MissingFactsLeaveTheDiagnosisIncomplete) {
  documents_.diagnostics.body.at_pointer("/nodes/2") = json::parse(R"({"id":"c", "responded":true,
      "version":"0.2.0", "highest_feature_level":3, "disk":{"free_bytes":5e10}})");
  EXPECT_EQ(report().json().at("result"), "incomplete");
  EXPECT_FALSE(report().is_healthy());
  EXPECT_THAT(text(), HasSubstr("disk_latency, disk_space, file_limits, certificates, config\n"
                                "  c did not send its diagnostics in time\n"));
  EXPECT_THAT(text(), Not(HasSubstr("older release")));
}

TEST_F(Doctor, AnIdleDiskIsUnknownButHealthy) {
  set("/nodes/1/disk/syncs", 0);
  set("/nodes/1/disk/sync_mean_ms", nullptr);
  EXPECT_THAT(checks_with("unknown"), ElementsAre("disk_latency"));
  EXPECT_TRUE(report().is_healthy());
  set("/nodes/1/disk/syncs", nullptr);
  EXPECT_FALSE(report().is_healthy());
}

TEST_F(Doctor, SurvivesAnyFieldOfAnotherType) {
  const json::value healthy = documents_.diagnostics.body;
  for (const auto& entry : healthy.at_pointer("/nodes/1").as_object()) {
    for (const char* odd : {"null", "-1e300", "\"x\"", "[1,{}]", "{\"x\":[]}"}) {
      documents_.diagnostics.body = healthy;
      set("/nodes/1/" + std::string(entry.key()), json::parse(odd));
      EXPECT_NO_THROW(bundle_files(documents_, {})) << entry.key() << " = " << odd;
    }
  }
}

TEST_F(Doctor, APairHasTheWorseOfItsTwoDirections) {
  set("/nodes/1/links/1/gossip", "suspect");
  EXPECT_THAT(findings(), IsEmpty());
  set("/nodes/1/links/1/gossip", "dead");
  EXPECT_THAT(findings(), ElementsAre("warning links.gossip_blocked b c"));
  set("/nodes/2/links/1/state", "relayed");
  EXPECT_THAT(findings(), ElementsAre("warning links.relayed b c"));
  set("/nodes/1/links/1/state", "down");
  EXPECT_THAT(findings(), ElementsAre("critical links.down b c"));
}

TEST_F(Doctor, BlamesTheGossipPortOnlyWithSwim) {
  set("/nodes/1/links/1/gossip", "dead");
  EXPECT_THAT(text(), HasSubstr("Open the gossip port"));
  set("/nodes/2/config/plugins.membership", "heartbeats");
  EXPECT_THAT(text(), HasSubstr("Use the same membership plugin"));
  EXPECT_THAT(text(), testing::Not(HasSubstr("/dev/tcp")));
}

TEST_F(Doctor, BlamesTheNodeThatAllFaultyLinksShare) {
  set("/nodes/0/links/1/gossip", "dead");
  set("/nodes/1/links/1/gossip", "dead");
  EXPECT_THAT(findings(), ElementsAre("warning links.gossip_blocked c"));
}

TEST_F(Doctor, ComparesLookupsExceptOfANodesOwnName) {
  set("/nodes/2/dns/2/addresses", json::array{"127.0.1.1"});
  EXPECT_THAT(findings(), IsEmpty());
  set("/nodes/1/dns/2/addresses", json::array{"elsewhere"});
  EXPECT_THAT(findings(), ElementsAre("advice dns.inconsistent a b"));
  set("/nodes/1/dns/2/error", "not found");
  EXPECT_THAT(findings(), ElementsAre("warning dns.lookup_failed c"));
}

TEST_F(Doctor, QuotesAndEscapesNamesFromTheServer) {
  set("/nodes/2/dns/0/host", "x'; $(id)\x1b[2J\n");
  set("/nodes/2/dns/0/error", "\xc2\x9b");
  EXPECT_THAT(text(), HasSubstr(R"(getent ahosts -- 'x'\''; $(id)\x1B[2J\n')"));
  EXPECT_EQ(text().find_first_of("\x1b\x9b"), std::string::npos);
}

TEST_F(Doctor, RespectsTheErrorBoundOfAClock) {
  set("/nodes/2/clock_offset_ms", 1500);
  EXPECT_THAT(findings(), ElementsAre("warning clocks.offset c"));
  set("/nodes/2/clock_error_ms", 600);
  EXPECT_THAT(findings(), IsEmpty());
  EXPECT_THAT(checks_with("unknown"), ElementsAre("clocks"));
  EXPECT_TRUE(report().is_healthy());
}

TEST_F(Doctor, BlamesTheRespondingNodeIfTheOtherClocksAgree) {
  set("/nodes/1/clock_offset_ms", 5000);
  set("/nodes/2/clock_offset_ms", 5000);
  EXPECT_THAT(findings(), ElementsAre("warning clocks.offset a"));
  EXPECT_THAT(text(), HasSubstr("is 5s behind"));
}

TEST_F(Doctor, GradesDiskLatency) {
  set("/nodes/1/disk/sync_mean_ms", 80);
  EXPECT_THAT(findings(), ElementsAre("advice disk_latency.slow b"));
  set("/nodes/1/disk/sync_mean_ms", 600);
  EXPECT_THAT(findings(), ElementsAre("warning disk_latency.slow b"));
  set("/nodes/1/disk/syncs", 2);
  EXPECT_THAT(checks_with("unknown"), ElementsAre("disk_latency"));
  set("/nodes/1/disk/hung", true);
  EXPECT_THAT(findings(), ElementsAre("critical disk_latency.hung b"));
  EXPECT_THAT(text(), HasSubstr("Writes to the disk of b are stalled."));
}

TEST_F(Doctor, AFailedDiskOutranksASlowOrStalledOne) {
  set("/nodes/1/disk/slow", true);
  EXPECT_THAT(text(), HasSubstr("so the node has transferred leadership."));
  set("/nodes/1/disk/hung", true);
  set("/nodes/1/disk/failed", true);
  EXPECT_THAT(findings(), ElementsAre("critical disk_latency.failed b"));
  EXPECT_THAT(text(), HasSubstr("Writes to the disk of b have failed."));
}

TEST_F(Doctor, GradesDiskSpace) {
  set("/nodes/1/disk/free_bytes", 2e9);
  EXPECT_THAT(findings(), ElementsAre("advice disk_space.low b"));
  set("/nodes/1/disk/free_bytes", 5e8);
  EXPECT_THAT(findings(), ElementsAre("warning disk_space.low b"));
  EXPECT_THAT(text(), HasSubstr("The node will soon refuse writes."));
  set("/nodes/1/disk/nearly_full", true);
  EXPECT_THAT(findings(), ElementsAre("critical disk_space.full b"));
  EXPECT_THAT(text(), HasSubstr("The node refuses writes other than deletes."));
}

TEST_F(Doctor, NamesWhatFillsADisk) {
  set("/nodes/1/disk/free_bytes", 5e8);
  set("/nodes/1/disk/used_bytes", 8 << 20);
  EXPECT_THAT(text(), HasSubstr("Delete keys"));
  documents_.keyspaces.body =
      json::parse(R"({"keyspaces":[{"name":"app", "bytes":1024, "history_bytes":6291456}]})");
  documents_.quotas.body = json::parse(
      R"({"quotas":[{"prefix":"logs/", "used_bytes":1048576, "limit_bytes":1000000000}]})");
  const Finding finding = check_disk_space(documents_).findings.at(0);
  EXPECT_THAT(
      finding.cause,
      testing::EndsWith("takes 8.0 MiB. Large parts of the cluster's data: the history of the "
                        "keyspace app (6.0 MiB), the keys under 'logs/' (1.0 MiB)."));
  EXPECT_THAT(finding.remedy, HasSubstr("Compact the keyspace"));
}

TEST_F(Doctor, ReportsAHistoryAtItsLimitAndHiddenKeys) {
  documents_.keyspaces.body = json::parse(R"({"keyspaces":[
      {"name":"old", "history_bytes":900, "history_limit_bytes":null},
      {"name":"app", "history_bytes":500, "history_limit_bytes":1000}]})");
  EXPECT_THAT(findings(), IsEmpty());
  documents_.keyspaces.body.at_pointer("/keyspaces/1/history_bytes") = 900;
  EXPECT_THAT(text(), HasSubstr("The history of the keyspace app takes"));
  EXPECT_TRUE(report().is_healthy());
  documents_.reserved_keys.body = json::parse(R"({"hidden_keys":2, "complete":false})");
  EXPECT_THAT(check_keyspaces(documents_).findings.at(0).cause, HasSubstr("at least 2 keys"));
  EXPECT_FALSE(report().is_healthy());
}

TEST_F(Doctor, GradesFileLimits) {
  set("/nodes/1/files/limit", 1024);
  EXPECT_THAT(findings(), ElementsAre("advice file_limits.low b"));
  set("/nodes/1/files/limit", 512);
  EXPECT_THAT(findings(), ElementsAre("warning file_limits.low b"));
  set("/nodes/1/files/connections_refused", 1);
  EXPECT_THAT(findings(), ElementsAre("warning file_limits.low b"));
}

TEST_F(Doctor, WarnsBeforeTheClientsShareOfFilesIsExhausted) {
  set("/nodes/1/files/open", 26'000);
  EXPECT_THAT(findings(), IsEmpty());
  set("/nodes/1/files/open", 27'000);
  EXPECT_THAT(findings(), ElementsAre("warning file_limits.exhausted b"));
}

TEST_F(Doctor, PastRefusalsAreOnlyAdvice) {
  set("/nodes/2/files/connections_refused", 1);
  EXPECT_THAT(findings(), ElementsAre("advice file_limits.refused c"));
  set("/nodes/2/files/open", 33'000);
  EXPECT_THAT(findings(), ElementsAre("warning file_limits.exhausted c"));
}

TEST_F(Doctor, GradesCertificates) {
  set_certificate("cert_file", 31);
  EXPECT_THAT(findings(), IsEmpty());
  set_certificate("ca_file", 29);
  EXPECT_THAT(findings(), ElementsAre("warning certificates.expiring b"));
  set_certificate("cert_file", -1);
  EXPECT_THAT(findings(), ElementsAre("critical certificates.expired b"));
  set_certificate("crl_file", 1);
  EXPECT_THAT(findings(), IsEmpty());
}

TEST_F(Doctor, SuggestsFinalizingOnlyIfEveryNodeIsKnownToBeReady) {
  set("/feature_level", 1);
  EXPECT_THAT(findings(), ElementsAre("advice versions.not_finalized"));
  stop_c();
  EXPECT_THAT(findings(), ElementsAre("critical nodes.no_response c"));
}

TEST_F(Doctor, ComparesPluginVersions) {
  set("/nodes/0/plugins/0/version", "2");
  EXPECT_THAT(findings(), ElementsAre("warning versions.plugin_mixed a"));
}

TEST_F(Doctor, IgnoresPerNodeKeysAndGradesTheOthers) {
  for (const std::string key :
       {"node.zone", "security.tls.key_file", "runtime.loops", "plugins.options.raft.log_budget",
        "plugins.options.rocksdb.background_jobs", "plugins.options.rocksdb.max_open_files"}) {
    set("/nodes/0/config/" + key, "one");
    set("/nodes/1/config/" + key, "other");
  }
  set("/nodes/0/config/storage.engine", "lmdb");
  set("/nodes/2/config/consensus.election_timeout", "2000ms");
  EXPECT_THAT(findings(), ElementsAre("warning config.differs c", "advice config.differs a"));
}

TEST_F(Doctor, DoesNotCompareHiddenValuesWithEachOther) {
  const std::string key = "/config/plugins.options.s3.url";
  for (const char* node : {"/nodes/0", "/nodes/1", "/nodes/2"}) set(node + key, "(hidden)");
  const char* summary = "no differences in 2 settings; 1 hidden setting not compared";
  EXPECT_THAT(text(), HasSubstr(summary));
  EXPECT_THAT(bundle_files(documents_, {}).at("findings.txt"), HasSubstr(summary));
  set("/nodes/2" + key, "default");  // A default is never hidden.
  EXPECT_THAT(findings(), ElementsAre("advice config.differs c"));
}

TEST_F(Doctor, AHotShardNeedsBothLoadAndSkew) {
  for (const std::vector<int>& load : {std::vector{900, 0, 0}, {9000, 5000, 5000}, {9000}}) {
    set_load(load);
    EXPECT_THAT(findings(), IsEmpty());
  }
  set_load({100, 2000, 100});
  EXPECT_THAT(findings(), ElementsAre("warning hot_shards.hot b"));
  EXPECT_THAT(text(), HasSubstr("Shard 1 serves 2000 reads"));
}

TEST_F(Doctor, SuggestsASplitForTooFewShardsPerNodeOrEventLoop) {
  set("/feature_level", 4);
  set_load(std::vector(15, 10));
  EXPECT_THAT(findings(), ElementsAre("advice shards.too_few"));
  EXPECT_THAT(text(), HasSubstr("greyctl cluster split all --endpoint E"));
  set_load(std::vector(32, 10));
  documents_.stats.body.as_object()["replication_factor"] = 3;
  for (const std::string node : {"0", "1", "2"})
    set("/nodes/" + node + "/config/runtime.loops", "32");
  EXPECT_THAT(findings(), IsEmpty());
  set("/nodes/2/config/runtime.loops", "63");
  EXPECT_THAT(text(), HasSubstr("32 shards for 3 nodes with 127 event loops. About 43"));
  EXPECT_TRUE(report().is_healthy());
  set("/feature_level", 3);
  EXPECT_THAT(findings(), IsEmpty());
}

TEST_F(Doctor, SuggestsAutomaticSplitsForALargeShard) {
  set("/feature_level", 4);
  set("/settings", json::object{{"split_size", 0}});
  set_load(std::vector(32, 10));
  documents_.stats.body.at_pointer("/shards/7").as_object()["estimated_bytes"] = int64_t{8} << 30;
  EXPECT_THAT(findings(), IsEmpty());
  documents_.stats.body.at_pointer("/shards/9").as_object()["estimated_bytes"] = int64_t{25} << 30;
  EXPECT_THAT(findings(), ElementsAre("advice shards.too_large"));
  EXPECT_THAT(text(), HasSubstr("shard 9 holds 25"));
  set("/settings/split_size", int64_t{4} << 30);
  EXPECT_THAT(text(), HasSubstr("greyctl cluster split 9 --dry-run"));
  set("/settings/split_size", int64_t{32} << 30);
  EXPECT_THAT(findings(), IsEmpty());
}

TEST_F(Doctor, GradesBackups) {
  set("/last_backup_ms", kNowMs - 49 * kHourMs);
  EXPECT_THAT(findings(), ElementsAre("warning backup.old"));
  set("/last_backup_ms", nullptr);
  EXPECT_THAT(findings(), ElementsAre("advice backup.none"));
  EXPECT_TRUE(report().is_healthy());
  max_backup_age_ = std::chrono::hours(1);
  EXPECT_THAT(findings(), ElementsAre("warning backup.none"));
  stop_c();
  EXPECT_THAT(checks_with("unknown"), testing::Contains("backup"));
}

TEST_F(Doctor, AJobMustStartWithinMinutes) {
  set_job("waiting", 0, 1, {"waiting for a response from c"});
  EXPECT_THAT(findings(), IsEmpty());
  set_job("waiting", 0, 3, {"waiting for a response from c"});
  EXPECT_THAT(findings(), ElementsAre("warning jobs.stalled c"));
}

TEST_F(Doctor, ReportsABlockedDrainAtAnyPercentage) {
  set_job("moving", 40, 60,
          {"shard 1: b is catching up", "shard 2: no other node can take the replica of c"},
          {"progress", "obstacle"});
  EXPECT_THAT(findings(), ElementsAre("warning jobs.stalled c"));
  EXPECT_THAT(text(), HasSubstr("after 1h: shard 2: no other node"));
  set_job("leaving", 100, 60, {"c is down: start it, or use --force"}, {"obstacle"});
  EXPECT_THAT(findings(), ElementsAre("warning jobs.stalled c"));
}

TEST_F(Doctor, PassesADrainThatMakesProgress) {
  set_job("moving", 0, 3, {"the remaining replicas of c are queued for moving"});
  EXPECT_THAT(findings(), IsEmpty());
  set_job("moving", 40, 60, {"shard 1: b is catching up", "shard 2: a is behind by 9 entries"});
  EXPECT_THAT(findings(), IsEmpty());
  set_job("leaving", 100, 60, {"waiting for the next reports from the members"});
  EXPECT_THAT(findings(), IsEmpty());
}

TEST_F(Doctor, ReportsASplitOnlyIfItIsBlocked) {
  const auto findings_of_split = [this](const char* phase, const char* blocker_kind) {
    set_job(phase, 40, 10, {"shard 1: a blocker"}, {blocker_kind});
    documents_.jobs.body.at_pointer("/jobs/0").as_object()["kind"] = "split";
    return findings();
  };
  EXPECT_THAT(findings_of_split("splitting", "progress"), IsEmpty());
  EXPECT_THAT(findings_of_split("waiting", "progress"), IsEmpty());
  EXPECT_THAT(findings_of_split("waiting", "obstacle"), ElementsAre("warning jobs.stalled c"));
}

TEST_F(Doctor, ADrainThatMayBeStuckIsAdvice) {
  for (const char* kind : {"unclear", "something_new"}) {
    set_job("moving", 40, 60, {"shard 1: b does not respond"}, {kind});
    EXPECT_THAT(findings(), ElementsAre("advice jobs.stalled c")) << kind;
  }
  set_job("moving", 0, 31, {"shard 1: b is catching up"});
  EXPECT_THAT(findings(), ElementsAre("advice jobs.stalled c"));
  set_job("moving", 40, 1500, {"the remaining replicas of c are queued for moving"});
  EXPECT_THAT(findings(), ElementsAre("advice jobs.stalled c"));
  documents_.jobs.body.at_pointer("/jobs/0").as_object().erase("blocker_kinds");
  EXPECT_EQ(report().json().at("result"), "incomplete") << "an older release";
}

TEST_F(Doctor, KeepsAProblemThatNoFindingExplainsForThatNode) {
  set("/nodes/1/disk/slow", true);
  add_finding("disk_latency.slow", "b");
  add_finding("disk_latency.slow", "c");
  EXPECT_THAT(findings(), ElementsAre("warning disk_latency.slow b", "warning status.problem c"));
}

TEST_F(Doctor, PassesOnAFindingThatItDoesNotKnow) {
  add_finding("something.new", "b", "critical");
  EXPECT_THAT(findings(), ElementsAre("critical status.problem b"));
  EXPECT_THAT(text(), HasSubstr("status.problem something.new (b)"));
  EXPECT_THAT(text(), HasSubstr("    greyctl next --endpoint E\n"));
}

TEST_F(Doctor, ReportsEveryProblemOfAnOlderRelease) {
  add_problem("any text");
  EXPECT_THAT(findings(), ElementsAre("warning status.problem"));
  documents_.status.body.at("state") = "read_only";
  EXPECT_THAT(findings(), testing::UnorderedElementsAre("critical status.not_healthy",
                                                        "warning status.problem"));
}

TEST_F(Doctor, NeverPassesAClusterThatCallsItselfUnhealthy) {
  documents_.status.body.at("state") = "degraded";
  EXPECT_THAT(findings(), ElementsAre("warning status.not_healthy"));
}

TEST_F(Doctor, TheBundleRedactsWhatPluginsMayLeak) {
  const std::string token = "grey_" + std::string(64, 'a');
  add_problem("node a, shard 1: checksum mismatch for key 'it's a canary' in a block");
  add_problem("node b: out of order, Key: canary");
  add_problem("node c: bad internal key 63616E617279");
  add_problem("node c: bad UserKey=canary");
  add_problem("node c: bad user_key=canary");
  add_problem("rejected " + token);
  add_problem("The log of a names one of its keys. Check the data");
  set("/nodes/0/config/plugins.options.s3.url", "https://user:canary@host");
  set("/nodes/1/config/plugins.options.s3.url", "other");
  set("/nodes/0/plugins/0/options", json::array{"canary"});
  const ArchiveFiles files = bundle_files(documents_, {});
  for (const auto& [name, contents] : files) {
    for (const char* leak : {"canary", "63616E", token.c_str(), "--endpoint"}) {
      EXPECT_THAT(contents, Not(HasSubstr(leak))) << name;
    }
  }
  EXPECT_THAT(files.at("findings.txt"), HasSubstr("checksum mismatch for key [redacted]"));
  EXPECT_THAT(files.at("status.json"), HasSubstr("one of its keys. Check the data"));
}

TEST_F(Doctor, TheBundleKeepsHostNamesAndTheOptionsOfShippedPlugins) {
  set("/nodes/0/raft_addr", "valkey:9080");
  set("/nodes/0/config/plugins.options.memory.limit", "12345B");
  const std::string diagnostics = bundle_files(documents_, {}).at("diagnostics.json");
  EXPECT_THAT(diagnostics, HasSubstr("valkey:9080"));
  EXPECT_THAT(diagnostics, HasSubstr("12345B"));
}

}  // namespace
}  // namespace greyctl::doctor
