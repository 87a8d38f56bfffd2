#include "sampling/request_sampler.h"

#include <gtest/gtest.h>

#include "grey/common/text.h"

namespace grey::kv {
namespace {

struct RequestSamplerTest : ::testing::Test {
  static constexpr uint64_t kSecond = 1'000'000'000;

  void request(const std::string& key, bool is_write = false,
               const std::string& address = "10.0.0.1:4000") {
    if (!sampler.selects(now_ns)) return;
    ++samples;
    sampler.record_key(key, 3, is_write);
    sampler.record_client("token:app", address, is_write);
  }
  template <typename Request>
  void run(uint64_t seconds, uint64_t per_second, Request each) {
    for (uint64_t i = 0; i < seconds * per_second; ++i, now_ns += kSecond / per_second) each(i);
  }
  auto keys() const { return ranked(sampler.busiest(now_ns).keys, SIZE_MAX); }
  static double per_second(uint64_t rate) { return static_cast<double>(rate) / 1000; }

  RequestSampler sampler;
  uint64_t now_ns = 1000 * kSecond;
  uint64_t samples = 0;
};

TEST_F(RequestSamplerTest, CountsLightLoadExactly) {
  run(12, 20, [this](uint64_t i) { request("key", i % 4 == 0); });
  EXPECT_EQ(samples, 240U);
  ASSERT_EQ(keys().size(), 1U);
  EXPECT_NEAR(per_second(keys()[0].second.reads), 15, 0.2);
  EXPECT_NEAR(per_second(keys()[0].second.writes), 5, 0.2);
}

TEST_F(RequestSamplerTest, FindsHotKeysOfAPeriodicWorkloadAmongManyRareKeys) {
  run(12, 100'000, [this](uint64_t i) {
    request(i % 4 == 1 ? "hot" : i % 16 == 2 ? "warm" : std::to_string(i));
  });
  EXPECT_LT(samples, 1'200'000U / 100);
  const auto top = keys();
  ASSERT_EQ(top.size(), kMaxBusiest);
  EXPECT_EQ(top[0].first.bytes, "hot");
  EXPECT_NEAR(per_second(top[0].second.reads), 25'000, 2500);
  EXPECT_EQ(top[1].first.bytes, "warm");
  EXPECT_NEAR(per_second(top[1].second.reads), 6250, 1250);
  EXPECT_LT(per_second(top[2].second.reads), 1) << "a key that was read once";
}

TEST_F(RequestSamplerTest, OldLoadExpiresAndDoesNotReturn) {
  run(12, 100, [this](uint64_t) { request("old"); });
  now_ns += 11 * kSecond;
  EXPECT_EQ(sampler.busiest(now_ns), Busiest());
  request("new");
  ASSERT_EQ(keys().size(), 1U);
  EXPECT_EQ(keys()[0].first.bytes, "new");
}

TEST_F(RequestSamplerTest, LongKeysAreTruncatedAndStayApart) {
  const std::string prefix(kMaxSampledNameBytes, 'k');
  for (const char* suffix : {"", "", "", "a", "a", "b"}) request(prefix + suffix);
  const auto top = keys();
  ASSERT_EQ(top.size(), 3U);
  for (size_t i = 0; i < top.size(); ++i) {
    EXPECT_EQ(top[i].first.bytes, prefix);
    EXPECT_EQ(top[i].first.truncated, i != 0);
  }
}

TEST_F(RequestSamplerTest, ConnectionsFromOneHostAreOneClient) {
  for (const char* address : {"[::1]:1", "10.0.0.2:1", "[::1]:2"}) request("key", false, address);
  const auto clients = ranked(sampler.busiest(now_ns).clients, SIZE_MAX);
  ASSERT_EQ(clients.size(), 2U);
  EXPECT_EQ(clients[0].first, (SampledClient{"::1", "token:app"}));
}

TEST_F(RequestSamplerTest, AnIdentityBecomesBoundedText) {
  ASSERT_TRUE(sampler.selects(now_ns));
  sampler.record_client(std::string(1000, '\xff'), "host:1", false);
  const std::string identity = sampler.busiest(now_ns).clients.begin()->first.identity;
  EXPECT_TRUE(is_utf8(identity));
  EXPECT_EQ(identity.size(), kMaxSampledNameBytes / 3 * 3);
}

TEST(HeavyHittersTest, ANameThatBecomesFrequentEntersAFullTable) {
  HeavyHitters<int> table;
  for (int name = 1; name <= 1000; ++name) table.add(name, false, 1);
  for (int name = 1001; name <= 1100; ++name) {
    table.add(0, true, 1);
    table.add(name, false, 1);
  }
  ASSERT_EQ(table.entries().size(), HeavyHitters<int>::kCapacity);
  const auto found = std::find_if(table.entries().begin(), table.entries().end(),
                                  [](const auto& entry) { return entry.name == 0; });
  ASSERT_NE(found, table.entries().end());
  EXPECT_EQ(found->counts, (LoadCounts{0, 100}));
}

}  // namespace
}  // namespace grey::kv
