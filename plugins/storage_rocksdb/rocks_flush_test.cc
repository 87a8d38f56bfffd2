#include <gtest/gtest.h>
#include <rocksdb/listener.h>

#include <atomic>
#include <chrono>
#include <memory>
#include <thread>
#include <vector>

#include "grey/testkit/fake_host.h"
#include "rocks_engine.h"
#include "rocks_options.h"

namespace grey::testkit {
namespace {

struct SlowFlushes final : rocksdb::EventListener {
  void OnFlushBegin(rocksdb::DB* /*db*/, const rocksdb::FlushJobInfo& /*info*/) override {
    std::this_thread::sleep_for(std::chrono::milliseconds(50));
  }
  void OnStallConditionsChanged(const rocksdb::WriteStallInfo& /*info*/) override { ++stalls; }

  std::atomic<int> stalls = 0;
};

TEST(RocksFlush, SimultaneousFlushesAreDurableAndDoNotStallWrites) {
  FakeHost host;
  const auto listener = std::make_shared<SlowFlushes>();
  rocksdb::Options options = rocks::make_options(host.config());
  options.listeners.push_back(listener);
  rocks::RocksEngine engine;
  ErrorText error = empty_error_text();
  ASSERT_TRUE(engine.open(host.fake_files().folder() + "/db", options, &error).ok()) << error.text;
  const auto write_and_flush = [&engine](uint32_t partition) {
    std::this_thread::sleep_for(std::chrono::milliseconds(3 * partition));
    PartitionState state = {};
    ASSERT_TRUE(engine.open_partition(partition, &state).ok());
    for (uint64_t index = 1; index <= 3; ++index) {
      const WriteOp op = {WriteKind::put, 0, view_of("key"), view_of("value")};
      ASSERT_TRUE(engine.write({sizeof(WriteBatch), partition, index, 1, &op, 1, 0}, true).ok());
      ASSERT_TRUE(engine.flush().ok());
      EXPECT_EQ(engine.durable_index(partition), index);
    }
  };
  std::vector<std::thread> threads;
  threads.reserve(8);
  for (uint32_t partition = 1; partition <= 8; ++partition) {
    threads.emplace_back(write_and_flush, partition);
  }
  for (std::thread& thread : threads) thread.join();
  engine.close();
  EXPECT_EQ(listener->stalls, 0);
}

TEST(RocksFlush, AQueuedRequestIsServedByAFlushThatBeganAfterIt) {
  FakeHost host;
  rocks::RocksEngine engine;
  ErrorText error = empty_error_text();
  const std::string path = host.fake_files().folder() + "/db";
  ASSERT_TRUE(engine.open(path, rocks::make_options(host.config()), &error).ok()) << error.text;
  PartitionState state = {};
  ASSERT_TRUE(engine.open_partition(1, &state).ok());
  const WriteOp op = {WriteKind::put, 0, view_of("key"), view_of("value")};
  ASSERT_TRUE(engine.write({sizeof(WriteBatch), 1, 1, 1, &op, 1, 0}, true).ok());
  const uint64_t queued = engine.flushes_begun();
  ASSERT_TRUE(engine.flush().ok());
  ASSERT_TRUE(engine.write({sizeof(WriteBatch), 1, 2, 1, &op, 1, 0}, true).ok());

  ASSERT_TRUE(engine.flush_since(queued).ok());
  EXPECT_EQ(engine.durable_index(1), 1U);
  ASSERT_TRUE(engine.flush().ok());
  EXPECT_EQ(engine.durable_index(1), 2U);
  engine.close();
}

}  // namespace
}  // namespace grey::testkit
