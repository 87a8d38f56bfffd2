// The documents cluster/stats and cluster/diagnostics, from whole nodes in simulated time.
#include <cmath>

#include "diagnostics/node_facts.h"
#include "layout/slots.h"
#include "testing/service_fixture.h"

namespace grey::kv {
namespace {

struct DiagnosticsTest : ServiceTest {
  // The last node runs a release without facts.
  void make_mixed() {
    prepare = [](Server& server) {
      if (server.number != 3) server.node.identity.highest_level = kFactsLevel;
    };
    make(3, 2);
  }
  boost::json::value stats() { return document(1, "cluster/stats").document; }
  // The rates of a shard, as counts.
  std::pair<int64_t, int64_t> load_of(const boost::json::value& stats, uint32_t shard) const {
    const boost::json::value& entry = stats.at("shards").at(shard);
    const double window_s = static_cast<double>(ShardLoad::window_ns(world.now_ns)) / 1e9;
    return {std::llround(entry.at("reads_per_s").to_number<double>() * window_s),
            std::llround(entry.at("writes_per_s").to_number<double>() * window_s)};
  }
};

TEST_F(DiagnosticsTest, AnOlderNodeIsNotAskedForFacts) {
  make_mixed();
  for (const char* name : {"cluster/stats", "cluster/diagnostics"}) {
    const boost::json::value nodes = document(1, name).document.at("nodes");
    EXPECT_FALSE(nodes.at(1).at("started_ms").is_null());
    EXPECT_EQ(nodes.at(2).at("responded"), true);
    EXPECT_TRUE(nodes.at(2).at("started_ms").is_null());
  }
  EXPECT_EQ(stats().at("load_complete"), false);
  EXPECT_EQ(stats().at("busiest_complete"), false);
}

TEST_F(DiagnosticsTest, EachRequestCountsOnceWhereverItEnters) {
  make_mixed();
  for (uint32_t server = 1; server <= 2; ++server) {
    for (uint32_t loop = 0; loop < 2; ++loop) {
      put(server, "key", "value", loop);
      get(server, "key", loop);
      get(server, "key", loop);
    }
  }
  KvRangeRequest range{};
  range.struct_size = sizeof(range);
  range.limit = 10;
  range.max_bytes = 1 << 20;
  RangeAnswer listed;
  servers[1]->kv->submit_range(servers[1]->loop(), &range, &listed);
  ASSERT_TRUE(world.run_until([&] { return listed.calls != 0; }));
  const boost::json::value loaded = stats();
  for (uint32_t shard = 0; shard < 8; ++shard) {
    const bool used = shard == shard_of(view_of("key"), 8);
    EXPECT_EQ(load_of(loaded, shard), (std::pair<int64_t, int64_t>(used ? 9 : 1, used ? 4 : 0)));
  }
  world.run_for(11'000);
  const boost::json::value idle = stats();
  for (uint32_t shard = 0; shard < 8; ++shard) {
    EXPECT_EQ(load_of(idle, shard), (std::pair<int64_t, int64_t>())) << "internal traffic";
  }
}

TEST_F(DiagnosticsTest, TheBusiestKeysAreSummedOverLoopsAndNodesAndExpire) {
  make_mixed();
  for (int i = 0; i < 3; ++i) get(1, "local", 0);
  for (uint32_t server = 1; server <= 2; ++server) {
    for (uint32_t loop = 0; loop < 2; ++loop) put(server, "spread", "value", loop);
  }
  const boost::json::value loaded = stats();
  const boost::json::array& keys = loaded.at("busiest_keys").as_array();
  ASSERT_EQ(keys.size(), 2U);
  EXPECT_EQ(keys[0].at("key"), "spread");
  EXPECT_EQ(keys[0].at("shard"), shard_of(view_of("spread"), 8));
  EXPECT_NEAR(keys[0].at("writes_per_s").to_number<double>(),
              keys[1].at("reads_per_s").to_number<double>() * 4 / 3, 0.01);
  EXPECT_EQ(loaded.at("busiest_clients").at(0).at("identity"), "anonymous");
  world.run_for(11'000);
  EXPECT_EQ(stats().at("busiest_keys"), boost::json::array());
}

TEST_F(DiagnosticsTest, AFrozenNodeDelaysNoCallerBeyondASecond) {
  make_mixed();
  network.frozen.insert("host-2:1");
  for (const char* name : {"cluster/stats", "cluster/diagnostics"}) {
    const boost::json::value nodes = document(1, name).document.at("nodes");
    EXPECT_FALSE(nodes.at(0).at("started_ms").is_null());
    EXPECT_EQ(nodes.at(1).at("responded"), false);
  }
  network.thaw();
}

TEST_F(DiagnosticsTest, CallersShareARoundAndRoundsAreSpaced) {
  make_mixed();
  const auto previous_ms = stats().at("as_of_ms").to_number<uint64_t>();
  std::array<JsonAnswer, 10> answers;
  for (JsonAnswer& answer : answers) {
    servers[0]->kv->document(servers[0]->loop(), "cluster/stats", &answer);
    world.run_for(10);
  }
  ASSERT_TRUE(world.run_until([&] { return answers.back().calls != 0; }));
  EXPECT_EQ(answers.front().document, answers.back().document);
  EXPECT_GE(answers.front().document.at("as_of_ms").to_number<uint64_t>(), previous_ms + 100);
}

TEST_F(DiagnosticsTest, StoppingRespondsToAWaitingCaller) {
  make_mixed();
  network.frozen.insert("host-2:1");
  JsonAnswer answer;
  servers[0]->kv->document(servers[0]->loop(), "cluster/diagnostics", &answer);
  world.run_for(100);
  network.thaw();
  TearDown();
  EXPECT_EQ(answer.calls, 1);
  EXPECT_EQ(answer.status, 503U);
}

TEST(LastBackupTest, EveryFlippedBitInTheFileIsDetected) {
  std::vector<uint8_t> bytes = encode_backup_time(1234);
  EXPECT_EQ(decode_backup_time({bytes.data(), bytes.size()}), 1234U);
  for (size_t bit = 0; bit < 8 * bytes.size(); ++bit) {
    std::vector<uint8_t> flipped = bytes;
    flipped[bit / 8] ^= static_cast<uint8_t>(1U << (bit % 8));
    EXPECT_FALSE(decode_backup_time({flipped.data(), flipped.size()})) << bit;
  }
}

}  // namespace
}  // namespace grey::kv
