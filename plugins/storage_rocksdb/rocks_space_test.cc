// Reclaiming space on a disk that is too full for an ordinary compaction.
#include "rocks_space.h"

#include <gtest/gtest.h>

#include <cerrno>
#include <cstring>

#include "grey/testkit/fake_host.h"
#include "rocks_faulty_disk.h"
#include "rocks_import.h"
#include "rocks_log.h"
#include "rocks_options.h"
#include "rocks_pace.h"
#include "rocks_quota.h"

namespace grey::rocks {
namespace {

class RocksSpaceTest : public testing::Test {
 protected:
  static constexpr int kKeys = 2000;
  static constexpr uint64_t kValueBytes = 4000;

  void SetUp() override {
    host_.settings["compression"] = "none";
    rocksdb::Options options = make_options(host_.config());
    options.env = &disk_;
    options.info_log = std::make_shared<HostLogger>(host_.log());
    ErrorText error = empty_error_text();
    ASSERT_TRUE(engine_.open(host_.fake_files().folder() + "/db", options, &error).ok());
    for (int i = 0; i < kKeys; ++i) put(i, 'a');
    flush();
  }
  void TearDown() override {
    space_.stop();
    engine_.close();
  }

  rocksdb::DB* db() { return engine_.db(); }
  static std::string key(int number) { return data_prefix(1, 1) + std::to_string(kKeys + number); }
  void put(int number, char letter) {
    const std::string value(kValueBytes, letter);
    ASSERT_TRUE(db()->Put(RocksEngine::write_options(true), key(number), value).ok());
  }
  void erase_even_keys() {
    for (int i = 0; i < kKeys; i += 2) {
      ASSERT_TRUE(db()->Delete(RocksEngine::write_options(true), key(i)).ok());
    }
  }
  void flush() { ASSERT_TRUE(engine_.flush().ok()); }
  // '-' for a missing key.
  char letter_of(int number, const rocksdb::ReadOptions& options = {}) {
    std::string value;
    return db()->Get(options, key(number), &value).ok() ? value[0] : '-';
  }
  std::vector<rocksdb::LiveFileMetaData> tables() {
    std::vector<rocksdb::LiveFileMetaData> all;
    db()->GetLiveFilesMetaData(&all);
    return all;
  }
  void rewrite_oldest() {
    const auto table = tables().back();
    ASSERT_TRUE(TableRewriter(db()).rewrite({table.name}, table.level).ok());
  }
  bool oldest_has_shrunk() { return tables().back().size < kKeys * kValueBytes * 6 / 10; }
  template <typename Condition>
  static bool eventually(Condition holds) {
    for (int i = 0; i < 6000 && !holds(); ++i) {
      std::this_thread::sleep_for(std::chrono::milliseconds(10));
    }
    return holds();
  }

  testkit::FakeHost host_;
  testkit::FaultyDisk disk_;
  RocksEngine engine_;
  RocksSpace space_{nullptr, &engine_};
};

TEST_F(RocksSpaceTest, ReclaimsDeletedValuesInTheLastLevel) {
  ASSERT_TRUE(db()->CompactRange({}, nullptr, nullptr).ok());
  erase_even_keys();
  disk_.free_bytes = 10 << 20;
  space_.start();
  ASSERT_TRUE(eventually([&] {
    space_.reclaim();
    return oldest_has_shrunk();
  }));
  for (int i = 0; i < kKeys; ++i) ASSERT_EQ(letter_of(i), i % 2 == 0 ? '-' : 'a');
}

TEST_F(RocksSpaceTest, ReclaimsOverwrittenValues) {
  for (int i = 0; i < kKeys; i += 2) put(i, 'b');
  flush();
  rewrite_oldest();
  EXPECT_TRUE(oldest_has_shrunk());
  for (int i = 0; i < kKeys; ++i) ASSERT_EQ(letter_of(i), i % 2 == 0 ? 'b' : 'a');
}

TEST_F(RocksSpaceTest, KeepsValuesWhoseDeleteIsNotDurable) {
  erase_even_keys();
  rewrite_oldest();
  EXPECT_GT(tables().back().size, kKeys * kValueBytes);
}

TEST_F(RocksSpaceTest, KeepsValuesThatAViewReads) {
  rocksdb::ReadOptions view;
  view.snapshot = db()->GetSnapshot();
  erase_even_keys();
  flush();
  rewrite_oldest();
  EXPECT_EQ(letter_of(0, view), 'a');
  db()->ReleaseSnapshot(view.snapshot);
  rewrite_oldest();
  EXPECT_TRUE(oldest_has_shrunk());
}

TEST_F(RocksSpaceTest, MergesSmallTablesWhileACompactionDoesNotFit) {
  disk_.free_bytes = 4 << 20;
  TableRewriter(db()).limit_compactions();
  const std::string large = tables().back().name;
  erase_even_keys();
  for (int i = 0; i < kTablesToMerge + 2; ++i) {
    put(1, static_cast<char>('b' + i));
    flush();
  }
  space_.start();
  ASSERT_TRUE(eventually([&] { return tables().size() == 2; }));
  EXPECT_EQ(tables().back().name, large);
  EXPECT_EQ(letter_of(0), '-');
  EXPECT_EQ(letter_of(1), 'b' + kTablesToMerge + 1);
}

TEST_F(RocksSpaceTest, ASmallImportNeedsLittleSpace) {
  PartitionState state{};
  ASSERT_TRUE(engine_.open_partition(2, &state).ok());
  disk_.free_bytes = 2 << 20;
  const auto import =
      make_ref<RocksImport>(&engine_, host_.workers(), 2u, ImportRecord{1, 1, "label", ""});
  const ScanItem item{view_of("key"), view_of("value")};
  EXPECT_TRUE(import->add(&item, 1, {}).ok());
  EXPECT_TRUE(import->commit().ok());
}

TEST(RocksQuotaTest, AnExceededQuotaIsAFullDisk) {
  struct FailingFiles final : rocksdb::FileSystemWrapper {
    FailingFiles() : FileSystemWrapper(rocksdb::FileSystem::Default()) {}
    const char* Name() const override { return "failing"; }
    rocksdb::IOStatus NewWritableFile(const std::string& path, const rocksdb::FileOptions&,
                                      std::unique_ptr<rocksdb::FSWritableFile>*,
                                      rocksdb::IODebugContext*) override {
      return rocksdb::IOStatus::IOError(path, ::strerrordesc_np(path == "quota" ? EDQUOT : EIO));
    }
  };
  const auto files = with_quota_as_no_space(std::make_shared<FailingFiles>());
  std::unique_ptr<rocksdb::FSWritableFile> file;
  EXPECT_TRUE(files->NewWritableFile("quota", {}, &file, nullptr).IsNoSpace());
  EXPECT_FALSE(files->NewWritableFile("other", {}, &file, nullptr).IsNoSpace());
}

}  // namespace
}  // namespace grey::rocks
