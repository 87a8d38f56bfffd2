#include "rocks_open_check.h"

#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <memory>
#include <string>
#include <vector>

#include "grey/testkit/fake_host.h"
#include "rocks_engine.h"
#include "rocks_open.h"
#include "rocks_options.h"

namespace grey::testkit {
namespace {

namespace fs = std::filesystem;

class RocksOpenCheck : public testing::Test {
 protected:
  void add_table() {
    rocks::RocksEngine engine;
    ErrorText error = empty_error_text();
    ASSERT_TRUE(engine.open(path_, rocks::make_options(host_.config()), &error).ok()) << error.text;
    size_before_flush_ = fs::file_size(file("MANIFEST-"));
    marker_before_flush_ = file("FLUSHED-");
    PartitionState state = {};
    ASSERT_TRUE(engine.open_partition(1, &state).ok());
    const WriteOp op = {WriteKind::put, 0, view_of("key"), view_of("value")};
    ASSERT_TRUE(engine.write({sizeof(WriteBatch), 1, ++index_, 1, &op, 1, 0}, true).ok());
    engine.close();
  }
  fs::path file(const std::string& part) const {
    for (const auto& entry : fs::directory_iterator(path_)) {
      if (entry.path().filename().string().find(part) != std::string::npos) return entry.path();
    }
    return {};
  }
  rocksdb::Status check() const { return rocks::check_before_open(options_, path_); }

  FakeHost host_;
  const std::string path_ = host_.fake_files().folder() + "/db";
  const rocksdb::Options options_ = rocks::make_options(host_.config());
  uint64_t index_ = 0;
  uint64_t size_before_flush_ = 0;
  fs::path marker_before_flush_;
};

TEST_F(RocksOpenCheck, RefusesEveryTruncationThatLosesATable) {
  add_table();
  add_table();
  ASSERT_TRUE(check().ok());
  const fs::path manifest = file("MANIFEST-");
  for (uint64_t size = fs::file_size(manifest); size-- > 0;) {
    fs::resize_file(manifest, size);
    if (!check().ok()) continue;
    // A flush ends with a record that lists no table.
    std::unique_ptr<rocksdb::DB> db;
    ASSERT_TRUE(rocks::open_rocksdb(options_, path_, rocks::OpenMode::read_only, &db).ok());
    std::vector<rocksdb::LiveFileMetaData> tables;
    db->GetLiveFilesMetaData(&tables);
    ASSERT_EQ(tables.size(), 2u) << size;
  }
}

TEST_F(RocksOpenCheck, RefusesAManifestWhoseLastRecordIsZeroed) {
  add_table();
  fs::resize_file(file("MANIFEST-"), size_before_flush_);
  fs::resize_file(file("MANIFEST-"), 4096);
  EXPECT_TRUE(check().IsCorruption());
}

TEST_F(RocksOpenCheck, AcceptsACrashDuringAFlush) {
  for (int flush = 0; flush < 2; ++flush) {
    add_table();
    fs::resize_file(file("MANIFEST-"), size_before_flush_ + 10);
    fs::rename(file("FLUSHED-"), marker_before_flush_);
    EXPECT_TRUE(check().ok());
    add_table();
  }
}

TEST_F(RocksOpenCheck, RefusesADatabaseCreatedOverAnotherOne) {
  add_table();
  fs::remove(file("FLUSHED-"));
  ASSERT_TRUE(check().ok());
  fs::remove(file("CURRENT"));
  EXPECT_TRUE(check().IsCorruption());
  std::unique_ptr<rocksdb::DB> db;  // as version 0.4.0 opens it
  ASSERT_FALSE(rocks::open_rocksdb(options_, path_, rocks::OpenMode::read_write, &db).ok());
  EXPECT_TRUE(check().IsCorruption());
}

TEST_F(RocksOpenCheck, LowersTheMarkerAfterARepair) {
  add_table();
  fs::rename(file("FLUSHED-"), path_ + "/FLUSHED-1000");
  add_table();
  std::ofstream(path_ + "/000900.sst") << "left by a crash";
  EXPECT_TRUE(check().ok());
}

}  // namespace
}  // namespace grey::testkit
