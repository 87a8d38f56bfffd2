// Background work is proportional to change: small flushes, deleted data and verification.
#include <gtest/gtest.h>
#include <rocksdb/listener.h>

#include <filesystem>
#include <fstream>
#include <random>

#include "grey/testkit/fake_host.h"
#include "rocks_compactor.h"
#include "rocks_faulty_disk.h"
#include "rocks_merge_choice.h"
#include "rocks_options.h"
#include "rocks_pace.h"
#include "rocks_space.h"

namespace grey::rocks {
namespace {

class BackgroundTest : public testing::Test {
 protected:
  static constexpr int kKeys = 400;
  static constexpr uint64_t kValueBytes = 10'000;
  static constexpr uint64_t kDataBytes = kKeys * kValueBytes;

  void TearDown() override { close(); }
  void close() {
    space_.reset();
    compactor_.reset();
    if (engine_) engine_->close();
  }
  rocksdb::Options usual_options() {
    rocksdb::Options options = make_options(host_.config());
    options.env = &disk_;
    return options;
  }
  void open() { open(usual_options()); }
  void open(const rocksdb::Options& options) {
    close();
    engine_ = std::make_unique<RocksEngine>();
    ErrorText error = empty_error_text();
    ASSERT_TRUE(engine_->open(host_.fake_files().folder() + "/db", options, &error).ok());
    PartitionState state{};
    for (const uint32_t partition : {1U, 2U}) {
      ASSERT_TRUE(engine_->open_partition(partition, &state).ok());
    }
    space_ = std::make_unique<RocksSpace>(nullptr, engine_.get());
    compactor_ = std::make_unique<Compactor>(engine_.get());
  }

  static std::string key(int number) { return std::to_string(1'000'000 + number); }
  std::string noise(uint64_t size) {
    std::string bytes(size, '\0');
    std::generate(bytes.begin(), bytes.end(), std::ref(random_));
    return bytes;
  }
  void write(WriteKind kind, const std::string& name, const std::string& value = "",
             uint32_t partition = 1) {
    const WriteOp op{kind, 0, view_of(name), view_of(value)};
    ASSERT_TRUE(engine_->write({sizeof(WriteBatch), partition, ++index_, 1, &op, 1, 0}, true).ok());
  }
  void flush() { ASSERT_TRUE(engine_->flush().ok()); }
  void compact_all() { ASSERT_TRUE(engine_->db()->CompactRange({}, nullptr, nullptr).ok()); }
  // Large values between many small ones, in the last level.
  void load() {
    for (int i = 0; i < kKeys; ++i) {
      write(WriteKind::put, key(i), noise(kValueBytes));
      for (const char* suffix : {"a", "b", "c"}) write(WriteKind::put, key(i) + suffix, "small");
    }
    compact_all();
  }
  void erase(int count) {
    for (int i = 0; i < count; ++i) write(WriteKind::erase, key(i));
    flush();
  }
  std::string value_of(const std::string& name) {
    std::string value;
    return engine_->db()->Get({}, data_prefix(1, 1) + name, &value).ok() ? value : "none";
  }

  rocksdb::ColumnFamilyMetaData tables() {
    rocksdb::ColumnFamilyMetaData all;
    engine_->db()->GetColumnFamilyMetaData(&all);
    return all;
  }
  rocksdb::SstFileMetaData largest_table() {
    return std::ranges::max(tables().levels.back().files, {}, &rocksdb::SstFileMetaData::size);
  }
  bool is_wasteful(GarbageSurvey* survey) {
    survey->advance(UINT32_MAX);
    return !survey->wasteful_tables().empty();
  }
  static bool eventually(const std::function<bool()>& holds) {
    for (int i = 0; i < 6000 && !holds(); ++i) {
      std::this_thread::sleep_for(std::chrono::milliseconds(10));
    }
    return holds();
  }
  bool shrinks_below(uint64_t bytes) {
    return eventually([&] { return tables().size < bytes; });
  }
  // The bytes that it reads. `status` gets the verdict.
  uint64_t verify(uint32_t partition, uint64_t run, Status* status) {
    for (uint64_t total = 0;;) {
      uint64_t bytes = 0;
      *status = engine_->quarantine().verify_step(partition, run, &bytes);
      total += bytes;
      if (!status->ok() || bytes == 0) return total;
    }
  }
  void corrupt_largest_table() {
    const rocksdb::SstFileMetaData table = largest_table();
    std::fstream file(table.db_path + table.name);
    file.seekp(static_cast<std::streamoff>(table.size / 2)) << "not what was written";
  }

  testkit::FakeHost host_;
  testkit::FaultyDisk disk_;
  std::unique_ptr<RocksEngine> engine_;
  std::unique_ptr<RocksSpace> space_;
  std::unique_ptr<Compactor> compactor_;
  std::mt19937 random_{std::random_device()()};
  uint64_t index_ = 0;
};

TEST_F(BackgroundTest, SmallFlushesDoNotRewriteTheData) {
  open();
  load();
  const std::string data = largest_table().name;
  space_->start();
  for (int i = 0; i < 2 * kTablesToMerge; ++i) {
    write(WriteKind::put, key(kKeys / 2) + "a", std::to_string(i));
    flush();
    ASSERT_TRUE(eventually([&] { return tables().levels[0].files.size() < kTablesToMerge - 2; }));
  }
  EXPECT_EQ(largest_table().name, data);
  open();
  EXPECT_EQ(value_of(key(kKeys / 2) + "a"), std::to_string(2 * kTablesToMerge - 1));
}

TEST_F(BackgroundTest, TheManifestIsReplacedWhenItIsFull) {
  rocksdb::Options options = usual_options();
  EXPECT_LE(options.max_manifest_file_size, 64U << 20);
  options.max_manifest_file_size = 1;
  open(options);
  for (int i = 0; i < 3; ++i) {
    write(WriteKind::put, key(i), "value");
    flush();
  }
  open(options);
  EXPECT_EQ(value_of(key(2)), "value");
}

TEST_F(BackgroundTest, TheSurveyFollowsEveryKindOfDeletion) {
  open();
  load();
  GarbageSurvey survey(engine_.get());
  const auto overwrite = [&](uint64_t size) {
    for (int i = 0; i < kKeys; ++i) write(WriteKind::put, key(i), noise(size));
    flush();
  };
  EXPECT_FALSE(is_wasteful(&survey));
  erase(kKeys / 20);
  EXPECT_FALSE(is_wasteful(&survey)) << "too little for a rewrite";
  erase(kKeys / 2);
  EXPECT_TRUE(is_wasteful(&survey));
  overwrite(kValueBytes);
  EXPECT_FALSE(is_wasteful(&survey)) << "left to RocksDB";
  overwrite(10);
  EXPECT_TRUE(is_wasteful(&survey));
  load();
  EXPECT_FALSE(is_wasteful(&survey));
  write(WriteKind::erase_range, key(0), key(kKeys / 2));
  EXPECT_FALSE(is_wasteful(&survey)) << "not durable yet";
  flush();
  EXPECT_TRUE(is_wasteful(&survey));
}

TEST_F(BackgroundTest, TheSurveyCountsBytesAfterCompression) {
  open();
  for (int i = 0; i < kKeys; ++i) write(WriteKind::put, key(kKeys + i), std::string(100'000, 'v'));
  load();
  erase(kKeys);
  GarbageSurvey survey(engine_.get());
  EXPECT_TRUE(is_wasteful(&survey));
}

TEST_F(BackgroundTest, DeletedValuesAreFreedAfterARestartAlsoInTablesWithoutSamples) {
  rocksdb::Options earlier = usual_options();
  earlier.table_properties_collector_factories.clear();
  for (const rocksdb::Options& options : {earlier, usual_options()}) {
    open(options);
    load();
    erase(kKeys - 1);
    open();
    space_->start();
    EXPECT_TRUE(shrinks_below(kDataBytes / 10));
    EXPECT_EQ(value_of(key(0)), "none");
    EXPECT_EQ(value_of(key(0) + "a"), "small");
    EXPECT_EQ(value_of(key(kKeys - 1)).size(), kValueBytes);
  }
}

TEST_F(BackgroundTest, DeletedValuesWaitForViewsAndForDiskSpace) {
  open();
  load();
  const std::string data = largest_table().name;
  auto view = engine_->view_snapshot();
  erase(kKeys);
  space_->start();
  std::this_thread::sleep_for(std::chrono::milliseconds(1100));
  EXPECT_EQ(largest_table().name, data);
  disk_.free_bytes = kDataBytes;
  view.reset();
  std::this_thread::sleep_for(std::chrono::milliseconds(1100));
  EXPECT_EQ(largest_table().name, data);
  disk_.free_bytes = 10 * kDataBytes;
  EXPECT_TRUE(shrinks_below(kDataBytes / 10));
}

TEST_F(BackgroundTest, AQuarantinedTableIsNotSurveyed) {
  open();
  load();
  corrupt_largest_table();
  ASSERT_EQ(engine_->quarantine().verify(1).code, StatusCode::corruption);
  erase(kKeys);
  GarbageSurvey survey(engine_.get());
  EXPECT_FALSE(is_wasteful(&survey));
}

TEST_F(BackgroundTest, TheTombstonesOfManySmallKeysAreFreed) {
  open();
  std::vector<std::string> names(10'000);
  for (std::string& name : names) write(WriteKind::put, name = noise(40));
  write(WriteKind::put, "stays", "value");
  compact_all();
  for (const std::string& name : names) write(WriteKind::erase, name);
  flush();
  compactor_->start(1 << 20);
  EXPECT_TRUE(shrinks_below(20'000));
  EXPECT_EQ(value_of("stays"), "value");
}

TEST_F(BackgroundTest, ARunReadsASharedTableOnceAndTheNextRunAgain) {
  open();
  write(WriteKind::put, "key", noise(100'000), 1);
  write(WriteKind::put, "key", noise(100'000), 2);
  compact_all();
  Status status = ok_status();
  EXPECT_EQ(verify(1, 7, &status), tables().size);
  EXPECT_EQ(verify(2, 7, &status), 0U);
  EXPECT_TRUE(status.ok());
  corrupt_largest_table();
  EXPECT_EQ(verify(2, 8, &status), tables().size);
  EXPECT_EQ(verify(1, 8, &status), 0U);
  EXPECT_EQ(status.code, StatusCode::corruption);
}

TEST_F(BackgroundTest, ARunEndsAlthoughTablesAreAdded) {
  open();
  uint64_t bytes = 1;
  for (int step = 0; step < 3 && bytes != 0; ++step) {
    write(WriteKind::put, key(step), "value");
    flush();
    ASSERT_TRUE(engine_->quarantine().verify_step(1, 7, &bytes).ok());
  }
  EXPECT_EQ(bytes, 0U);
}

TEST(ChangedKeysTest, FindsKeysInNestedRangesAndOverflowsToAllKeys) {
  ChangedKeys keys;
  keys.add(KeyRange{"c", "d"});
  keys.add(KeyRange{"b", "m"});
  keys.add("x");
  keys.sort();
  for (const char* key : {"b", "e", "x"}) EXPECT_TRUE(keys.contains(key)) << key;
  for (const char* key : {"a", "m", "y"}) EXPECT_FALSE(keys.contains(key)) << key;
  keys.add(KeyRange{std::string(20 << 20, 'z'), "{"});
  EXPECT_TRUE(keys.contains("a"));
}

// One flush every 30 seconds for two months, none of which overwrites another's keys.
TEST(MergeChoiceTest, AQuietLevelZeroStaysShortAndIsRewrittenAFewTimes) {
  constexpr uint64_t kFlushes = uint64_t{60} * 2880;
  constexpr uint64_t kFlushBytes = 200;
  TableList level;
  uint64_t written = 0;
  for (uint64_t flush = 1; flush <= kFlushes; ++flush) {
    rocksdb::SstFileMetaData& table = *level.emplace(level.begin());
    table.size = kFlushBytes;
    table.smallest_seqno = table.largest_seqno = flush;
    ASSERT_LT(level.size(), kTablesToMerge);
    if (level.size() < kTablesToMerge / 2) continue;
    const size_t count = newest_mergeable_run(level, flush, UINT64_MAX).size();
    for (size_t i = 1; i < count; ++i) {
      level[0].size += level[1].size;
      level[0].smallest_seqno = level[1].smallest_seqno;
      level.erase(level.begin() + 1);
    }
    if (count > 1) written += level[0].size;
  }
  EXPECT_LT(written / 60, 150'000'000U) << "bytes a day";
}

}  // namespace
}  // namespace grey::rocks
