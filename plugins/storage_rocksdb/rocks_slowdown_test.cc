#include "rocks_slowdown.h"

#include <gtest/gtest.h>

#include <chrono>
#include <thread>

#include "grey/testkit/fake_host.h"
#include "rocks_open.h"

namespace grey::testkit {
namespace {

// A database that slows writes, because level 0 is full and compactions are paused.
class SlowdownGateTest : public testing::Test {
 protected:
  void open_slowed(uint64_t bytes_per_second) {
    rocksdb::Options options;
    options.create_if_missing = true;
    options.disable_auto_compactions = true;
    options.level0_file_num_compaction_trigger = 2;
    options.level0_slowdown_writes_trigger = 2;
    options.delayed_write_rate = bytes_per_second;
    const std::string path = host_.fake_files().folder() + "/db";
    ASSERT_TRUE(rocks::open_rocksdb(options, path, rocks::OpenMode::read_write, &db_).ok());
    for (int table = 0; table < 2; ++table) {
      ASSERT_TRUE(write().ok());
      ASSERT_TRUE(db_->Flush({}).ok());
    }
    ASSERT_TRUE(db_->PauseBackgroundWork().ok());
    ASSERT_TRUE(db_->SetOptions({{"disable_auto_compactions", "false"}}).ok());
    ASSERT_TRUE(write().IsIncomplete());
  }

  rocksdb::Status write() {
    rocksdb::WriteOptions options;
    options.no_slowdown = true;
    rocksdb::WriteBatch batch;
    EXPECT_TRUE(batch.Put("key", std::string(256 << 10, 'v')).ok());
    return gate_.write(db_.get(), options, &batch);
  }

  FakeHost host_;
  std::unique_ptr<rocksdb::DB> db_;
  rocks::SlowdownGate gate_;
};

TEST_F(SlowdownGateTest, FrequentRetriesMakeProgress) {
  ASSERT_NO_FATAL_FAILURE(open_slowed(8 << 20));
  int written = 0;
  for (int attempt = 0; attempt < 3000 && written < 5; ++attempt) {
    if (write().ok()) ++written;
    std::this_thread::sleep_for(std::chrono::milliseconds(1));
  }
  EXPECT_EQ(written, 5);
}

TEST_F(SlowdownGateTest, OpensAsSoonAsTheSlowdownEnds) {
  ASSERT_NO_FATAL_FAILURE(open_slowed(16 << 10));
  ASSERT_TRUE(db_->SetOptions({{"disable_auto_compactions", "true"}}).ok());
  EXPECT_TRUE(write().ok());
}

}  // namespace
}  // namespace grey::testkit
