#include "calls/cluster_calls.h"

#include "testing/session_fixture.h"

namespace grey::etcd {
namespace {

class ClusterCallsTest : public SessionFixture {
 protected:
  ClusterCallsTest() {
    report.status.revision = 40;
    report.status.term = 7;
  }

  // The response, or the error.
  std::string result_of(const std::string& method, std::string_view request = "{}") {
    Http2Call& call = grpc.call(method, request);
    settle();
    return call.grpc_status == 0 ? call.take_json().at(0) : call.grpc_message;
  }

  KvKeyspaceReport& report = service.report();
  const std::string header = R"({"header":{"revision":"40","raft_term":"7"})";
};

TEST_F(ClusterCallsTest, AHeaderHasTheKeyspacesTermAndRevisionAndNeverLowerOnes) {
  EXPECT_EQ(result_of("Maintenance/Alarm"), header + "}");
  report.status = {};
  EXPECT_EQ(result_of("Maintenance/Defragment"), header + "}");
  EXPECT_TRUE(result_of("Maintenance/Status").starts_with(header));
}

TEST_F(ClusterCallsTest, ANodeThatHasNotMetALeaderSinceItsStartReportsNeither) {
  report.facts = kKvUnsettled | kKvHasTotals | kKvRulesLoaded;
  EXPECT_EQ(result_of("Maintenance/Defragment").find("raft_term"), std::string::npos);
  EXPECT_EQ(result_of("Maintenance/Status"), "etcdserver: no leader");
}

TEST_F(ClusterCallsTest, WithoutAQuorumStatusHasAnErrorAndAlarmFails) {
  report.facts = kKvHasTotals | kKvRulesLoaded | kKvOutOfSpace;
  report.leader = 0;
  EXPECT_NE(result_of("Maintenance/Status")
                .find(R"("errors":["etcdserver: no leader","memberID:0 alarm:NOSPACE "])"),
            std::string::npos);
  EXPECT_EQ(result_of("Maintenance/Alarm"), "etcdserver: no leader");
}

TEST_F(ClusterCallsTest, AlarmsAreListedByTypeAndCannotBeDisarmed) {
  report.facts |= kKvOutOfSpace | kKvReplicaCorrupt;
  EXPECT_EQ(result_of("Maintenance/Alarm", R"({"action":"DEACTIVATE"})"), header + "}");
  EXPECT_EQ(result_of("Maintenance/Alarm"),
            header + R"(,"alarms":[{"alarm":"NOSPACE"},{"alarm":"CORRUPT"}]})");
  EXPECT_EQ(result_of("Maintenance/Alarm", R"({"alarm":"CORRUPT"})"),
            header + R"(,"alarms":[{"alarm":"CORRUPT"}]})");
}

TEST_F(ClusterCallsTest, AuthenticationIsEnabledOnlyWhenItIsEnforced) {
  report.access_mode = KvAccessMode::audit_only;
  EXPECT_EQ(result_of("Auth/AuthStatus"), header + R"(,"authRevision":"1"})");
  report.access_mode = KvAccessMode::enforced;
  report.facts &= ~uint32_t{kKvHasTotals};
  EXPECT_EQ(result_of("Auth/AuthStatus"), R"({"header":{"raft_term":"7"},"enabled":true})");
}

TEST_F(ClusterCallsTest, ASerializableReadBelowAReportedRevisionIsRepeatedWithAQuorum) {
  result_of("Maintenance/Status");
  holds_service = true;
  Http2Call& call = grpc.call("KV/Range", R"({"key":"YQ==","serializable":true})");
  settle();
  EXPECT_EQ(service.requests.at(0).consistency, KvConsistency::stale);
  service.respond();
  ASSERT_EQ(service.requests.size(), 1U);
  EXPECT_EQ(service.requests[0].consistency, KvConsistency::linearizable);
  EXPECT_EQ(service.requests[0].key, "a");
  service.status.revision = 40;
  service.respond();
  settle();
  EXPECT_TRUE(call.take_json().at(0).starts_with(header));
}

TEST_F(ClusterCallsTest, OneAtAFixedRevisionOnlyGetsTheHigherHeader) {
  result_of("Maintenance/Status");
  EXPECT_TRUE(result_of("KV/Range", R"({"key":"YQ==","serializable":true,"revision":1})")
                  .starts_with(header));
}

TEST(EtcdVersionTest, HasThreeNumbers) {
  EXPECT_TRUE(is_etcd_version(kEtcdVersion));
  for (const char* text : {"", "3.5", "3..5", ".3.5", "3.5.", "v3.5.1", "3.5.1.2", "3.5.\""}) {
    EXPECT_FALSE(is_etcd_version(text)) << text;
  }
}

}  // namespace
}  // namespace grey::etcd
