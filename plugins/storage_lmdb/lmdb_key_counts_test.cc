#include "testing/engine_fixture.h"

namespace grey::lmdb {
namespace {

class LmdbKeyCountsTest : public EngineTest {
 protected:
  void SetUp() override {
    ASSERT_TRUE(start().ok());
    open(1);
    open(2);
  }
  // Changes every `step`th of the numbered keys. A size of 0 deletes them.
  void change(const std::string& prefix, int from, int to, size_t size, int step = 1,
              uint32_t partition = 1) {
    const std::string value(size, 'v');
    for (int number = from; number < to; number += step) {
      const std::string key = prefix + std::to_string(1'000'000 + number);
      const WriteOp op{size ? WriteKind::put : WriteKind::erase, 0, view_of(key), view_of(value)};
      const WriteBatch batch{sizeof(WriteBatch), partition, ++index_, 1, &op, 1, 0};
      ASSERT_TRUE(engine_->write(batch, true).ok());
    }
  }
  double estimate() {
    uint64_t count = 0;
    EXPECT_TRUE(engine_->estimate_keys(1, view_of("k"), view_of("l"), &count).ok());
    return static_cast<double>(count);
  }

  uint64_t index_ = 0;
};

TEST_F(LmdbKeyCountsTest, ASmallPartitionIsCountedExactly) {
  EXPECT_EQ(estimate(), 0);
  change("a", 0, 10, 10);
  change("l", 0, 10, 10);
  change("k", 0, 10, 10, 1, 2);
  change("k", 0, 1000, 10);
  change("k", 0, 500, 10);
  EXPECT_EQ(estimate(), 1000);
  ASSERT_TRUE(flush().ok());
  change("k", 900, 1100, 10);
  change("k", 0, 300, 0);
  change("k", 5000, 5100, 0);
  EXPECT_EQ(estimate(), 800);
  ASSERT_TRUE(flush().ok());
  EXPECT_EQ(estimate(), 800);
  uint64_t count = 0;
  EXPECT_EQ(engine_->estimate_keys(3, view_of("k"), view_of("l"), &count).code,
            StatusCode::not_found);
}

TEST_F(LmdbKeyCountsTest, ALargePartitionIsSampledAfterOverwritesAndDeletes) {
  change("k/blobs/", 0, 1000, 10'000);
  for (int round = 0; round < 2; ++round) {
    change("k/counters/", 0, 119'000, 100);
    EXPECT_NEAR(estimate(), 120'000, 12'000) << "buffered, round " << round;
    ASSERT_TRUE(flush().ok());
    EXPECT_NEAR(estimate(), 120'000, 12'000) << "flushed, round " << round;
  }
  change("k/counters/", 0, 119'000, 0, 2);
  EXPECT_NEAR(estimate(), 60'500, 6'000);
  ASSERT_TRUE(flush().ok());
  EXPECT_NEAR(estimate(), 60'500, 6'000);
}

TEST_F(LmdbKeyCountsTest, WritesAndFlushesMayRunDuringAnEstimate) {
  change("k", 0, 20'000, 10);
  auto writer = std::async(std::launch::async, [this] {
    for (int round = 0; round < 4; ++round) {
      change("k", 0, 20'000, 10);
      EXPECT_TRUE(flush().ok());
    }
  });
  do {
    EXPECT_NEAR(estimate(), 20'000, 2000);
  } while (writer.wait_for(std::chrono::milliseconds(1)) != std::future_status::ready);
}

}  // namespace
}  // namespace grey::lmdb
