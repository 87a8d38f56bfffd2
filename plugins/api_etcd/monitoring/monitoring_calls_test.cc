#include "monitoring/monitoring_calls.h"

#include "testing/session_fixture.h"

namespace grey::etcd {
namespace {

class MonitoringTest : public SessionFixture {
 protected:
  // The status and the body.
  std::string get(const std::string& target) {
    http.write("GET " + target + " HTTP/1.1\r\n\r\n");
    const Reply& reply = http.expect();
    settle();
    return std::to_string(reply.http_status) + ' ' + reply.body;
  }
  // "" if there is no such series.
  std::string metric(const std::string& series) {
    const std::string page = get("/metrics");
    const size_t line = page.find('\n' + series + ' ');
    if (line == page.npos) return "";
    const size_t value = line + series.size() + 2;
    return page.substr(value, page.find('\n', value) - value);
  }
  void lose_quorum() {
    report.facts &= ~uint32_t{kKvConfirmed};
    report.leader = 0;
  }

  Http1Client& http = connect<Http1Client>();
  KvKeyspaceReport& report = service.report();
};

TEST_F(MonitoringTest, ChecksAreSelectedByPathAndQuery) {
  EXPECT_EQ(get("/livez"), "200 ok\n");
  EXPECT_EQ(get("/readyz?exclude=x&verbose&exclude=data_corruption"),
            "200 [+]serializable_read ok\n[+]linearizable_read ok\nok\n");
  EXPECT_EQ(get("/readyz/data_corruption?verbose=&exclude=data_corruption"),
            "200 [+]data_corruption ok\nok\n");
  for (const char* path : {"/readyz/", "/livez/linearizable_read", "/health/", "/readyzz"}) {
    EXPECT_TRUE(get(path).starts_with("404")) << path;
  }
}

TEST_F(MonitoringTest, WithoutAQuorumOnlyLinearizableChecksFail) {
  lose_quorum();
  EXPECT_EQ(get("/readyz"),
            "503 [+]data_corruption ok\n[+]serializable_read ok\n"
            "[-]linearizable_read failed: etcdserver: no leader\n\n");
  EXPECT_EQ(get("/health?serializable=1&exclude=linearizable_read"),
            R"(503 {"health":"false","reason":"RAFT NO LEADER"})");
  for (const char* target :
       {"/livez", "/readyz?exclude=linearizable_read", "/health?serializable=true"}) {
    EXPECT_TRUE(get(target).starts_with("200")) << target;
  }
}

TEST_F(MonitoringTest, AlarmsFailTheChecksThatDoNotExcludeThem) {
  report.facts |= kKvOutOfSpace;
  EXPECT_EQ(get("/health"), R"(503 {"health":"false","reason":"ALARM NOSPACE"})");
  EXPECT_TRUE(get("/health?exclude=NOSPACE").starts_with("200"));
  EXPECT_EQ(get("/readyz"), "200 ok\n");
  report.facts |= kKvReplicaCorrupt;
  EXPECT_TRUE(get("/readyz").starts_with("503 [-]data_corruption failed"));
  EXPECT_EQ(get("/livez"), "200 ok\n");
}

TEST_F(MonitoringTest, AClientWithoutCredentialsGetsNoTotalsAndNoCause) {
  report.status.keys = 3;
  EXPECT_EQ(metric("etcd_debugging_mvcc_keys_total"), "3");
  report.facts &= ~uint32_t{kKvHasTotals};
  EXPECT_EQ(metric("etcd_debugging_mvcc_keys_total"), "");
  EXPECT_EQ(metric("etcd_server_has_leader"), "1");
  report.read_code = KvCode::starting;
  EXPECT_EQ(get("/livez"), "503 [-]serializable_read failed: the keyspace is unavailable\n\n");
}

TEST_F(MonitoringTest, WithAQuotaTheSizeIsWhatItCounts) {
  report.status.bytes = 100;
  report.status.history_bytes = 900;
  EXPECT_EQ(metric("etcd_mvcc_db_total_size_in_bytes"), "1000");
  EXPECT_EQ(metric("etcd_server_quota_backend_bytes"), "");
  report.quota_bytes = 500;
  report.quota_used_bytes = 150;
  EXPECT_EQ(metric("etcd_mvcc_db_total_size_in_bytes"), "150");
  EXPECT_EQ(metric("etcd_server_quota_backend_bytes"), "500");
}

TEST_F(MonitoringTest, CallsAreCountedByTheirOutcomes) {
  const std::string put = R"(grpc_method="Put",grpc_service="etcdserverpb.KV",grpc_type="unary")";
  holds_service = true;
  grpc.call("KV/Put", kKeyA);
  grpc.call("KV/Put", kKeyA);
  Http2Call& cancelled = grpc.call("KV/Put", kKeyA);
  settle();
  service.respond();
  pass_ms(200);
  service.respond(0, KvCode::no_quorum);
  cancelled.reset();
  settle();
  for (const std::string code : {"OK", "Unavailable", "Canceled"}) {
    std::string series = "grpc_server_handled_total{grpc_code=\"";
    EXPECT_EQ(metric(series.append(code).append("\",").append(put).append("}")), "1");
  }
  EXPECT_EQ(metric("grpc_server_started_total{" + put + "}"), "3");
  EXPECT_EQ(metric("grpc_server_handling_seconds_bucket{" + put + R"(,le="0.1"})"), "1");
  EXPECT_EQ(metric("grpc_server_handling_seconds_bucket{" + put + R"(,le="0.25"})"), "3");
  EXPECT_EQ(metric("etcd_server_proposals_failed_total"), "1");
  EXPECT_EQ(metric("etcd_server_proposals_pending"), "1");
}

}  // namespace
}  // namespace grey::etcd
