#include "rocks_key_counts.h"

#include <gtest/gtest.h>
#include <rocksdb/statistics.h>

#include <random>

#include "grey/testkit/fake_host.h"
#include "rocks_options.h"

namespace grey::rocks {
namespace {

struct RocksKeyCountsTest : testing::Test {
  void SetUp() override {
    rocksdb::Options options = make_options(host.config());
    options.statistics = statistics;
    options.disable_auto_compactions = true;
    options.write_buffer_size = 64 << 20;
    ErrorText error = empty_error_text();
    ASSERT_TRUE(engine.open(host.fake_files().folder() + "/db", options, &error).ok());
    PartitionState state{};
    for (const uint32_t partition : {1, 2}) {
      ASSERT_TRUE(engine.open_partition(partition, &state).ok());
    }
  }
  void TearDown() override { engine.close(); }

  // Changes every `step`th of the numbered keys. A size of 0 deletes them.
  void write(const std::string& prefix, int from, int to, size_t size, int step = 1,
             uint32_t partition = 1) {
    std::string value(size, '\0');
    for (int number = from; number < to; number += step) {
      for (char& byte : value) byte = static_cast<char>(random());
      const std::string key = prefix + std::to_string(1'000'000 + number);
      const WriteOp op{size ? WriteKind::put : WriteKind::erase, 0, view_of(key), view_of(value)};
      ASSERT_TRUE(engine.write({sizeof(WriteBatch), partition, ++index, 1, &op, 1, 0}, true).ok());
    }
  }
  void flush() { ASSERT_TRUE(engine.flush().ok()); }
  double estimate() {
    uint64_t count = 0;
    EXPECT_TRUE(counts.estimate_keys(1, view_of("k"), view_of("l"), &count).ok());
    return static_cast<double>(count);
  }

  testkit::FakeHost host;
  std::shared_ptr<rocksdb::Statistics> statistics = rocksdb::CreateDBStatistics();
  RocksEngine engine;
  RocksKeyCounts counts{nullptr, &engine};
  std::minstd_rand random{1};
  uint64_t index = 0;
};

TEST_F(RocksKeyCountsTest, ASmallPartitionIsCountedExactly) {
  EXPECT_EQ(estimate(), 0);
  write("a", 0, 10, 10);
  write("l", 0, 10, 10);
  write("k", 0, 10, 10, 1, 2);
  write("k", 0, 1000, 10);
  write("k", 0, 500, 10);
  EXPECT_EQ(estimate(), 1000);
  flush();
  write("k", 900, 1100, 10);
  write("k", 0, 300, 0);
  EXPECT_EQ(estimate(), 800);
  flush();
  EXPECT_EQ(estimate(), 800);
  uint64_t count = 0;
  EXPECT_EQ(counts.estimate_keys(3, view_of("k"), view_of("l"), &count).code,
            StatusCode::not_found);
}

TEST_F(RocksKeyCountsTest, ALargePartitionIsSampledAfterOverwritesAndDeletes) {
  const std::string prefix = "k/a/long/prefix/that/all/keys/share/";
  for (int round = 0; round < 3; ++round) {
    write(prefix, 0, 120'000, 100);
    EXPECT_NEAR(estimate(), 120'000, 12'000) << "buffered, round " << round;
    flush();
    const uint64_t steps = statistics->getTickerCount(rocksdb::NUMBER_DB_NEXT);
    EXPECT_NEAR(estimate(), 120'000, 12'000) << "flushed, round " << round;
    EXPECT_LT(statistics->getTickerCount(rocksdb::NUMBER_DB_NEXT) - steps, 30'000U);
  }
  write(prefix, 0, 120'000, 0, 2);
  EXPECT_NEAR(estimate(), 60'000, 6'000);
  flush();
  write(prefix, 1, 60'000, 0, 2);
  EXPECT_NEAR(estimate(), 30'000, 9'000);
  write(prefix, 60'001, 120'000, 0, 2);
  // The old versions and tombstones are more than the search reads, so 0 would be a guess.
  uint64_t count = 0;
  EXPECT_EQ(counts.estimate_keys(1, view_of("k"), view_of("l"), &count).code, StatusCode::busy);
  EXPECT_EQ(count, 0U);
}

TEST_F(RocksKeyCountsTest, PrefixesWithDifferentValueSizesAreSampledSeparately) {
  write("k/blobs/", 0, 1000, 10'000);
  write("k/counters/", 0, 200'000, 30);
  flush();
  EXPECT_NEAR(estimate(), 201'000, 60'000);
}

TEST_F(RocksKeyCountsTest, KeysAfterALongRunOfTombstonesAreFound) {
  write("k/a/", 0, 200'000, 30);
  write("k/b/", 0, 2000, 30);
  flush();
  write("k/a/", 0, 200'000, 0);
  EXPECT_NEAR(estimate(), 2000, 200) << "buffered tombstones";
  flush();
  EXPECT_NEAR(estimate(), 2000, 200) << "flushed tombstones";
}

TEST_F(RocksKeyCountsTest, ARunOfTombstonesThatIsSearchedCompletelyCountsAsZero) {
  write("k", 0, 30'000, 30);
  flush();
  write("k", 0, 30'000, 0);
  EXPECT_EQ(estimate(), 0);
}

TEST_F(RocksKeyCountsTest, TooManyTombstonesBoundTheSearchAndAreNotReportedAsZero) {
  write("k/a/", 0, 600'000, 1);
  write("k/b/", 0, 2000, 1);
  flush();
  write("k/a/", 0, 600'000, 0);
  flush();
  EXPECT_NEAR(estimate(), 2000, 200);
  write("k/b/", 0, 2000, 0);
  uint64_t count = 0;
  EXPECT_EQ(counts.estimate_keys(1, view_of("k"), view_of("l"), &count).code, StatusCode::busy);
}

}  // namespace
}  // namespace grey::rocks
