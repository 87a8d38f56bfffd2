// What a node reports of a keyspace, and that its term never falls.
#include "grey/kv_keyspace_probe.h"

#include "shard/versioned/keyspace_records.h"
#include "testing/keyspace_fixture.h"

namespace grey::kv {
namespace {

struct KeyspaceProbeTest : KeyspaceFixture, KvProbeDone {
  void done(const KvKeyspaceReport* given) noexcept override { report = *given; }

  const KvKeyspaceReport& probe(uint32_t flags = 0) {
    const uint64_t now_ns = entry().loop()->now_ns();
    const KvProbeRequest request{sizeof(request), flags, view_of("k"), now_ns + 1'000'000'000,
                                 now_ns + 2'000'000'000};
    report = {};
    query_interface<KvKeyspaceProbe>(caller.get())->probe(entry().loop(), &request, this);
    EXPECT_TRUE(world.run_until([this] { return report.struct_size != 0; }));
    return report;
  }
  bool has(KvKeyspaceFact fact) const { return (report.facts & fact) != 0; }

  // Of the keyspace after its deletion and a new first use.
  uint64_t term_after_recreation() {
    must(ops::put("a", "1"));
    EXPECT_EQ(act("keyspaces/delete", R"({"name":"k"})").status, 200U);
    EXPECT_EQ(probe().read_code, kNoKeyspace);
    return probe(kKvProbeCreates).status.term;
  }

  KvKeyspaceReport report{};
};

TEST_F(KeyspaceProbeTest, WithoutAQuorumItHasTheStateAndAllMembersButNoLeader) {
  start();
  const int64_t revision = must(ops::put("a", "1"));
  EXPECT_NE(probe().leader, 0U);
  EXPECT_TRUE(has(kKvConfirmed));
  EXPECT_GE(report.leader_changes, 1U);
  entry().consensus->quorum = false;
  world.run_for(5000);
  EXPECT_EQ(probe().read_code, KvCode::ok);
  EXPECT_FALSE(has(kKvConfirmed) || has(kKvUnsettled));
  EXPECT_EQ(report.status.revision, revision);
  EXPECT_EQ(report.leader, 0U);
  EXPECT_EQ(report.member_count, 3U);
}

TEST_F(KeyspaceProbeTest, AnAnonymousClientGetsNoTotalsAndCreatesNothing) {
  add_identity("app", {});
  start();
  sign_in("");
  EXPECT_EQ(probe(kKvProbeCreates).read_code, kNoKeyspace);
  sign_in("root");
  must(ops::put("a", "1"));
  EXPECT_EQ(probe().status.keys, 1U);
  sign_in("");
  EXPECT_EQ(probe().status.term, last.status.term);
  EXPECT_TRUE(has(kKvConfirmed));
  EXPECT_EQ(report.status.keys + report.status.bytes + report.status.revision, 0U);
  EXPECT_EQ(probe(kKvProbeAsRequest).code, kUnauthenticated);
}

TEST_F(KeyspaceProbeTest, ARecreatedKeyspaceHasAHigherTerm) {
  start();
  const uint64_t term = term_after_recreation();
  EXPECT_GT(term, last.status.term);
}

TEST_F(KeyspaceProbeTest, BelowLevel5TheTermIsThatOfEarlierReleases) {
  start(kKeyspaceLevel);
  EXPECT_EQ(term_after_recreation(), 1U);
}

TEST(KeyspaceTermTest, JumpsWithTheRevisionAfterLostHistory) {
  for (const bool term_jumps : {false, true}) {
    KeyspaceState state{.phase = KeyspacePhase::active, .written = 9, .leader_term = 4};
    state.status.term = 3;
    state.term_jumps = term_jumps;
    std::string value;
    WireWriter writer(&value);
    write_keyspace_state(state, &writer);
    const ValueRecord record{state.written, 0, view_of(value)};
    std::string bytes(record.encoded_bytes(), '\0');
    encode_value_record(record, reinterpret_cast<uint8_t*>(bytes.data()));
    ASSERT_TRUE(decode_keyspace_state(bytes, {}, &state));
    EXPECT_EQ(state.status.term, 3U);
    TxnTable recovered;
    recovered.intact_since = 1000;
    ASSERT_TRUE(decode_keyspace_state(bytes, recovered, &state));
    EXPECT_EQ(state.status.term, term_jumps ? 1000U : 3U);
    EXPECT_EQ(state.leader_term, 4U);
  }
}

}  // namespace
}  // namespace grey::kv
