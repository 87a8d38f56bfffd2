#include "shard/prefix_usage.h"

#include <random>

#include "grey/kv_admission.h"
#include "testing/state_machine_fixture.h"

namespace grey::kv {
namespace {

struct PrefixUsageTest : StateMachineTest {
  PrefixUsage& usage() { return machine->usage(); }
  // Does not wait for the page.
  void scan_a_page() {
    if (!scanning) scanning = usage().scan_page([this] { scanning = false; });
  }
  void scan_all() {
    do {
      ASSERT_TRUE(world.run_until([this] { return !scanning; }));
      scan_a_page();
    } while (scanning);
  }
  uint64_t stored_under(const std::string& prefix, uint32_t partition = 1) {
    uint64_t bytes = 0;
    for (const auto& [key, value] : content(partition)) {
      if (!key.starts_with('\x01' + prefix)) continue;
      bytes += key.size() - 1 + value.size() - kValueHeaderBytes;
    }
    return bytes;
  }

  bool scanning = false;
};

TEST_F(PrefixUsageTest, CountsExistingKeysOnceAndThenFollowsChanges) {
  add(CommandType::put, "a/1", "12345");
  add(CommandType::put, "a/b/1", "1");
  add(CommandType::put, "b", "other");
  apply();
  usage().track({"a/", "a/b/"});
  EXPECT_EQ(usage().bytes_of("a/"), std::nullopt);
  scan_all();
  EXPECT_EQ(usage().bytes_of("a/"), 14U);
  EXPECT_EQ(usage().bytes_of("a/b/"), 6U);

  const uint64_t scanned_bytes = storage.scanned_bytes;
  usage().track({"a/", "a/b/"});
  add(CommandType::put, "a/1", "1234567890");
  add(CommandType::put, "a/1", "12");
  add(CommandType::erase, "a/b/1", "");
  add(CommandType::put, "a/2", "");
  apply();
  scan_all();
  EXPECT_EQ(usage().bytes_of("a/"), 8U);
  EXPECT_EQ(usage().bytes_of("a/b/"), 0U);
  EXPECT_EQ(storage.scanned_bytes, scanned_bytes);
}

TEST_F(PrefixUsageTest, APutOutsideThePrefixesReadsNothing) {
  usage().track({"a/"});
  scan_all();
  storage.gets = 0;
  add(CommandType::put, "b", "value");
  apply();
  EXPECT_EQ(storage.gets, 0);
}

TEST_F(PrefixUsageTest, StaysExactWhenWritesOverlapTheScan) {
  std::mt19937 random(1);  // NOLINT(cert-msc32-c,cert-msc51-cpp): the run must be repeatable
  const std::vector<std::vector<std::string>> choices = {{"k"}, {"k", "k1"}, {"", "k2"}};
  const auto step = [&] {
    if (random() % 40 == 0) usage().track(choices[random() % choices.size()]);
    if (random() % 2 == 0) scan_a_page();
  };
  meanwhile = step;
  for (int round = 0; round < 60; ++round) {
    for (int batch = 0; batch < 5; ++batch) {
      for (int i = 0; i < 20; ++i) {
        const std::string key = "k" + std::to_string(random() % 300);
        const bool erases = random() % 4 == 0;
        add(erases ? CommandType::erase : CommandType::put, key,
            std::string(erases ? 0 : random() % 30'000, 'v'));
      }
      storage.gets_block = random() % 2 == 0;
      if (random() % 3 == 0) storage.write_faults = {StatusCode::would_block, StatusCode::busy};
      step();
      apply();
    }
    usage().track({"k", "k1"});
    scan_all();
    ASSERT_EQ(usage().bytes_of("k"), stored_under("k")) << round;
    ASSERT_EQ(usage().bytes_of("k1"), stored_under("k1")) << round;
    usage().track({});
    usage().track(choices[1]);
  }
}

TEST_F(PrefixUsageTest, ABusyEngineDelaysTheBatchOnlyForAWhile) {
  usage().track({"a"});
  scan_all();
  storage.gets_block = true;
  storage.refused_reads = 3;
  add(CommandType::put, "a", "1");
  apply();
  EXPECT_EQ(usage().bytes_of("a"), 2U);

  storage.refused_reads = INT32_MAX;
  add(CommandType::put, "a", "123");
  EXPECT_EQ(apply().front(), KvCode::ok);
  EXPECT_EQ(usage().bytes_of("a"), std::nullopt);
  storage.refused_reads = 0;
  scan_all();
  EXPECT_EQ(usage().bytes_of("a"), 4U);
}

TEST_F(PrefixUsageTest, ASnapshotIsCountedAgain) {
  add(CommandType::put, "a/1", "12345");
  apply();
  before_commit = [this] {
    usage().track({"a/"});
    scan_all();
    EXPECT_EQ(usage().bytes_of("a/"), 0U);
  };
  int chunks = 0;
  move_by_snapshot(1 << 20, &chunks);
  scan_all();
  EXPECT_EQ(usage().bytes_of("a/"), 8U);
}

TEST_F(PrefixUsageTest, AWriteOverQuotaOnlyReturnsAnEarlierOutcome) {
  const auto put_over_quota = [this](uint64_t serial) {
    Command command{CommandType::put, KvCondition::none, 0, view_of("k"), view_of("value")};
    command.session = CommandSession{{}, serial, retention_ms, fingerprint_of(command), true};
    command.session->client.fill('c');
    command.value = {nullptr, 0};
    commands.push_back(encode_command(command));
    return apply().front();
  };
  EXPECT_EQ(put_over_quota(1), kQuotaExceeded);
  EXPECT_EQ(value_of("k"), "(none)");
  EXPECT_EQ(put('c', 1, "k", "value"), KvCode::ok);
  const uint64_t revision = revisions.front();
  EXPECT_EQ(put_over_quota(1), KvCode::ok);
  EXPECT_EQ(revisions.front(), revision);
  EXPECT_EQ(value_of("k"), "value");
}

}  // namespace
}  // namespace grey::kv
