#include "encryption/rocks_encryption.h"

#include <gtest/gtest.h>
#include <xxhash.h>

#include <filesystem>
#include <fstream>

#include "grey/cipher/fake_data_keys.h"
#include "grey/testkit/fake_host.h"
#include "rocks_import.h"
#include "rocks_page_cache.h"
#include "rocks_storage.h"
#include "testing_page_cache.h"

namespace grey::rocks {
namespace {

struct AdjustableDisk final : rocksdb::FileSystemWrapper {
  using FileSystemWrapper::FileSystemWrapper;
  const char* Name() const override { return "AdjustableDisk"; }
  rocksdb::IOStatus GetFreeSpace(const std::string&, const rocksdb::IOOptions&, uint64_t* free,
                                 rocksdb::IODebugContext*) override {
    *free = full ? 0 : uint64_t{1} << 40;
    return rocksdb::IOStatus::OK();
  }
  rocksdb::IOStatus LinkFile(const std::string& from, const std::string& to,
                             const rocksdb::IOOptions& options,
                             rocksdb::IODebugContext* debug) override {
    return links ? target()->LinkFile(from, to, options, debug) : rocksdb::IOStatus::NotSupported();
  }
  std::atomic<bool> full{false};
  bool links = true;
};

struct RecordingExaminer final : Examiner {
  void progress(const char*, uint64_t, uint64_t) noexcept override {}
  void found(const Finding*) noexcept override { ++findings; }
  Status set_aside(const char* path) noexcept override {
    moved += path;
    return ok_status();
  }
  Status keep_copy(const char*) noexcept override { return ok_status(); }
  int findings = 0;
  std::string moved;
};

struct ReportedKeys final : DataKeyVisitor {
  void uses_key(const char*, uint64_t key_id) noexcept override { ids.insert(key_id); }
  void uses_keys_since(const char*, uint64_t) noexcept override { ids.insert(0); }
  void keep_all_keys(const char*) noexcept override { ids.insert(0); }
  void includes_purposes(const char*) noexcept override {}
  std::set<uint64_t> ids;  // 0: any key
};

class EncryptedEngine : public testing::Test {
 protected:
  using Contents = std::map<std::string, std::string>;

  void SetUp() override { std::filesystem::create_directory(directory_); }
  void TearDown() override { close(); }

  void close() {
    encryption_.reset();
    if (engine_) engine_->close();
    engine_.reset();
  }
  void use(DataKeys* keys) {
    host_.abilities.clear();
    if (keys) host_.abilities[DataKeys::kInterfaceId] = keys;
  }
  void open(DataKeys* keys) {
    close();
    use(keys);
    host_.settings["compression"] = "none";
    files_ = std::make_unique<DatabaseFiles>(&host_, directory_);
    ASSERT_TRUE(files_->check_keys(&error_).ok()) << error_.text;
    rocksdb::Options options = files_->options();
    EXPECT_EQ(options.env == page_cache_env(), keys == nullptr);
    disk_ = std::make_shared<AdjustableDisk>(options.env->GetFileSystem());
    env_ = rocksdb::NewCompositeEnv(disk_);
    options.env = env_.get();
    engine_ = std::make_unique<RocksEngine>();
    ASSERT_TRUE(engine_->open(directory_, options, &error_).ok()) << error_.text;
    PartitionState state{};
    for (const uint32_t partition : {0u, 1u}) {
      ASSERT_TRUE(engine_->open_partition(partition, &state).ok());
    }
    encryption_ = std::make_unique<RocksEncryption>(nullptr, engine_.get());
    encryption_->start(files_.get(), false);
  }
  void put(int count) {
    for (int i = 0; i < count; ++i) {
      const std::string key = "MARKER" + std::to_string(i);
      const std::string& value = model_[0][key] = std::to_string(++index_) + filler_;
      const WriteOp op{WriteKind::put, 0, view_of(key), view_of(value)};
      ASSERT_TRUE(engine_->write({sizeof(WriteBatch), 0, index_, 1, &op, 1, 0}, true).ok());
    }
  }
  void add_table(int count) {
    put(count);
    ASSERT_TRUE(engine_->flush().ok());
  }
  Ref<RocksImport> begin_import() {
    auto import = make_ref<RocksImport>(engine_.get(), host_.workers(), 1u,
                                        ImportRecord{++index_, 1, "label", ""});
    for (int i = 1000; i < 2200; ++i) model_[1]["MARKER" + std::to_string(i)] = filler_;
    std::vector<ScanItem> items;
    for (const auto& [key, value] : model_[1]) items.push_back({view_of(key), view_of(value)});
    EXPECT_TRUE(import->add(items.data(), static_cast<uint32_t>(items.size()), {}).ok());
    return import;
  }
  // Leaves compacted, imported and flushed tables.
  void populate() {
    add_table(200);
    ASSERT_TRUE(engine_->db()->CompactRange({}, nullptr, nullptr).ok());
    ASSERT_TRUE(begin_import()->commit().ok());
    add_table(50);
  }
  StatusCode get(uint32_t partition, const std::string& key, bool from_memory) {
    struct Sink final : ValueSink {
      void value(ByteView bytes) noexcept override { text = string_of(bytes); }
      std::string text;
    } sink;
    const Status status = engine_->get(partition, view_of(key), from_memory, &sink);
    EXPECT_TRUE(!status.ok() || sink.text == model_[partition][key]) << key;
    return status.code;
  }
  void reopen_and_verify() {
    ASSERT_NO_FATAL_FAILURE(open(&keys_));
    for (const auto& [partition, pairs] : model_) {
      for (const auto& pair : pairs) ASSERT_EQ(get(partition, pair.first, false), StatusCode::ok);
      EXPECT_TRUE(engine_->quarantine().verify(partition).ok());
    }
  }
  Contents stored() const {
    Contents all;
    for (const auto& entry : std::filesystem::recursive_directory_iterator(directory_)) {
      (void)rocksdb::ReadFileToString(rocksdb::Env::Default(), entry.path(), &all[entry.path()]);
    }
    return all;
  }
  std::string files_with_marker() const {
    std::string paths;
    for (const auto& [path, bytes] : stored()) {
      if (has(bytes, "MARKER") || has(bytes, "4D41524B4552")) paths += path;
    }
    return paths;
  }
  static bool has(std::string_view text, std::string_view part) {
    return text.find(part) != std::string::npos;
  }
  EncryptionUsage usage() {
    EncryptionUsage now{};
    now.struct_size = sizeof(now);
    EXPECT_TRUE(encryption_->encryption_usage(&now).ok());
    return now;
  }
  bool eventually(const std::function<bool()>& holds) {
    for (int i = 0; i < 2000; ++i) {
      if (host_.fake_loop().run_until(holds, 10)) return true;
    }
    return false;
  }
  void start_rewrite() { ASSERT_TRUE(encryption_->start_rewrite().ok()); }
  void expect_finished() {
    ASSERT_TRUE(eventually([&] { return usage().rewriting == 0; })) << usage().obstacle;
    const EncryptionUsage now = usage();
    EXPECT_EQ(now.plaintext_bytes + now.old_key_bytes, 0u);
    EXPECT_GT(now.active_key_bytes, 0u);
    EXPECT_STREQ(now.obstacle, "");
    EXPECT_EQ(files_with_marker(), "");
  }
  std::string largest_table() {
    std::vector<rocksdb::LiveFileMetaData> tables;
    engine_->db()->GetLiveFilesMetaData(&tables);
    return directory_ + std::ranges::max(tables, {}, &rocksdb::LiveFileMetaData::size).name;
  }
  static void corrupt(const std::string& path) { std::fstream(path).seekp(50'000) << "corrupt"; }
  // Expects the start, fsck, repair and salvage to fail, and to change nothing.
  void expect_refusal(StatusCode code, const char* message) {
    const Contents before = stored();
    const auto expect = [&](Status status) {
      EXPECT_EQ(status.code, code);
      EXPECT_PRED2(has, error_.text, message);
      error_ = empty_error_text();
    };
    expect(make_ref<RocksStorage>(&host_)->start(&error_));
    expect(upkeep_.check(&examiner_, &error_));
    expect(upkeep_.repair(&examiner_, &error_));
    expect(upkeep_.salvage()->salvage(&examiner_, &error_));
    EXPECT_EQ(examiner_.findings, 0);
    EXPECT_EQ(examiner_.moved, "");
    EXPECT_TRUE(stored() == before);
  }

  cipher::FakeDataKeys keys_;
  cipher::FakeDataKeys foreign_keys_{2};
  testkit::FakeHost host_;
  const std::string directory_ = host_.fake_files().folder() + "/rocksdb";
  const std::string filler_ = "MARKER" + std::string(1000, 'v');
  ErrorText error_ = empty_error_text();
  RecordingExaminer examiner_;
  RocksUpkeep upkeep_{nullptr, &host_};
  std::unique_ptr<DatabaseFiles> files_;
  std::shared_ptr<AdjustableDisk> disk_;
  std::unique_ptr<rocksdb::Env> env_;
  std::unique_ptr<RocksEngine> engine_;
  std::unique_ptr<RocksEncryption> encryption_;
  std::map<uint32_t, Contents> model_;
  uint64_t index_ = 0;
};

TEST_F(EncryptedEngine, AnUnfinishedImportAndAMissingTableKeepTheirKeys) {
  const auto reported = [this] {
    ReportedKeys keys;
    EXPECT_TRUE(encryption_->key_user()->visit_key_uses(&keys).ok());
    return keys.ids;
  };
  open(&keys_);
  add_table(10);
  const Ref<RocksImport> import = begin_import();
  const uint64_t first = keys_.active_key();
  keys_.rotate();
  start_rewrite();
  ASSERT_TRUE(eventually([&] { return usage().active_key_bytes > 2 * kFileHeaderBytes; }));
  EXPECT_EQ(reported(), (std::set{first, first + 1}));
  ASSERT_TRUE(import->commit().ok());
  expect_finished();
  EXPECT_EQ(reported(), std::set{first + 1});
  std::filesystem::remove(largest_table());
  EXPECT_TRUE(reported().contains(0));
}

TEST_F(EncryptedEngine, WithoutEncryptionTheMarkerIsFound) {
  open(nullptr);
  populate();
  const auto import = begin_import();
  for (const char* name : {"rocksdb/0", "/MANIFEST-", "/import/"}) {
    EXPECT_PRED2(has, files_with_marker(), name);
  }
  EXPECT_TRUE(import->commit().ok());
}

TEST_F(EncryptedEngine, NoFileHoldsTheMarker) {
  open(&keys_);
  populate();
  const auto import = begin_import();
  expect_finished();
  disk_->links = false;
  EXPECT_TRUE(import->commit().ok());
  reopen_and_verify();
  expect_finished();
}

TEST_F(EncryptedEngine, TheLogHidesKeys) {
  open(&keys_);
  std::string line;
  host_.on_log = [&](std::string_view text) { line = text; };
  const std::string key = rocksdb::Slice(data_prefix(2, 3) + "MARKER").ToString(true);
  rocksdb::Error(engine_->options().info_log, "AddFile: '%s' seq:4 .. '%s", key.c_str(),
                 key.c_str());
  host_.on_log = nullptr;
  EXPECT_EQ(line,
            "AddFile: '01000000020000000000000003...' seq:4 .. '01000000020000000000000003...");
  EXPECT_EQ(files_->printable("bad key " + data_prefix(2, 3) + "MARKER"), "bad key ");
}

TEST_F(EncryptedEngine, AnIdleNodeRewritesMixedFiles) {
  open(nullptr);
  populate();
  open(&keys_);
  add_table(20);
  keys_.rotate();
  add_table(10);
  reopen_and_verify();
  EXPECT_GT(usage().plaintext_bytes, 1'400'000u);
  EXPECT_GT(usage().old_key_bytes, 20'000u);
  for (int round = 0; round < 2; ++round) {  // the second finds only the last level
    keys_.rotate();
    EXPECT_EQ(usage().active_key_bytes, 0u);
    start_rewrite();
    expect_finished();
  }
  add_table(5);
  reopen_and_verify();
}

TEST_F(EncryptedEngine, ABusyNodeFinishesItsRewrites) {
  open(&keys_);
  populate();
  {
    const std::jthread writer([&](const std::stop_token& stop) {
      for (int i = 0; !stop.stop_requested(); ++i) {
        add_table(20);
        EXPECT_TRUE(i % 16 != 0 || begin_import()->commit().ok());
      }
    });
    for (int round = 0; round < 4; ++round) {
      keys_.rotate();
      start_rewrite();
      expect_finished();
    }
  }
  reopen_and_verify();
}

TEST_F(EncryptedEngine, TheRewriteWaitsForReadersAndImports) {
  open(nullptr);
  add_table(100);
  open(&keys_);
  std::unique_ptr<rocksdb::Iterator> reader(engine_->db()->NewIterator({}));
  const auto import = begin_import();
  const std::string table = largest_table();
  keys_.rotate();
  start_rewrite();
  EXPECT_TRUE(eventually([&] { return largest_table() != table; }));
  EXPECT_GT(usage().plaintext_bytes, 100'000u);
  EXPECT_GT(usage().old_key_bytes, 500'000u);
  EXPECT_EQ(usage().rewriting, 1u);
  reader.reset();
  EXPECT_TRUE(import->commit().ok());
  expect_finished();
}

TEST_F(EncryptedEngine, UsageIncludesTrashAndUnknownFiles) {
  open(&keys_);
  std::filesystem::create_directory(directory_ + "/lost");
  std::ofstream(directory_ + "/lost/old") << "123";
  std::ofstream(directory_ + "/000900.sst.trash") << "4567";
  EXPECT_EQ(usage().plaintext_bytes, 7u);
}

TEST_F(EncryptedEngine, AFullDiskIsAnObstacle) {
  open(&keys_);
  populate();
  keys_.rotate();
  disk_->full = true;
  start_rewrite();
  EXPECT_TRUE(eventually([&] { return has(usage().obstacle, "not enough disk space"); }));
  EXPECT_EQ(usage().active_key_bytes, 0u);
  disk_->full = false;
  expect_finished();
}

TEST_F(EncryptedEngine, ACorruptTableIsAnObstacleUntilItsReplicaIsRebuilt) {
  open(&keys_);
  populate();
  corrupt(largest_table());
  keys_.rotate();
  start_rewrite();
  EXPECT_TRUE(eventually([&] { return has(usage().obstacle, "a corrupt table"); }));
  EXPECT_TRUE(eventually([&] { return engine_->quarantine().is_corrupt(1); }));
  EXPECT_TRUE(begin_import()->commit().ok());
  expect_finished();
  reopen_and_verify();
}

TEST_F(EncryptedEngine, AShutdownCancelsTheRewriteAndLosesNothing) {
  host_.settings["compaction_rate"] = "1048576";
  open(nullptr);
  add_table(20'000);
  open(&keys_);
  start_rewrite();
  EXPECT_TRUE(eventually([&] { return usage().active_key_bytes > 100'000; }));
  put(10);
  reopen_and_verify();
  EXPECT_GT(usage().plaintext_bytes, 20'000'000u);
}

TEST_F(EncryptedEngine, AGetFromMemoryDoesNotWaitForTheDisk) {
  open(&keys_);
  populate();
  ASSERT_EQ(get(1, "MARKER1000", false), StatusCode::ok);
  if (!ResidentPages(largest_table()).covers(0, 1) || !evict_tables(directory_)) GTEST_SKIP();
  EXPECT_EQ(get(1, "MARKER1500", true), StatusCode::would_block);
  EXPECT_TRUE(eventually([&] {
    const MissedBlock missed = take_missed_block().value_or(MissedBlock{});
    if (const auto file = missed.file.lock()) file->prefetch(missed.offset, missed.size);
    return get(1, "MARKER1500", true) == StatusCode::ok;
  }));
}

TEST_F(EncryptedEngine, ASuspendedGetDecryptsItsBlock) {
  struct Sink final : ValueSink {
    void value(ByteView bytes) noexcept override { text = string_of(bytes); }
    std::string text;
  } sink;
  open(&keys_);
  populate();
  ASSERT_EQ(get(1, "MARKER1490", false), StatusCode::ok);  // loads the index and the filter
  if (!ResidentPages(largest_table()).covers(0, 1) || !evict_tables(directory_)) GTEST_SKIP();
  ASSERT_EQ(get(1, "MARKER1500", true), StatusCode::would_block);
  const auto suspended = engine_->take_suspended_get(1, view_of("MARKER1500"));
  BlockSearch search;
  EXPECT_TRUE(suspended && engine_->resume_get(*suspended, &search, &sink));
  EXPECT_EQ(sink.text, model_[1]["MARKER1500"]);
}

TEST_F(EncryptedEngine, StartsAfterACrashHasTornHeaders) {
  open(&keys_);
  populate();
  close();
  const std::string header = encode_file_header({.key_id = keys_.active_key()});
  std::ofstream(directory_ + "/000900.sst") << "";
  std::ofstream(directory_ + "/000901.sst") << header.substr(0, 512);
  std::ofstream(directory_ + "/000902.sst") << std::string(9000, '\0');
  std::ofstream(directory_ + "/000903.sst.trash") << header.substr(0, 9);
  std::ofstream(directory_ + "/import/manifest") << header;
  reopen_and_verify();
  keys_.rotate();
  start_rewrite();
  expect_finished();
}

TEST_F(EncryptedEngine, StartsAfterAPowerLossLeftZerosAtTheEndOfTheManifest) {
  open(nullptr);  // the first round shows that a plaintext MANIFEST tolerates them
  for (const size_t zeros : {70'000u, 70'000u, 3u, 7u, 500u}) {
    SCOPED_TRACE(index_);
    add_table(10);
    close();
    for (const auto& [path, bytes] : stored()) {
      if (is_manifest(path)) std::filesystem::resize_file(path, bytes.size() + zeros);
    }
    ASSERT_NO_FATAL_FAILURE(reopen_and_verify());
  }
}

TEST_F(EncryptedEngine, AManifestRecordWhoseCiphertextEndsInZeroIsKept) {
  use(&keys_);
  const DatabaseFiles files(&host_, directory_);
  rocksdb::Env* env = files.options().env;
  const std::string path = directory_ + "/MANIFEST-000001";
  const std::string record("CRC!\1\0\1x", 8);
  do {  // each attempt has a new salt
    std::filesystem::remove(path);
    ASSERT_TRUE(rocksdb::WriteStringToFile(env, record, path).ok());
  } while (stored().at(path).back() != '\0');
  std::filesystem::resize_file(path, kFileHeaderBytes + record.size() + 20);
  std::unique_ptr<rocksdb::SequentialFile> file;
  ASSERT_TRUE(env->NewSequentialFile(path, &file, {}).ok());
  std::string buffer(32 << 10, '?');
  rocksdb::Slice block;
  ASSERT_TRUE(file->Read(buffer.size(), &block, buffer.data()).ok());
  EXPECT_EQ(block.ToString(), record + std::string(20, '\0'));
}

TEST_F(EncryptedEngine, AMissingKeyChangesNothing) {
  open(&keys_);
  populate();
  close();
  use(nullptr);
  expect_refusal(StatusCode::permission_denied, "security.encryption.key_provider");
  use(&foreign_keys_);
  expect_refusal(StatusCode::permission_denied, "data key 0000000100000001");
  reopen_and_verify();
}

TEST_F(EncryptedEngine, ANewerFormatChangesNothing) {
  open(&keys_);
  add_table(10);
  const std::string table = largest_table();
  close();
  std::string header = encode_file_header({});
  ++header[16];
  const uint64_t checksum = XXH3_64bits(header.data(), 60);
  std::memcpy(&header[60], &checksum, sizeof(checksum));
  std::fstream(table) << header;
  expect_refusal(StatusCode::incompatible, "newer release");
}

TEST_F(EncryptedEngine, FsckAndSalvageWorkOnEncryptedFiles) {
  open(&keys_);
  add_table(200);
  close();
  std::filesystem::remove(directory_ + "/CURRENT");
  EXPECT_TRUE(upkeep_.salvage()->salvage(&examiner_, &error_).ok());
  EXPECT_EQ(examiner_.moved, "rocksdb/lost");
  EXPECT_TRUE(upkeep_.check(&examiner_, &error_).ok());
  EXPECT_EQ(examiner_.findings, 0);
  reopen_and_verify();
  expect_finished();
  corrupt(largest_table());
  close();
  EXPECT_TRUE(upkeep_.check(&examiner_, &error_).ok());
  EXPECT_EQ(examiner_.findings, 1);
}

}  // namespace
}  // namespace grey::rocks
