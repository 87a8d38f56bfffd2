#include <gtest/gtest.h>
#include <rocksdb/cache.h>
#include <rocksdb/statistics.h>
#include <rocksdb/table.h>
#if __has_include(<rocksdb/advanced_cache.h>)  // defines Cache from RocksDB 8 on
#include <rocksdb/advanced_cache.h>
#endif

#include <fstream>
#include <string>

#include "grey/testkit/fake_host.h"
#include "rocks_cold_gets.h"
#include "rocks_compactor.h"
#include "rocks_import.h"
#include "rocks_options.h"
#include "testing_page_cache.h"

namespace grey::rocks {
namespace {

class PointReads : public testing::Test {
 protected:
  static constexpr int kKeys = 20'000;  // the even ones exist

  struct Result final : ValueSink, ValueDone {
    void value(ByteView bytes) noexcept override { text = string_of(bytes); }
    void got(Status status, ByteView bytes) noexcept override {
      text = status.ok()                            ? string_of(bytes)
             : status.code == StatusCode::not_found ? "none"
                                                    : "error";
    }
    std::string text;
  };

  static std::string key_of(int number) { return std::to_string(1'000'000 + number); }
  static std::string value_of(int number) { return key_of(number) + std::string(50, 'x'); }

  void TearDown() override { engine_.close(); }

  void open() {
    rocksdb::Options options = make_options(host_.config());
    options.statistics = statistics_;
    options.disable_auto_compactions = true;
    ErrorText error = empty_error_text();
    ASSERT_TRUE(engine_.open(folder_, options, &error).ok()) << error.text;
    PartitionState state{};
    ASSERT_TRUE(engine_.open_partition(0, &state).ok());
  }
  void write(WriteKind kind, const std::string& key, const std::string& value = "") {
    const WriteOp op{kind, 0, view_of(key), view_of(value)};
    ASSERT_TRUE(engine_.write({sizeof(WriteBatch), 0, ++index_, 1, &op, 1, 0}, true).ok());
  }
  // Into the last level. The first compaction only moves the table there, without compressing it.
  void fill() {
    open();
    for (int number = 0; number < kKeys; number += 2) {
      write(WriteKind::put, key_of(number), value_of(number));
    }
    rocksdb::CompactRangeOptions everything;
    everything.bottommost_level_compaction = rocksdb::BottommostLevelCompaction::kForce;
    ASSERT_TRUE(engine_.db()->CompactRange(everything, nullptr, nullptr).ok());
  }
  // Loads the index and the filter, but not the block of key `number`.
  bool make_cold(int number) {
    Result ignored;
    for (const int near : {number - 500, number + 500}) {
      (void)engine_.get(0, view_of(key_of(near)), false, &ignored);
    }
    return evict_tables(folder_);
  }
  bool would_block(int number) {
    Result ignored;
    return engine_.get(0, view_of(key_of(number)), true, &ignored).code == StatusCode::would_block;
  }
  std::string submit(int number) {
    Result result;
    cold_gets_.submit(host_.loop(0), 0, view_of(key_of(number)), &result);
    EXPECT_TRUE(host_.fake_loop().run_until([&] { return !result.text.empty(); }));
    return result.text;
  }
  // As the service does it.
  std::string get(int number) {
    Result result;
    const Status status = engine_.get(0, view_of(key_of(number)), true, &result);
    if (status.code == StatusCode::would_block) return submit(number);
    return status.ok() ? result.text : status.code == StatusCode::not_found ? "none" : "error";
  }
  uint64_t take(rocksdb::Tickers ticker) { return statistics_->getAndResetTickerCount(ticker); }
  uint64_t take_lookups() { return take(rocksdb::MEMTABLE_MISS); }
  // Also empties the block cache, where a compaction has left the filters of its tables.
  void choose_filters(uint64_t metadata_bytes) {
    const auto& factory = engine_.options().table_factory;
    factory->GetOptions<rocksdb::BlockBasedTableOptions>()->block_cache->EraseUnRefEntries();
    std::vector<rocksdb::LiveFileMetaData> tables;
    engine_.db()->GetLiveFilesMetaData(&tables);
    engine_.layouts().choose_filters(tables, engine_.options().num_levels - 1, metadata_bytes);
  }

  testkit::FakeHost host_;
  std::string folder_ = host_.fake_files().folder() + "/db";
  std::shared_ptr<rocksdb::Statistics> statistics_ = rocksdb::CreateDBStatistics();
  RocksEngine engine_;
  ColdGets cold_gets_{&host_, &engine_};
  uint64_t index_ = 0;
};

TEST_F(PointReads, AHugeBatchEmptiesASmallBlockCacheWhichThenRefills) {
  host_.settings["block_cache"] = std::to_string(16 << 20);
  fill();
  const auto& factory = engine_.options().table_factory;
  const auto& cache = factory->GetOptions<rocksdb::BlockBasedTableOptions>()->block_cache;
  const auto read_all = [this] {
    Result ignored;
    for (int number = 0; number < kKeys; number += 2) {
      ASSERT_TRUE(engine_.get(0, view_of(key_of(number)), false, &ignored).ok());
    }
  };
  read_all();
  const size_t filled_bytes = cache->GetUsage();

  const std::string value(8 << 20, 'v');
  write(WriteKind::put, "large", value);
  EXPECT_GE(cache->GetUsage(), filled_bytes);
  std::vector<WriteOp> ops;
  for (const char* key : {"a", "b", "c", "d"}) {
    ops.push_back({WriteKind::put, 0, view_of(key), view_of(value)});
  }
  ASSERT_TRUE(engine_.write({sizeof(WriteBatch), 0, ++index_, 1, ops.data(), 4, 0}, true).ok());
  EXPECT_LT(cache->GetUsage(), filled_bytes / 2);

  read_all();
  EXPECT_GT(cache->GetUsage(), filled_bytes / 2);
}

class PointReadsWithCompression : public PointReads,
                                  public testing::WithParamInterface<const char*> {};

TEST_P(PointReadsWithCompression, AGetFromDiskIsOneLookup) {
  host_.settings["compression"] = GetParam();
  fill();
  if (!make_cold(1000)) GTEST_SKIP() << "files are in memory";
  take_lookups();
  ASSERT_TRUE(would_block(1000));
  EXPECT_EQ(submit(1000), value_of(1000));
  EXPECT_EQ(take_lookups(), 1U);
}

INSTANTIATE_TEST_SUITE_P(All, PointReadsWithCompression, testing::Values("none", "lz4", "zstd"));

TEST_F(PointReads, TablesOfAnEarlierStartAndOfAnImportTakeOneLookupToo) {
  fill();
  engine_.close();
  open();
  Compactor compactor(&engine_);
  compactor.start(64 << 20);
  compactor.stop();
  if (!make_cold(1000)) GTEST_SKIP() << "files are in memory";
  take_lookups();
  EXPECT_EQ(get(1000), value_of(1000));
  EXPECT_EQ(take_lookups(), 1U);

  const auto import =
      make_ref<RocksImport>(&engine_, host_.workers(), 0U, ImportRecord{++index_, 1, "label", ""});
  for (int number = 0; number < 2000; ++number) {
    const std::string key = key_of(number);
    const std::string value = value_of(number + 1);
    const ScanItem item{view_of(key), view_of(value)};
    ASSERT_TRUE(import->add(&item, 1, {}).ok());
  }
  ASSERT_TRUE(import->commit().ok());
  ASSERT_TRUE(make_cold(1000));
  take_lookups();
  EXPECT_EQ(get(1000), value_of(1001));
  EXPECT_EQ(take_lookups(), 1U);
}

TEST_F(PointReads, AWriteAfterTheFirstLookupIsSeen) {
  fill();
  if (!make_cold(1000)) GTEST_SKIP() << "files are in memory";
  ASSERT_TRUE(would_block(1000));
  write(WriteKind::put, key_of(1000), "new");
  EXPECT_EQ(submit(1000), "new");
}

TEST_F(PointReads, ABlockThatIsReadTwiceEntersTheBlockCache) {
  fill();
  if (!make_cold(1000)) GTEST_SKIP() << "files are in memory";
  for (int read = 0; read < 2; ++read) EXPECT_EQ(get(1000), value_of(1000));
  ASSERT_TRUE(evict_tables(folder_));
  EXPECT_FALSE(would_block(1000));
}

TEST_F(PointReads, TheLookupOfAnotherKeyIsNotResumed) {
  fill();
  if (!make_cold(1000)) GTEST_SKIP() << "files are in memory";
  ASSERT_TRUE(would_block(1000));
  EXPECT_EQ(submit(1002), value_of(1002));
}

// The view keeps the old values in the tables.
TEST_F(PointReads, DeletesHideOlderValuesWhereverTheyAre) {
  fill();
  const auto view = engine_.view_snapshot();
  write(WriteKind::erase, key_of(1000));
  write(WriteKind::erase_range, key_of(3000), key_of(3010));
  write(WriteKind::put, key_of(5000), "new");
  const auto check = [&](const char* where) {
    for (const int number : {1000, 3004, 5000}) {
      ASSERT_TRUE(make_cold(number));
      EXPECT_EQ(get(number), number == 5000 ? "new" : "none") << number << " in " << where;
    }
  };
  if (!make_cold(1000)) GTEST_SKIP() << "files are in memory";
  check("the memtable");
  ASSERT_TRUE(engine_.flush().ok());
  check("a newer table");
  ASSERT_TRUE(engine_.db()->CompactRange({}, nullptr, nullptr).ok());
  check("the same table");
}

TEST_F(PointReads, TheNewestEntryOfABlockCounts) {
  fill();
  const auto view = engine_.view_snapshot();
  write(WriteKind::erase, key_of(1000));
  write(WriteKind::put, key_of(5000), "new");
  ASSERT_TRUE(engine_.db()->CompactRange({}, nullptr, nullptr).ok());
  if (!make_cold(1000)) GTEST_SKIP() << "files are in memory";
  EXPECT_EQ(get(1000), "none");
  ASSERT_TRUE(make_cold(5000));
  EXPECT_EQ(get(5000), "new");
}

TEST_F(PointReads, ACorruptBlockIsAnError) {
  host_.settings["compression"] = "none";
  fill();
  std::vector<rocksdb::LiveFileMetaData> tables;
  engine_.db()->GetLiveFilesMetaData(&tables);
  for (const rocksdb::LiveFileMetaData& table : tables) {
    std::fstream file(folder_ + table.name, std::ios::in | std::ios::out | std::ios::binary);
    const std::string bytes(std::istreambuf_iterator<char>(file), {});
    const size_t at = bytes.find(value_of(1000));
    if (at != std::string::npos) file.seekp(static_cast<std::streamoff>(at + 20)).put('y');
  }
  if (!make_cold(1000)) GTEST_SKIP() << "files are in memory";
  EXPECT_EQ(get(1000), "error");
}

TEST_F(PointReads, FiltersThatDoNotFitAreLoadedOnlyWhileManyKeysAreMissing) {
  fill();
  choose_filters(0);
  take(rocksdb::BLOCK_CACHE_FILTER_ADD);
  for (int number = 0; number < kKeys; number += 10) ASSERT_EQ(get(number), value_of(number));
  EXPECT_EQ(get(1), "none");
  EXPECT_EQ(take(rocksdb::BLOCK_CACHE_FILTER_ADD), 0U);

  // Hits in the memtable do not count.
  write(WriteKind::put, key_of(0), "hot");
  for (int number = 1; number < kKeys; number += 10) {
    ASSERT_EQ(get(number), "none");
    for (int hit = 0; hit < 9; ++hit) ASSERT_EQ(get(0), "hot");
  }
  EXPECT_GT(take(rocksdb::BLOCK_CACHE_FILTER_ADD), 0U);
}

TEST_F(PointReads, FiltersThatFitAreLoaded) {
  fill();
  choose_filters(0);
  choose_filters(1 << 20);
  take(rocksdb::BLOCK_CACHE_FILTER_ADD);
  for (int number = 0; number < kKeys; number += 10) ASSERT_EQ(get(number), value_of(number));
  EXPECT_GT(take(rocksdb::BLOCK_CACHE_FILTER_ADD), 0U);
}

}  // namespace
}  // namespace grey::rocks
