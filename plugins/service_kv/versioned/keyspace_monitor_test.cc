#include "versioned/keyspace_monitor.h"

#include <gmock/gmock.h>

#include <ranges>

#include "testing/keyspace_fixture.h"

namespace grey::kv {
namespace {

struct RecordedNotices final : testkit::Service<Notices> {
  void set(const char* topic, NoticeKind kind, const char* text) noexcept override {
    kinds.erase(topic);
    if (*text != '\0') kinds[topic] = kind;
  }
  void visit(NoticeVisitor* /*visitor*/) noexcept override {}
  std::map<std::string, NoticeKind> kinds;  // by topic
};

struct KeyspaceMonitorTest : KeyspaceFixture {
  void SetUp() override {
    start();
    monitor.emplace(entry().node.host->meter(), Ref<Notices>::share(&notices));
  }
  void TearDown() override {
    monitor.reset();
    KeyspaceFixture::TearDown();
  }
  static KeyspaceState state_of(KeyspacePhase phase, uint64_t written) {
    KeyspaceState state{.phase = phase, .written = written};
    state.status.keys = written;
    return state;
  }
  double metric(const std::string& name, const std::string& label, const std::string& more = "") {
    const auto& all = entry().node.host->metrics;
    const auto found =
        all.find("grey_kv_keyspace_" + name + "{" + keyspace_label(label) + more + "}");
    return found == all.end() ? -1 : found->second;
  }
  std::vector<NoticeKind> reported_at(uint64_t now_ns) {
    monitor->report_imports(now_ns);
    return notices.kinds | std::views::values | std::ranges::to<std::vector>();
  }

  RecordedNotices notices;
  std::optional<KeyspaceMonitor> monitor;
};

TEST_F(KeyspaceMonitorTest, AnImportIsInterruptedOnceItMakesNoProgress) {
  constexpr uint64_t kStall = KeyspaceMonitor::kImportStallNs;
  monitor->update(1, {{"k", state_of(KeyspacePhase::importing, 1)}}, 0);
  EXPECT_THAT(reported_at(kStall), ::testing::IsEmpty()) << "only the leader reports it";
  monitor->set_leads(1, true);
  EXPECT_EQ(reported_at(kStall - 1), std::vector{NoticeKind::notice});
  monitor->update(1, {{"k", state_of(KeyspacePhase::importing, 1)}}, kStall - 1);
  EXPECT_EQ(reported_at(kStall), std::vector{NoticeKind::problem});
  monitor->update(1, {{"k", state_of(KeyspacePhase::importing, 2)}}, kStall);
  EXPECT_EQ(reported_at(kStall + 1), std::vector{NoticeKind::notice});
  monitor->update(1, {{"k", state_of(KeyspacePhase::active, 3)}}, kStall);
  EXPECT_THAT(reported_at(3 * kStall), ::testing::IsEmpty());
}

TEST_F(KeyspaceMonitorTest, GaugesFollowAKeyspaceThroughASplit) {
  monitor->update(1, {{"k", state_of(KeyspacePhase::active, 5)}}, 0);
  monitor->update(2, {{"k", state_of(KeyspacePhase::active, 6)}}, 0);
  monitor->update(1, {{"k", state_of(KeyspacePhase::active, 5)}}, 0);
  monitor->forget(1);
  EXPECT_EQ(metric("keys", "k"), 6);
  monitor->forget(2);
  EXPECT_EQ(metric("keys", "k"), -1);
}

TEST_F(KeyspaceMonitorTest, OnlyLiveKeyspacesCountAgainstTheLimitOfLabels) {
  KeyspaceMonitor::States states;
  for (size_t i = 0; i < kMaxLabelledKeyspaces; ++i) {
    states["k" + std::to_string(i)] = state_of(KeyspacePhase::active, 1);
  }
  monitor->update(1, states, 0);
  monitor->update(2, {{"late", state_of(KeyspacePhase::active, 7)}}, 0);
  monitor->count_early_compactions(2, "late", 9);
  EXPECT_EQ(metric("keys", "late"), -1);
  EXPECT_EQ(metric("early_compactions_total", "(other)"), 9);
  states.erase("k0");
  monitor->update(1, states, 0);
  EXPECT_EQ(metric("keys", "k0"), -1);
  EXPECT_EQ(metric("early_compactions_total", "k0"), -1);
  EXPECT_EQ(metric("keys", "late"), 7);
}

TEST(KeyspaceLabelsTest, ANameKeepsItsPlaceUntilItsLastClaimEnds) {
  KeyspaceLabels labels;
  std::vector<KeyspaceLabels::Claim> claims;
  claims.reserve(kMaxLabelledKeyspaces);
  while (claims.size() < kMaxLabelledKeyspaces) {
    claims.push_back(labels.admit(std::to_string(claims.size())));
  }
  KeyspaceLabels::Claim second = labels.admit("0");
  claims.front() = nullptr;
  EXPECT_FALSE(labels.admit("new"));
  second = nullptr;
  EXPECT_TRUE(labels.admit("new"));
}

TEST_F(KeyspaceMonitorTest, TheServiceExportsAKeyspaceUntilItIsDeleted) {
  must(ops::put("a", "1"));
  const int64_t revision = must(ops::put("b", "22"));
  KeyspaceWatcher watcher;
  watch(&watcher, "", ops::kNoEnd);
  watcher.watch = {};
  world.run_for(5000);
  EXPECT_EQ(metric("keys", "k"), 2);
  EXPECT_EQ(metric("bytes", "k"), 5);
  EXPECT_EQ(metric("history_bytes", "k"), last.status.history_bytes);
  EXPECT_EQ(metric("revision", "k"), revision);
  EXPECT_EQ(metric("requests_total", "k", R"(,operation="keyspace write",code="ok")"), 2);
  EXPECT_EQ(metric("requests_total", "k", R"(,operation="keyspace watch",code="ok")"), 1);
  act("keyspaces/delete", R"({"name":"k"})");
  world.run_for(8000);
  for (const auto& [series, value] : entry().node.host->metrics) {
    EXPECT_THAT(series, ::testing::Not(::testing::HasSubstr(keyspace_label("k"))));
  }
}

}  // namespace
}  // namespace grey::kv
