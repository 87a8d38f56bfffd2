// Table files that become corrupt or unreadable while the engine is open.
#include <gtest/gtest.h>
#include <rocksdb/table.h>
#if __has_include(<rocksdb/advanced_cache.h>)  // defines Cache since RocksDB 8
#include <rocksdb/advanced_cache.h>
#endif

#include <filesystem>
#include <fstream>

#include "encryption/database_files.h"
#include "grey/cipher/fake_data_keys.h"
#include "grey/testkit/fake_host.h"
#include "rocks_import.h"
#include "rocks_options.h"
#include "rocks_page_cache.h"
#include "rocks_scan.h"
#include "rocks_space.h"

namespace grey::rocks {
namespace {

using Pairs = std::map<std::string, std::string>;
using LiveTable = rocksdb::LiveFileMetaData;

// Fails every read that includes one chosen byte of one table.
class BadSector final : public rocksdb::FileSystemWrapper {
 public:
  explicit BadSector(rocksdb::Env* env = page_cache_env())
      : FileSystemWrapper(env->GetFileSystem()) {}
  const char* Name() const override { return "BadSector"; }
  rocksdb::IOStatus NewRandomAccessFile(const std::string& path,
                                        const rocksdb::FileOptions& options,
                                        std::unique_ptr<rocksdb::FSRandomAccessFile>* file,
                                        rocksdb::IODebugContext* debug) override {
    rocksdb::IOStatus status = target()->NewRandomAccessFile(path, options, file, debug);
    if (status.ok()) *file = std::make_unique<File>(this, path, std::move(*file));
    return status;
  }
  void place(const std::string& path, uint64_t offset) {
    offset_ = offset;
    path_hash_ = std::hash<std::string>()(path);
  }

 private:
  class File final : public rocksdb::FSRandomAccessFileOwnerWrapper {
   public:
    File(const BadSector* disk, std::string path, std::unique_ptr<FSRandomAccessFile> file)
        : FSRandomAccessFileOwnerWrapper(std::move(file)), disk_(disk), path_(std::move(path)) {}
    rocksdb::IOStatus Read(uint64_t offset, size_t size, const rocksdb::IOOptions& options,
                           rocksdb::Slice* result, char* scratch,
                           rocksdb::IODebugContext* debug) const override {
      if (disk_->path_hash_ == std::hash<std::string>()(path_) && disk_->offset_ - offset < size) {
        return rocksdb::IOStatus::IOError("While pread: " + path_, "Input/output error");
      }
      return target()->Read(offset, size, options, result, scratch, debug);
    }

   private:
    const BadSector* disk_;
    std::string path_;
  };

  std::atomic<size_t> path_hash_{0};
  std::atomic<uint64_t> offset_{0};
};

struct ScanResult final : ScanDone {
  void page(Status result, const ScanItem* items, uint32_t count, bool) noexcept override {
    status = result;
    for (uint32_t i = 0; i < count; ++i) pairs[string_of(items[i].key)] = string_of(items[i].value);
    done = true;
  }
  Status status = ok_status();
  Pairs pairs;
  bool done = false;
};

struct FoundValue final : ValueSink {
  void value(ByteView bytes) noexcept override { text = string_of(bytes); }
  std::string text;
};

class CorruptTables : public testing::Test {
 protected:
  static constexpr uint32_t kPartitions = 3;

  void SetUp() override {
    reopen();
    for (uint32_t partition = 0; partition < kPartitions; ++partition) fill(partition, 1, 'a');
    ASSERT_TRUE(engine_->flush().ok());
    ASSERT_TRUE(compact().ok());
    for (uint32_t partition = 0; partition < kPartitions; ++partition) fill(partition, 3, 'b');
    write(1, {WriteKind::erase_range, 0, view_of("120"), view_of("140")});
    model_[1].erase(model_[1].find("120"), model_[1].find("140"));
    ASSERT_TRUE(engine_->flush().ok());
  }
  void TearDown() override { engine_->close(); }

  void reopen() {
    if (engine_) engine_->close();
    rocksdb::Options options = make_options(host_.config());
    options.env = env_.get();
    options.compression_per_level.assign(7, rocksdb::kNoCompression);
    options.target_file_size_base = 24 << 10;
    cache_ = options.table_factory->GetOptions<rocksdb::BlockBasedTableOptions>()->block_cache;
    engine_ = std::make_unique<RocksEngine>();
    ErrorText error = empty_error_text();
    ASSERT_TRUE(engine_->open(host_.fake_files().folder() + "/db", options, &error).ok())
        << error.text;
    for (uint32_t partition = 0; partition < kPartitions; ++partition) {
      PartitionState state{};
      ASSERT_TRUE(engine_->open_partition(partition, &state).ok());
      EXPECT_EQ(state.applied_index, index_[partition]);
    }
  }
  void write(uint32_t partition, const WriteOp& op) {
    const WriteBatch batch{sizeof(WriteBatch), partition, ++index_[partition], 1, &op, 1, 0};
    ASSERT_TRUE(engine_->write(batch, true).ok());
  }
  void fill(uint32_t partition, int step, char letter) {
    for (int i = 100; i < 190; i += step) {
      const std::string key = std::to_string(i);
      const std::string& value = model_[partition][key] = std::string(1000, letter);
      write(partition, {WriteKind::put, 0, view_of(key), view_of(value)});
    }
  }
  rocksdb::Status compact() { return engine_->db()->CompactRange({}, nullptr, nullptr); }
  // Level 0 first.
  std::vector<LiveTable> tables() {
    std::vector<LiveTable> all;
    engine_->db()->GetLiveFilesMetaData(&all);
    return all;
  }
  static std::string path_of(const LiveTable& table) { return table.db_path + table.name; }
  void flip(const LiveTable& table, uint64_t offset, int bit = 0) {
    offset += header_bytes_;
    std::fstream file(path_of(table));
    const int byte = file.seekg(static_cast<std::streamoff>(offset)).get();
    file.seekp(static_cast<std::streamoff>(offset)).put(static_cast<char>(byte ^ 1 << bit)).flush();
    cache_->EraseUnRefEntries();
  }
  Position position(uint32_t partition) {
    PartitionEntry entry;
    EXPECT_TRUE(engine_->find(partition, &entry));
    return entry.position;
  }
  ScanResult scan(uint32_t partition, uint32_t reverse, RocksView* view) {
    const ScanRequest request{sizeof(ScanRequest), partition, {}, {}, 1000, reverse, 1 << 20, 0, 0};
    ScanResult result;
    if (view) {
      view->submit_scan(host_.loop(0), &request, &result);
    } else {
      ScanBatches batches(host_.workers(), 1);
      submit_scan(engine_.get(), &batches, host_.loop(0), request, partition,
                  position(partition).generation, &result);
    }
    EXPECT_TRUE(host_.fake_loop().run_until([&] { return result.done; }));
    return result;
  }
  Ref<RocksView> open_view(uint32_t partition) {
    return make_ref<RocksView>(engine_.get(), host_.workers(), partition, position(partition));
  }
  // Reads everything in every way. Each read must be right or fail; returns how many failed.
  int failed_reads() {
    int failed = 0;
    const auto expect = [&](Status status, bool right) {
      const bool fault =
          status.code == StatusCode::corruption || status.code == StatusCode::io_error;
      failed += fault ? 1 : 0;
      EXPECT_TRUE(fault || (status.ok() && right)) << describe(status);
    };
    for (const auto& [partition, pairs] : model_) {
      const Ref<RocksView> view = open_view(partition);
      for (uint32_t way = 0; way < 4; ++way) {
        const ScanResult result = scan(partition, way % 2, way < 2 ? view.get() : nullptr);
        expect(result.status, result.pairs == pairs);
      }
      for (const auto& [key, value] : pairs) {
        FoundValue found;
        const Status status = engine_->get(partition, view_of(key), false, &found);
        expect(status, found.text == value);
      }
    }
    return failed;
  }
  Ref<RocksImport> begin_import(uint32_t partition) {
    return make_ref<RocksImport>(engine_.get(), host_.workers(), partition,
                                 ImportRecord{index_[partition], 1, "label", ""});
  }
  Ref<RocksImport> import_all(uint32_t partition) {
    Ref<RocksImport> import = begin_import(partition);
    EXPECT_EQ(import->progress().size, 0u);
    std::vector<ScanItem> items;
    for (const auto& [key, value] : model_[partition]) {
      items.push_back({view_of(key), view_of(value)});
    }
    EXPECT_TRUE(import->add(items.data(), static_cast<uint32_t>(items.size()), view_of("x")).ok());
    return import;
  }
  LiveTable imported_table(uint32_t partition) {
    const std::string prefix = data_prefix(partition, position(partition).generation + 1);
    for (const LiveTable& table : tables()) {
      if (table.smallestkey.starts_with(prefix)) return table;
    }
    ADD_FAILURE() << "no imported table";
    return {};
  }
  void replace(uint32_t partition) { ASSERT_TRUE(import_all(partition)->commit().ok()); }
  bool eventually(const std::function<bool()>& holds) {
    for (int i = 0; i < 2000 && !holds(); ++i) (void)host_.fake_loop().run_until(holds, 10);
    return holds();
  }
  bool quarantine_ends() {
    return eventually([&] { return engine_->quarantine().permit_compaction().owns_lock(); });
  }
  // Replaces what the engine reports, and expects the table to disappear without any loss.
  void expect_recovery(const LiveTable& table) {
    for (uint32_t partition = 0; partition < kPartitions; ++partition) {
      failed_reads();
      const Status verified = engine_->quarantine().verify(partition);
      if (verified.ok()) continue;
      EXPECT_TRUE(engine_->quarantine().is_corrupt(partition)) << describe(verified);
      replace(partition);
      EXPECT_FALSE(engine_->quarantine().is_corrupt(partition));
    }
    EXPECT_EQ(failed_reads(), 0);
    EXPECT_TRUE(quarantine_ends());
    reopen();
    EXPECT_FALSE(std::filesystem::exists(path_of(table)));
    EXPECT_EQ(failed_reads(), 0);
    EXPECT_TRUE(engine_->verify(nullptr).ok());
  }

  cipher::FakeDataKeys keys_;
  uint64_t header_bytes_ = 0;
  testkit::FakeHost host_;
  std::shared_ptr<BadSector> disk_ = std::make_shared<BadSector>();
  std::unique_ptr<rocksdb::Env> env_ = rocksdb::NewCompositeEnv(disk_);
  std::shared_ptr<rocksdb::Cache> cache_;
  std::unique_ptr<RocksEngine> engine_;
  std::map<uint32_t, Pairs> model_;
  std::map<uint32_t, uint64_t> index_;
};

TEST_F(CorruptTables, NoReadSkipsABadBlock) {
  engine_->quarantine().stop();  // keeps the tables in place
  ASSERT_GT(tables().size(), 6u);
  ASSERT_EQ(failed_reads(), 0);
  int failed = 0;
  for (const LiveTable& table : tables()) {
    for (uint64_t at = 10; at < table.size; at += at + 8000 < table.size ? 7000 : 2500) {
      SCOPED_TRACE(table.name + " at " + std::to_string(at));
      flip(table, at);
      failed += failed_reads();
      flip(table, at);
      disk_->place(path_of(table), at);
      failed += failed_reads();
      disk_->place("", 0);
      ASSERT_FALSE(HasFailure());
    }
  }
  EXPECT_GT(failed, 500);
}

TEST_F(CorruptTables, TheCheckSurvivesAnyBitOfTheMetadata) {
  const LiveTable table = tables()[0];
  int found = 0;
  for (uint64_t back = 1; back < 1600; back += back < 60 ? 1 : 13) {
    for (int bit = 0; bit < 8; ++bit) {
      flip(table, table.size - back, bit);
      const rocksdb::Status status = check_table(env_.get(), table).status;
      found += status.ok() ? 0 : 1;
      if (back <= 12) {  // format version and magic number
        EXPECT_NE(status.ToString().find(table.name), std::string::npos) << status.ToString();
      }
      flip(table, table.size - back, bit);
    }
  }
  EXPECT_GT(found, 1000);
}

TEST_F(CorruptTables, RecoversFromTheFooterOfATableThatWasNotReadSinceTheStart) {
  for (int round = 0; round < 12; ++round) {
    for (uint32_t partition = 0; partition < kPartitions; ++partition) {
      for (int i = 0; i < 40; ++i) {
        const std::string key = std::to_string(200 + round * 40 + i);
        const std::string& value = model_[partition][key] = std::string(1000, 'c');
        write(partition, {WriteKind::put, 0, view_of(key), view_of(value)});
      }
    }
  }
  ASSERT_TRUE(compact().ok());
  reopen();
  ASSERT_GT(tables().size(), 50u);
  const Ref<RocksView> view = open_view(0);  // keeps whole tables from being dropped
  const LiveTable table = tables()[tables().size() - 5];
  flip(table, table.size - 1);
  (void)engine_->quarantine().verify(2);
  if (engine_->quarantine().is_corrupt(2)) replace(2);
  EXPECT_EQ(failed_reads(), 0);
  EXPECT_TRUE(quarantine_ends());
  EXPECT_TRUE(engine_->verify(nullptr).ok());
}

TEST_F(CorruptTables, OneVerificationRemovesAnUnreadableTableOfRecords) {
  const LiveTable table = tables()[1];
  ASSERT_EQ(table.largestkey.front(), kPositionTag);
  flip(table, 10);
  flip(table, table.size - 1);
  const Status verified = engine_->quarantine().verify(0);
  EXPECT_TRUE(verified.ok()) << describe(verified);
  EXPECT_FALSE(std::filesystem::exists(path_of(table)));
  expect_recovery(table);
}

TEST_F(CorruptTables, AShutdownCancelsVerification) {
  engine_->quarantine().cancel_verification();
  EXPECT_EQ(engine_->quarantine().verify(0).code, StatusCode::cancelled);
}

TEST_F(CorruptTables, ACompactionLosesNothingAndWritesContinue) {
  const LiveTable table = tables()[3];
  flip(table, 10);
  EXPECT_TRUE(compact().IsCorruption());
  fill(2, 7, 'c');
  EXPECT_TRUE(engine_->flush().ok());
  EXPECT_GT(failed_reads(), 0);
  expect_recovery(table);
}

TEST_F(CorruptTables, ATableIsKeptUntilEveryAffectedPartitionIsReplaced) {
  const LiveTable table = tables()[0];
  flip(table, 12'000);
  flip(table, 72'000);
  EXPECT_EQ(engine_->quarantine().verify(0).code, StatusCode::corruption);
  EXPECT_TRUE(engine_->quarantine().verify(1).ok());
  Ref<RocksView> old = open_view(0);
  replace(0);
  EXPECT_EQ(scan(0, 0, old.get()).status.code, StatusCode::expired);
  old = {};
  EXPECT_EQ(engine_->quarantine().verify(2).code, StatusCode::corruption);
  EXPECT_GT(failed_reads(), 0);
  flip(table, 72'000);
  reopen();
  EXPECT_EQ(failed_reads(), 0);
}

TEST_F(CorruptTables, ACorruptImportDoesNotReplaceTheOldGeneration) {
  const Ref<RocksImport> import = import_all(1);
  flip(imported_table(1), 20'000);
  ASSERT_EQ(import->commit().code, StatusCode::busy);
  EXPECT_EQ(import->commit().code, StatusCode::busy);
  EXPECT_EQ(position(1).generation, 1u);
  EXPECT_EQ(failed_reads(), 0);
  replace(1);
  EXPECT_TRUE(quarantine_ends());
  EXPECT_EQ(failed_reads(), 0);
}

TEST_F(CorruptTables, AnImportWithACorruptFooterDoesNotBlockTheRebuild) {
  flip(tables()[0], 12'000);
  ASSERT_EQ(engine_->quarantine().verify(0).code, StatusCode::corruption);
  const Ref<RocksImport> import = import_all(0);
  const LiveTable table = imported_table(0);
  flip(table, table.size - 1);
  ASSERT_EQ(import->commit().code, StatusCode::busy);
  expect_recovery(table);
}

TEST_F(CorruptTables, AnImportKnownToBeCorruptIsNotResumed) {
  import_all(1);
  ASSERT_NE(begin_import(1)->progress().size, 0u);
  flip(imported_table(1), 20'000);
  ASSERT_TRUE(compact().IsCorruption());
  ASSERT_EQ(engine_->switch_generation(1, {index_[1], 1, "label", ""}).code, StatusCode::busy);
  replace(1);
  EXPECT_EQ(failed_reads(), 0);
}

TEST_F(CorruptTables, ATransientReadErrorClearsForItsTableOnly) {
  const LiveTable table = tables()[0];
  const LiveTable other = tables().back();
  disk_->place(path_of(table), 12'000);
  flip(other, 10);
  ASSERT_EQ(engine_->quarantine().verify(0).code, StatusCode::corruption);
  ASSERT_EQ(engine_->quarantine().verify(2).code, StatusCode::corruption);
  disk_->place("", 0);
  ASSERT_TRUE(engine_->quarantine().verify(0).ok());
  EXPECT_TRUE(engine_->quarantine().is_corrupt(2));
  flip(other, 10);
  EXPECT_TRUE(engine_->quarantine().verify(2).ok());
  EXPECT_TRUE(quarantine_ends());
  EXPECT_EQ(failed_reads(), 0);
}

TEST_F(CorruptTables, AMaskedTableIsNotReleased) {
  const LiveTable table = tables()[0];
  disk_->place(path_of(table), 12'000);
  ASSERT_EQ(engine_->quarantine().verify(0).code, StatusCode::corruption);
  replace(1);
  disk_->place("", 0);
  EXPECT_EQ(engine_->quarantine().verify(0).code, StatusCode::corruption);
  expect_recovery(table);
}

TEST_F(CorruptTables, GarbageIsCollectedAroundMaskedTables) {
  const std::vector<LiveTable> before = tables();
  for (const size_t bad : {0u, 3u}) flip(before[bad], 12'000);
  ASSERT_EQ(engine_->quarantine().verify(0).code, StatusCode::corruption);
  engine_->quarantine().prepare_import();
  fill(2, 1, 'c');
  RocksSpace space(nullptr, engine_.get());
  space.start();
  EXPECT_TRUE(eventually([&] {
    space.reclaim();
    return tables().back().name != before.back().name;
  }));
  space.stop();
  for (const size_t bad : {0u, 3u}) flip(before[bad], 12'000);
  reopen();
  EXPECT_EQ(failed_reads(), 0);
}

// The parameters are the position of the table in tables(), and whether it is encrypted.
class CorruptTable : public CorruptTables,
                     public testing::WithParamInterface<std::tuple<size_t, bool>> {
 protected:
  void SetUp() override {
    const auto [number, encrypted] = GetParam();
    if (encrypted) {
      host_.abilities[DataKeys::kInterfaceId] = &keys_;
      disk_ = std::make_shared<BadSector>(DatabaseFiles(&host_, "").options().env);
      env_ = rocksdb::NewCompositeEnv(disk_);
      header_bytes_ = kFileHeaderBytes;
    }
    CorruptTables::SetUp();
    table_ = tables()[number];
  }
  LiveTable table_;
};

TEST_P(CorruptTable, RecoversFromItsFirstBlock) {
  flip(table_, 10);
  expect_recovery(table_);
}

TEST_P(CorruptTable, RecoversFromItsIndex) {
  rocksdb::TablePropertiesCollection all;
  ASSERT_TRUE(engine_->db()->GetPropertiesOfAllTables(&all).ok());
  const auto& sizes = all.at(path_of(table_));
  flip(table_, sizes->data_size + sizes->filter_size + 10);
  expect_recovery(table_);
}

TEST_P(CorruptTable, RecoversFromItsFilter) {
  rocksdb::TablePropertiesCollection all;
  ASSERT_TRUE(engine_->db()->GetPropertiesOfAllTables(&all).ok());
  flip(table_, all.at(path_of(table_))->data_size + 10);
  expect_recovery(table_);
}

TEST_P(CorruptTable, RecoversFromItsFooter) {
  flip(table_, table_.size - 1);
  expect_recovery(table_);
}

TEST_P(CorruptTable, RecoversFromABadSector) {
  disk_->place(path_of(table_), table_.size / 2);
  expect_recovery(table_);
}

TEST_P(CorruptTable, RecoversFromTruncation) {
  std::filesystem::resize_file(path_of(table_), table_.size / 2);
  expect_recovery(table_);
}

// An encrypted table survives the loss of one sector of its header, so this zeroes all of them.
TEST_P(CorruptTable, RecoversFromAZeroedFirstSector) {
  std::fstream(path_of(table_)) << std::string(std::max<uint64_t>(header_bytes_, 512), '\0');
  cache_->EraseUnRefEntries();
  expect_recovery(table_);
}

INSTANTIATE_TEST_SUITE_P(Levels, CorruptTable,
                         testing::Combine(testing::Values(0, 1, 3, 4, 5), testing::Values(false)));
INSTANTIATE_TEST_SUITE_P(Encrypted, CorruptTable,
                         testing::Combine(testing::Values(0, 3), testing::Values(true)));

}  // namespace
}  // namespace grey::rocks
