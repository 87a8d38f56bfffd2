// How a node's facts are measured and encoded.
#include "diagnostics/node_facts.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "diagnostics/clock_offset.h"
#include "diagnostics/host_lookups.h"
#include "diagnostics/sync_window.h"
#include "grey/glue/status.h"
#include "grey/inspection.h"
#include "grey/testkit/fake_host.h"

namespace grey::kv {
namespace {

using ::testing::HasSubstr;

constexpr uint64_t kMsNs = 1'000'000;

NodeFacts example(FactsKind kind) {
  NodeFacts facts{1, 2, 3, {}, {}};
  if (kind == FactsKind::traffic) {
    facts.traffic = {{4, 5}, 6, 9000, {{1, {7, 8}}, {9, {0, 1}}}};
    facts.traffic.busiest = {{{{1, 2, true, "\xff"}, {3, 4}}}, {{{"::1", "token:app"}, {5, 6}}}};
    return facts;
  }
  HealthFacts& health = facts.health;
  health.disk_slow = health.disk_hung = true;
  health.syncs = {1, 2, 3, 4};
  health.last_backup_ms = 5;
  health.open_files = 6;
  health.links = {{2, {LinkState::relayed, MemberHealth::suspect}}, {3, {}}};
  health.lookups = {{2, {"host", {"10.0.0.1", "::1"}, "slow"}}};
  health.certificates = {{"cert_file", 7}};
  health.config = {{"node.id", "a"}};
  health.plugins_json = "{}";
  health.limits = {{"quotas", {8, 64}}};
  return facts;
}

bool decodes(FactsKind kind, const std::string& bytes) {
  NodeFacts facts;
  return decode_facts(kind, view_of(bytes), &facts);
}

TEST(NodeFactsTest, RoundTripAndRejectTruncation) {
  for (const FactsKind kind : {FactsKind::traffic, FactsKind::health}) {
    const std::string bytes = encode_facts(kind, example(kind));
    NodeFacts decoded;
    ASSERT_TRUE(decode_facts(kind, view_of(bytes + "a later field"), &decoded));
    EXPECT_EQ(decoded, example(kind));
    NodeFacts older = example(kind);
    older.traffic.busiest.reset();
    older.health.limits.clear();
    const std::string older_bytes = encode_facts(kind, older);
    decoded = {};
    ASSERT_TRUE(decode_facts(kind, view_of(older_bytes), &decoded));
    EXPECT_EQ(decoded, older);
    for (size_t size = 0; size < bytes.size(); ++size) {
      EXPECT_EQ(decodes(kind, bytes.substr(0, size)), size == older_bytes.size()) << size;
    }
    EXPECT_FALSE(decodes(kind, bytes + std::string(kMaxFactsBytes, ' ')));
  }
}

TEST(NodeFactsTest, RejectWhatADocumentCouldNotShow) {
  EXPECT_FALSE(decodes(FactsKind::traffic, encode_facts(FactsKind::traffic, {}))) << "no window";
  NodeFacts facts = example(FactsKind::health);
  std::string bytes = encode_facts(FactsKind::health, facts);
  bytes[bytes.find("host")] = '\xff';
  EXPECT_FALSE(decodes(FactsKind::health, bytes));
  for (const LinkFacts& link :
       {LinkFacts{LinkState{3}, {}}, LinkFacts{LinkState::direct, MemberHealth{3}}}) {
    facts.health.links[2] = link;
    EXPECT_FALSE(decodes(FactsKind::health, encode_facts(FactsKind::health, facts)));
  }
}

TEST(NodeFactsTest, RejectAnOversizedSample) {
  const std::string long_name(kMaxSampledNameBytes + 1, 'x');
  std::array<Busiest, 3> samples;
  samples[0].keys[{0, 0, false, long_name}] = {};
  samples[1].clients[{"host", long_name}] = {};
  samples[2].clients[{"host", "anonymous"}] = {UINT64_MAX, 0};
  for (const Busiest& sample : samples) {
    NodeFacts facts = example(FactsKind::traffic);
    facts.traffic.busiest = sample;
    EXPECT_FALSE(decodes(FactsKind::traffic, encode_facts(FactsKind::traffic, facts)));
  }
}

TEST(ClockOffsetTest, TheBoundHoldsHoweverTheDelayIsSplit) {
  constexpr uint64_t kHeldNs = 300 * kMsNs;
  constexpr uint64_t kTransitNs = 41 * kMsNs;
  constexpr uint64_t kBehindNs = 5000 * kMsNs + 700'000;
  for (uint64_t back_ns = 0; back_ns <= kTransitNs; back_ns += 100'000) {
    const uint64_t replied_ns = 90'000 * kMsNs + back_ns * 7;
    const ClockOffset clock =
        estimate_clock_offset({kTransitNs + kHeldNs, kHeldNs, (replied_ns - kBehindNs) / kMsNs,
                               (replied_ns + back_ns) / kMsNs});
    ASSERT_EQ(clock.error_ms, 22U);
    ASSERT_NEAR(static_cast<double>(clock.offset_ms), -5000.7, 22);
  }
}

TEST(ClockOffsetTest, AnImpossibleHoldDoesNotNarrowTheBound) {
  EXPECT_EQ(estimate_clock_offset({10 * kMsNs, UINT64_MAX, 0, 0}).error_ms, 6U);
}

TEST(SyncWindowTest, ShowsADiskThatBecomesSlowAndClearsWhenItRecovers) {
  SyncWindow window(0);
  LatencyTotals totals;
  uint64_t now_ns = 0;
  const auto run = [&](size_t bucket, uint64_t count, double each_s) {
    for (int interval = 0; interval < 3; ++interval) {
      totals.counts.at(bucket) += count;
      totals.sum_seconds += static_cast<double>(count) * each_s;
      window.mark(now_ns += SyncWindow::kMarkIntervalNs, totals);
    }
    return window.recent(now_ns, totals);
  };
  EXPECT_EQ(run(4, 100'000, 0.00075).p99_us, 995U);
  const SyncFacts slow = run(12, 10, 0.375);
  EXPECT_EQ(slow, (SyncFacts{20'000, 20, 375'000, 497'500}));
  EXPECT_EQ(run(4, 100, 0.00075).p99_us, 995U);
  EXPECT_EQ(run(kLatencyBoundsUs.size(), 1, 12).p99_us, 10'000'000U);
  EXPECT_EQ(run(4, 0, 0), (SyncFacts{20'000, 0, 0, 0}));
}

class ExampleHub final : public testkit::Service<MetricsHub> {
 public:
  void visit(MetricVisitor* visitor) noexcept override {
    const auto value = [visitor](const char* name, const char* labels, double number) {
      visitor->family(MetricKind::gauge, name, "");
      visitor->value(labels, number);
    };
    const auto histogram = [visitor](const char* name, const char* labels) {
      const std::array bounds = {0.0001, 0.002};
      const std::array<uint64_t, 3> running = {1, 3, 7};
      visitor->family(MetricKind::histogram, name, "");
      visitor->histogram(labels, bounds.data(), running.data(), bounds.size(), 0.5);
    };
    histogram("grey_http_request_duration_seconds", R"(op="get")");
    histogram("grey_http_request_duration_seconds", R"(op="admin")");
    histogram("grey_resp_command_duration_seconds", "");
    histogram("grey_kv_request_duration_seconds", R"(operation="keyspace read")");
    histogram("grey_kv_request_duration_seconds", R"(operation="get")");
    value("grey_kv_requests_total", R"(operation="keyspace write",code="no_quorum")", 4);
    value("grey_kv_requests_total", R"(operation="keyspace write",code="condition_failed")", 40);
    value("grey_kv_requests_total", R"(operation="put",code="no_quorum")", 400);
    histogram("grey_raft_log_sync_seconds", R"(lane="0")");
    value("grey_http_errors_total", R"(op="put")", 1);
    value("grey_http_errors_total", R"(op="admin")", 10);
    value("grey_resp_commands_total", R"(result="error")", 2);
    value("grey_resp_commands_total", R"(result="done")", 20);
    value("grey_raft_log_hung", R"(lane="0")", 1);
    value("grey_raft_log_hung", R"(lane="1")", 0);
    value("grey_raft_log_failed", R"(lane="0")", 0);
    value("grey_tls_expiry_timestamp_seconds", R"(file="ca_file")", 5);
  }
  void add_refresher(MetricRefresher* /*refresher*/) noexcept override {}
  void remove_refresher(MetricRefresher* /*refresher*/) noexcept override {}
};

TEST(MetricSampleTest, SumsDataRequestsOnly) {
  ExampleHub hub;
  const MetricSample sample = sample_metrics(&hub);
  LatencyCounts expected{0, 3, 0, 0, 0, 6};
  expected.back() = 12;
  EXPECT_EQ(sample.requests.counts, expected);
  EXPECT_EQ(sample.errors, 7U);
  EXPECT_EQ(sample.syncs.sum_seconds, 0.5);
  EXPECT_TRUE(sample.health.disk_hung);
  EXPECT_FALSE(sample.health.disk_failed);
  EXPECT_EQ(sample.health.certificates.at("ca_file"), 5000U);
}

class FailingResolver final : public testkit::Service<HostInspection> {
 public:
  void visit_settings(SettingVisitor* /*visitor*/) noexcept override {}
  uint64_t file_limit() noexcept override { return 0; }
  Status count_open_files(uint64_t* /*count*/) noexcept override { return ok_status(); }
  bool lookup_problem(const char* /*host*/, ErrorText* problem) noexcept override {
    set_error(problem, "using the last good answer");
    return true;
  }
};

struct HostLookupsTest : ::testing::Test {
  void look_up(const std::vector<std::string>& addresses) {
    lookups.look_up(addresses);
    ASSERT_TRUE(host.fake_loop().run_until([this] { return !lookups.in_flight(); }));
  }

  testkit::FakeHost host;
  int completed = 0;
  HostLookups lookups{&host, [this] { ++completed; }};
};

TEST_F(HostLookupsTest, EachNameIsLookedUpOnceAndLiteralsNever) {
  host.memory_net().failing_names = 1;
  look_up({"gone:1", "shared:1", "shared:2", "10.0.0.1:1", "[::1]:1"});
  EXPECT_EQ(completed, 2);
  EXPECT_NE(lookups.result("gone:1").value().error, "");
  EXPECT_EQ(lookups.result("shared:2").value().error, "");
  EXPECT_EQ(lookups.result("shared:2").value().addresses.size(), 1U);
  EXPECT_FALSE(lookups.result("[::1]:1"));
  look_up({"gone:1"});
  EXPECT_EQ(lookups.result("gone:1").value().error, "");
}

TEST_F(HostLookupsTest, ALookupInFlightIsATimeoutAndIsNotRepeated) {
  lookups.look_up({"slow:1"});
  EXPECT_THAT(lookups.result("slow:1").value().error, HasSubstr("timed out"));
  look_up({"slow:1", "other:1"});
  EXPECT_EQ(completed, 2);
}

TEST_F(HostLookupsTest, ACachedAnswerDoesNotHideAFailure) {
  FailingResolver resolver;
  host.abilities[HostInspection::kInterfaceId] = &resolver;
  look_up({"cached:1"});
  EXPECT_EQ(lookups.result("cached:1").value().addresses.size(), 1U);
  EXPECT_EQ(lookups.result("cached:1").value().error, "using the last good answer");
}

TEST_F(HostLookupsTest, ALookupMayOutliveItsOwner) {
  HostLookups(&host, [] { FAIL(); }).look_up({"late:1"});
  look_up({"next:1"});
}

}  // namespace
}  // namespace grey::kv
