// When compactions are held back, and when nothing is.
#include "rocks_pace.h"

#include <gtest/gtest.h>
#include <rocksdb/db.h>

#include "grey/testkit/fake_host.h"
#include "rocks_open.h"
#include "rocks_options.h"

namespace grey::testkit {
namespace {

using rocksdb::Env;

class CompactionPaceTest : public testing::Test {
 protected:
  void SetUp() override {
    host_.settings["compaction_rate"] = "1TiB";  // counts without waiting
    host_.settings["runtime.memory"] = "256MiB";
    options_ = rocks::make_options(host_.config());
    options_.disable_auto_compactions = true;
    const std::string path = host_.fake_files().folder() + "/db";
    ASSERT_TRUE(rocks::open_rocksdb(options_, path, rocks::OpenMode::read_write, &db_).ok());
  }
  void make_tables(int count, const std::string& value = "value") {
    rocksdb::WriteOptions write;
    write.disableWAL = true;
    for (int i = 0; i < count; ++i) {
      ASSERT_TRUE(db_->Put(write, "key", value).ok());
      ASSERT_TRUE(db_->Flush({}).ok());
    }
  }
  bool holds_back(Env::IOPriority priority) {
    const int64_t before = options_.rate_limiter->GetTotalRequests();
    options_.rate_limiter->Request(1, priority, nullptr);
    return options_.rate_limiter->GetTotalRequests() != before;
  }

  FakeHost host_;
  rocksdb::Options options_;
  std::unique_ptr<rocksdb::DB> db_;
};

TEST_F(CompactionPaceTest, HoldsBackCompactionsOnly) {
  EXPECT_TRUE(holds_back(Env::IO_LOW));
  EXPECT_FALSE(holds_back(Env::IO_HIGH)) << "a flush";
  EXPECT_FALSE(holds_back(Env::IO_USER)) << "what writes wait for";
}

TEST_F(CompactionPaceTest, HoldsBackNothingWhereWritesWouldSoonBeSlowed) {
  make_tables(rocks::kTablesToHurry - 1);
  EXPECT_TRUE(holds_back(Env::IO_LOW));
  make_tables(1);
  EXPECT_FALSE(holds_back(Env::IO_LOW));
  ASSERT_TRUE(db_->CompactRange({}, nullptr, nullptr).ok());
  EXPECT_TRUE(holds_back(Env::IO_LOW));
}

TEST_F(CompactionPaceTest, ReportsABacklogBeforeWritesAreSlowed) {
  const auto is_behind = [this] {
    EXPECT_TRUE(db_->PauseBackgroundWork().ok());  // waits for the listeners
    EXPECT_TRUE(db_->ContinueBackgroundWork().ok());
    return static_cast<rocks::CompactionPace&>(*options_.rate_limiter).is_behind();
  };
  make_tables(rocks::kTablesToHurry - 1);
  EXPECT_FALSE(is_behind());
  make_tables(1);
  EXPECT_TRUE(is_behind());
  ASSERT_TRUE(db_->CompactRange({}, nullptr, nullptr).ok());
  EXPECT_FALSE(is_behind());
}

TEST_F(CompactionPaceTest, ThrottlesLargeWritesWhileTablesOfLargeValuesWait) {
  auto& memory = static_cast<rocks::CompactionPace&>(*options_.rate_limiter).merge_memory();
  const std::string value(8 << 20, 'v');
  uint64_t now_ns = 0;
  const auto admitted_in_10_s = [&] {
    EXPECT_TRUE(db_->PauseBackgroundWork().ok());  // waits for the listeners
    EXPECT_TRUE(db_->ContinueBackgroundWork().ok());
    int count = 0;
    for (int i = 0; i < 100; ++i)
      count += memory.admit_large_write(value.size(), now_ns += 100'000'000);
    return count;
  };
  make_tables(8);
  make_tables(3, value);
  EXPECT_EQ(admitted_in_10_s(), 100);
  make_tables(1, value);
  EXPECT_EQ(admitted_in_10_s(), 50);
  make_tables(4, value);
  EXPECT_EQ(admitted_in_10_s(), 7);
  ASSERT_TRUE(db_->CompactRange({}, nullptr, nullptr).ok());
  EXPECT_EQ(admitted_in_10_s(), 100);
  memory.memtable_sealed();
  memory.memtable_sealed();
  EXPECT_EQ(admitted_in_10_s(), 6) << "flushes lag";
  make_tables(1);
  EXPECT_EQ(admitted_in_10_s(), 100);
}

}  // namespace
}  // namespace grey::testkit
