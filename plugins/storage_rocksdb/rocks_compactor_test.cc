// What reads cost on tables with deleted keys, large metadata or an earlier release's layout.
#include "rocks_compactor.h"

#include <gtest/gtest.h>
#include <rocksdb/filter_policy.h>
#include <rocksdb/perf_context.h>
#include <rocksdb/perf_level.h>
#include <rocksdb/table.h>

#include "grey/testkit/fake_host.h"
#include "rocks_footer.h"
#include "rocks_options.h"
#include "rocks_partitioner.h"
#include "rocks_scan.h"
#include "testing_page_cache.h"

namespace grey::rocks {
namespace {

constexpr uint64_t kCacheBytes = 64 << 10;

struct Found final : ValueSink {
  void value(ByteView bytes) noexcept override { text = string_of(bytes); }
  std::string text;
};

class CompactorTest : public testing::Test {
 protected:
  void TearDown() override { close(); }

  void close() {
    compactor_.reset();
    if (engine_) engine_->close();
  }
  void open(const rocksdb::Options& options) {
    close();
    engine_ = std::make_unique<RocksEngine>();
    ErrorText error = empty_error_text();
    ASSERT_TRUE(engine_->open(host_.fake_files().folder() + "/db", options, &error).ok());
    PartitionState state{};
    ASSERT_TRUE(engine_->open_partition(0, &state).ok());
    compactor_ = std::make_unique<Compactor>(engine_.get());
  }
  rocksdb::Options usual_options() { return make_options(host_.config()); }
  static std::string key_of(int number) { return std::to_string(1'000'000 + number); }
  void write(WriteKind kind, int from, int to) {
    for (int number = from; number < to; ++number) {
      const std::string key = key_of(number);
      const WriteOp op{kind, 0, view_of(key), view_of(key)};
      ASSERT_TRUE(engine_->write({sizeof(WriteBatch), 0, ++index_, 1, &op, 1, 0}, true).ok());
    }
  }
  void compact_all() { ASSERT_TRUE(engine_->db()->CompactRange({}, nullptr, nullptr).ok()); }
  std::string first_key() {
    struct First final : ScanDone {
      void page(Status, const ScanItem* items, uint32_t count, bool) noexcept override {
        key = count == 0 ? "none" : string_of(items[0].key);
      }
      std::string key;
    } first;
    const ScanRequest request{sizeof(ScanRequest), 0, {}, {}, 1, 0, 1 << 20, 0, 0};
    ScanBatches batches(host_.workers(), 1);
    submit_scan(engine_.get(), &batches, host_.loop(0), request, 0, 1, &first);
    EXPECT_TRUE(host_.fake_loop().run_until([&] { return !first.key.empty(); }));
    return first.key;
  }
  static rocksdb::PerfContext& fresh_counters() {
    rocksdb::SetPerfLevel(rocksdb::PerfLevel::kEnableCount);
    rocksdb::get_perf_context()->Reset();
    return *rocksdb::get_perf_context();
  }
  uint64_t deleted_keys_in_a_full_scan() {
    const rocksdb::PerfContext& counters = fresh_counters();
    const std::unique_ptr<rocksdb::Iterator> entry(engine_->db()->NewIterator({}));
    for (entry->SeekToFirst(); entry->Valid();) entry->Next();
    return counters.internal_delete_skipped_count;
  }
  uint64_t bytes_read_by_a_get(int number) {
    Found found;
    const rocksdb::PerfContext& counters = fresh_counters();
    EXPECT_TRUE(engine_->get(0, view_of(key_of(number)), false, &found).ok());
    EXPECT_EQ(found.text, key_of(number));
    return counters.block_read_byte;
  }
  size_t table_count() {
    std::vector<rocksdb::LiveFileMetaData> tables;
    engine_->db()->GetLiveFilesMetaData(&tables);
    return tables.size();
  }
  bool eventually(const std::function<bool()>& holds) {
    for (int i = 0; i < 300 && !holds(); ++i) {
      std::this_thread::sleep_for(std::chrono::milliseconds(100));
    }
    return holds();
  }

  testkit::FakeHost host_;
  std::unique_ptr<RocksEngine> engine_;
  std::unique_ptr<Compactor> compactor_;
  uint64_t index_ = 0;
};

TEST_F(CompactorTest, DeletedKeysThatScansStepOverAreDropped) {
  open(usual_options());
  write(WriteKind::put, 0, 10'001);
  compact_all();
  write(WriteKind::erase, 0, 10'000);
  ASSERT_EQ(deleted_keys_in_a_full_scan(), 10'000u);
  compactor_->start(kCacheBytes);
  EXPECT_TRUE(eventually([&] {
    EXPECT_EQ(first_key(), key_of(10'000));
    return deleted_keys_in_a_full_scan() == 0;
  }));
}

class DroppedPartitionTest : public CompactorTest {
 protected:
  // Of 4 MB, with an open view, and between two partitions that stay.
  void SetUp() override {
    rocksdb::Options options = usual_options();
    options.compression_per_level.assign(options.compression_per_level.size(),
                                         rocksdb::kNoCompression);
    options_ = options;
    open(options_);
    write(WriteKind::put, 0, 10);
    const std::string value(1000, 'v');
    for (const uint32_t partition : {1U, 2U}) {
      PartitionState state{};
      ASSERT_TRUE(engine_->open_partition(partition, &state).ok());
      for (int number = 0; number < (partition == 1 ? 4000 : 10); ++number) {
        const std::string key = key_of(number);
        const WriteOp op{WriteKind::put, 0, view_of(key), view_of(value)};
        ASSERT_TRUE(
            engine_->write({sizeof(WriteBatch), partition, ++index_, 1, &op, 1, 0}, true).ok());
      }
    }
    compact_all();
    view_ = engine_->view_snapshot();
    ASSERT_TRUE(engine_->drop(1).ok());
    ASSERT_FALSE(is_free());
  }
  bool is_free() {
    uint64_t bytes = 0;
    engine_->db()->GetIntProperty(rocksdb::DB::Properties::kLiveSstFilesSize, &bytes);
    return bytes < 100'000;
  }
  void expect_space_is_freed() {
    EXPECT_TRUE(eventually([this] { return is_free(); }));
    PartitionState state{};
    ASSERT_TRUE(engine_->open_partition(2, &state).ok());
    Found found;
    for (const uint32_t partition : {0U, 2U})
      EXPECT_TRUE(engine_->get(partition, view_of(key_of(9)), false, &found).ok());
  }

  rocksdb::Options options_;
  std::shared_ptr<const rocksdb::Snapshot> view_;
};

TEST_F(DroppedPartitionTest, IsFreedOnceTheOlderViewsAreClosed) {
  EXPECT_FALSE(engine_->take_unused_notice());
  compactor_->start(kCacheBytes);
  const auto later_view = engine_->view_snapshot();
  view_.reset();
  expect_space_is_freed();
}

TEST_F(DroppedPartitionTest, IsFreedAfterARestart) {
  view_.reset();
  open(options_);
  compactor_->start(kCacheBytes);
  expect_space_is_freed();
}

TEST_F(CompactorTest, TablesOfAnEarlierReleaseAreRewrittenIfTheyCrowdTheCache) {
  rocksdb::BlockBasedTableOptions whole;
  whole.format_version = kTableFormatVersion;
  whole.filter_policy.reset(rocksdb::NewBloomFilterPolicy(10));
  rocksdb::Options options = usual_options();
  auto current = *options.table_factory->GetOptions<rocksdb::BlockBasedTableOptions>();
  options.table_factory.reset(rocksdb::NewBlockBasedTableFactory(whole));
  open(options);
  write(WriteKind::put, 0, 100'000);
  compact_all();
  current.block_cache = rocksdb::NewLRUCache(kCacheBytes, 0);
  options.table_factory.reset(rocksdb::NewBlockBasedTableFactory(current));
  open(options);
  ASSERT_GT(bytes_read_by_a_get(1), 100'000u);
  compactor_->start(kCacheBytes);
  int number = 0;
  EXPECT_TRUE(
      eventually([&] { return bytes_read_by_a_get(number = (number + 7919) % 100'000) < 20'000; }));
}

TEST_F(CompactorTest, AGetFromMemoryUsesThePageCacheButNotTheDisk) {
  rocksdb::Options options = usual_options();
  auto format = *options.table_factory->GetOptions<rocksdb::BlockBasedTableOptions>();
  format.filter_policy = nullptr;
  format.metadata_block_size = 64;
  format.block_cache = rocksdb::NewLRUCache(kCacheBytes, 0);
  options.table_factory.reset(rocksdb::NewBlockBasedTableFactory(format));
  open(options);
  write(WriteKind::put, 0, 20'000);
  compact_all();
  format.block_cache = rocksdb::NewLRUCache(kCacheBytes, 0);
  options.table_factory.reset(rocksdb::NewBlockBasedTableFactory(format));
  open(options);
  bytes_read_by_a_get(0);  // caches the top level of the index
  Found found;
  EXPECT_TRUE(engine_->get(0, view_of(key_of(7'000)), true, &found).ok());
  EXPECT_EQ(found.text, key_of(7'000));
  if (!evict_tables(host_.fake_files().folder() + "/db")) GTEST_SKIP() << "files are in memory";
  EXPECT_EQ(engine_->get(0, view_of(key_of(15'000)), true, &found).code, StatusCode::would_block);
  const rocksdb::PerfContext& counters = fresh_counters();
  EXPECT_TRUE(engine_->get(0, view_of(key_of(15'000)), false, &found).ok());
  EXPECT_EQ(counters.index_block_read_count, 1u) << "the first get has read the partition";
}

TEST_F(CompactorTest, SmallTablesAreMergedWhenThereAreTooMany) {
  rocksdb::Options options = usual_options();
  options.max_open_files = 64;
  options.target_file_size_base = 8 << 10;
  open(options);
  write(WriteKind::put, 0, 40'000);
  compact_all();
  ASSERT_GT(table_count(), 16u);
  options.target_file_size_base = 64 << 20;
  open(options);
  compactor_->start(kCacheBytes);
  EXPECT_TRUE(eventually([&] { return table_count() <= 2; }));
  for (int number = 0; number < 40'000; number += 97) bytes_read_by_a_get(number);
}

TEST_F(CompactorTest, TablesOfLongKeysDoNotKeepOthersFromBeingMerged) {
  rocksdb::Options options = usual_options();
  options.max_open_files = 64;
  options.sst_partitioner_factory = make_partitioner_factory(16 << 10);
  options.target_file_size_base = 8 << 10;
  open(options);
  write(WriteKind::put, 0, 40'000);
  PartitionState state{};
  ASSERT_TRUE(engine_->open_partition(1, &state).ok());
  for (int number = 0; number < 400; ++number) {
    const std::string key = std::string(5000, 'k') + key_of(number);
    const WriteOp op{WriteKind::put, 0, view_of(key), view_of("v")};
    ASSERT_TRUE(engine_->write({sizeof(WriteBatch), 1, ++index_, 1, &op, 1, 0}, true).ok());
  }
  compact_all();
  const size_t tables = table_count();
  ASSERT_GT(tables, 116U);
  options.target_file_size_base = 64 << 20;
  open(options);
  compactor_->start(kCacheBytes);
  EXPECT_TRUE(eventually([&] { return table_count() <= tables - 15; }));
}

TEST(TombstoneTrackerTest, RangesAreTakenOnceTheyPayForTheirTables) {
  std::vector<rocksdb::LiveFileMetaData> tables(2);
  tables[0].smallestkey = "a";
  tables[0].largestkey = "d";
  tables[0].size = 150'000;
  tables[1].smallestkey = "x";
  tables[1].largestkey = "z";
  tables[1].size = 1'000'000'000;
  TombstoneTracker tracker;
  tracker.record({"a", "b"}, 1000);
  tracker.record({"c", "d"}, 1000);
  tracker.record({"y", "z"}, 500);
  EXPECT_TRUE(tracker.take_worthwhile(tables, 0).empty());
  tracker.record({"aa", "bb"}, 1000);
  const std::vector<KeyRange> taken = tracker.take_worthwhile(tables, 0);
  ASSERT_EQ(taken.size(), 2u);
  EXPECT_EQ(taken[0].from + " " + taken[0].to + " " + taken[1].from, "a bb c");
  EXPECT_FALSE(tracker.has_news());
  tables.clear();
  EXPECT_EQ(tracker.take_worthwhile(tables, 0).size(), 1u);
}

}  // namespace
}  // namespace grey::rocks
