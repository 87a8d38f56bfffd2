#include "encryption/encrypted_file_system.h"

#include <gtest/gtest.h>
#include <openssl/evp.h>

#include <filesystem>
#include <thread>

#include "grey/cipher/fake_data_keys.h"
#include "grey/testkit/fake_host.h"
#include "rocks_options.h"
#include "rocks_page_cache.h"

namespace grey::rocks {
namespace {

// Stores half of an append while it is full.
struct FillingDisk final : rocksdb::FileSystemWrapper {
  struct File final : rocksdb::FSWritableFileOwnerWrapper {
    File(std::unique_ptr<FSWritableFile> file, const bool* flag)
        : FSWritableFileOwnerWrapper(std::move(file)), full(flag) {}
    using FSWritableFileOwnerWrapper::Append;
    rocksdb::IOStatus Append(const rocksdb::Slice& data, const rocksdb::IOOptions& options,
                             rocksdb::IODebugContext* debug) override {
      const auto status =
          target()->Append({data.data(), data.size() / (*full ? 2 : 1)}, options, debug);
      return *full ? rocksdb::IOStatus::NoSpace("injected") : status;
    }
    using FSWritableFileOwnerWrapper::PositionedAppend;
    rocksdb::IOStatus PositionedAppend(const rocksdb::Slice& data, uint64_t offset,
                                       const rocksdb::IOOptions& options,
                                       rocksdb::IODebugContext* debug) override {
      EXPECT_FALSE(is_truncated) << "RocksDB leaves a write after Truncate() undefined";
      return target()->PositionedAppend(data, offset, options, debug);
    }
    rocksdb::IOStatus Truncate(uint64_t size, const rocksdb::IOOptions& options,
                               rocksdb::IODebugContext* debug) override {
      is_truncated = true;
      return target()->Truncate(size, options, debug);
    }
    const bool* full;
    bool is_truncated = false;
  };

  FillingDisk() : FileSystemWrapper(disk_file_system()) {}
  const char* Name() const override { return "FillingDisk"; }
  rocksdb::IOStatus NewWritableFile(const std::string& path, const rocksdb::FileOptions& options,
                                    std::unique_ptr<rocksdb::FSWritableFile>* file,
                                    rocksdb::IODebugContext* debug) override {
    if (before_create) std::exchange(before_create, nullptr)();
    rocksdb::IOStatus status = target()->NewWritableFile(path, options, file, debug);
    if (status.ok()) *file = std::make_unique<File>(std::move(*file), &full);
    return status;
  }
  bool full = false;
  std::function<void()> before_create;
};

class EncryptedFile : public testing::Test {
 protected:
  EncryptedFile() {
    for (int i = 0; text_.size() < 700'000; ++i) text_ += std::to_string(i);
  }
  void create(const std::string& text) {
    ASSERT_TRUE(files_.NewWritableFile(path_, {}, &writer_, nullptr).ok());
    ASSERT_TRUE(append(text).ok());
  }
  rocksdb::IOStatus append(const std::string& text) { return writer_->Append(text, {}, nullptr); }
  std::string read_through(rocksdb::FileSystem* layer) const {
    std::string text;
    EXPECT_TRUE(rocksdb::ReadFileToString(layer, path_, &text).ok());
    return text;
  }
  std::string stored() const { return read_through(disk_.get()); }
  std::string contents() { return read_through(&files_); }
  uint64_t size() {
    uint64_t bytes = 0;
    EXPECT_TRUE(files_.GetFileSize(path_, {}, &bytes, nullptr).ok());
    return bytes;
  }

  testkit::FakeHost host_;
  cipher::FakeDataKeys keys_;
  std::shared_ptr<FillingDisk> disk_ = std::make_shared<FillingDisk>();
  EncryptedFileSystem files_{disk_, &keys_};
  std::string path_ = host_.fake_files().folder() + "/MANIFEST-000001";
  std::string copy_ = host_.fake_files().folder() + "/copy";
  std::string text_;
  std::unique_ptr<rocksdb::FSWritableFile> writer_;
  std::unique_ptr<rocksdb::FSRandomAccessFile> reader_;
};

TEST_F(EncryptedFile, FollowsTheDocumentedFormat) {
  create(text_);
  std::string file = stored();
  EXPECT_EQ(file.substr(0, 28), std::string("GREY-ROCKS-CRYPT\1\0\0\0\1\0\0\0\1\0\0\0", 28));
  auto* bytes = reinterpret_cast<uint8_t*>(file.data());
  uint8_t key[32];
  ASSERT_TRUE(
      keys_.derive_key(keys_.active_key(), {bytes + 28, 32}, "grey rocksdb file", key).ok());
  const uint8_t counter[16] = {};
  int length = static_cast<int>(file.size()) - 4096;
  EVP_CIPHER_CTX* context = EVP_CIPHER_CTX_new();
  EVP_DecryptInit(context, EVP_aes_256_ctr(), key, counter);
  EVP_DecryptUpdate(context, bytes + 4096, &length, bytes + 4096, length);
  EVP_CIPHER_CTX_free(context);
  EXPECT_TRUE(file.substr(4096) == text_);
  EXPECT_EQ(size(), text_.size());
}

TEST_F(EncryptedFile, ThreadsReadAtAnyOffset) {
  create(text_);
  ASSERT_TRUE(files_.NewRandomAccessFile(path_, {}, &reader_, nullptr).ok());
  const auto read_all = [&] {
    char buffer[1500];
    for (size_t offset = 0; offset < text_.size(); offset += 1001) {
      rocksdb::FSReadRequest request{};
      request.offset = offset;
      request.len = sizeof(buffer);
      request.scratch = buffer;
      ASSERT_TRUE(reader_->MultiRead(&request, 1, {}, nullptr).ok());
      ASSERT_EQ(request.result.ToString(), text_.substr(offset, sizeof(buffer)));
    }
  };
  const std::jthread other(read_all);
  read_all();
}

TEST_F(EncryptedFile, NoKeystreamIsUsedTwice) {
  path_ = copy_;
  create("the same contents");
  const std::string first = stored();
  create("the same contents");
  EXPECT_NE(stored().substr(kFileHeaderBytes), first.substr(kFileHeaderBytes));
  EXPECT_TRUE(writer_->Truncate(3, {}, nullptr).IsNotSupported());
  EXPECT_TRUE(writer_->PositionedAppend("x", 3, {}, nullptr).IsNotSupported());
  disk_->full = true;
  EXPECT_TRUE(append("1234").IsNoSpace());
  disk_->full = false;
  EXPECT_TRUE(append("5678").IsNoSpace());
  EXPECT_TRUE(writer_->Sync({}, nullptr).IsNoSpace());
  ASSERT_TRUE(files_.ReopenWritableFile(path_, {}, &writer_, nullptr).ok());
  EXPECT_TRUE(writer_->Sync({}, nullptr).ok());
  std::unique_ptr<rocksdb::FSRandomRWFile> random;
  EXPECT_TRUE(files_.NewRandomRWFile(path_, {}, &random, nullptr).IsNotSupported());
  EXPECT_EQ(contents(), "the same contents12");
}

TEST_F(EncryptedFile, ReopeningCreatesAFileAndAppendsUnderANewSalt) {
  path_ = copy_;
  ASSERT_TRUE(files_.ReopenWritableFile(path_, {}, &writer_, nullptr).ok());
  ASSERT_TRUE(append(text_).ok() && writer_->Close({}, nullptr).ok());
  const std::string before = stored();
  ASSERT_TRUE(files_.ReopenWritableFile(path_, {}, &writer_, nullptr).ok());
  disk_->full = true;
  EXPECT_TRUE(append("lost").IsNoSpace());
  disk_->full = false;
  EXPECT_TRUE(writer_->Sync({}, nullptr).ok());
  EXPECT_TRUE(stored() == before);
  EXPECT_TRUE(append("one").ok() && append("two").ok() && writer_->Sync({}, nullptr).ok());
  EXPECT_EQ(writer_->GetFileSize({}, nullptr), text_.size() + 6);
  EXPECT_TRUE(contents() == text_ + "onetwo");
  EXPECT_NE(decode_file_header(stored()).salt, decode_file_header(before).salt);
}

TEST_F(EncryptedFile, AFileKeepsItsKeyBeforeItHasAHeader) {
  const std::vector<uint64_t> taken{keys_.active_key()};
  disk_->before_create = [&] {
    keys_.rotate();
    EXPECT_EQ(files_.keys_of_new_files(), taken);
  };
  create("text");
  EXPECT_EQ(decode_file_header(stored()).key_id, taken[0] + 1);
  EXPECT_TRUE(files_.keys_of_new_files().empty());
}

TEST_F(EncryptedFile, TheHeaderSurvivesAZeroedFirstSector) {
  create(text_);
  ASSERT_TRUE(
      rocksdb::WriteStringToFile(disk_.get(), stored().replace(0, 512, 512, '\0'), path_).ok());
  EXPECT_TRUE(contents() == text_);
  EXPECT_EQ(size(), text_.size());
}

TEST_F(EncryptedFile, DirectWritesNeverChangeStoredBytes) {
  path_ = copy_;
  rocksdb::FileOptions direct;
  direct.use_direct_writes = true;
  direct.use_mmap_writes = false;
  if (!disk_->NewWritableFile(path_, direct, &writer_, nullptr).ok()) GTEST_SKIP();
  ASSERT_TRUE(files_.NewWritableFile(path_, direct, &writer_, nullptr).ok());
  EXPECT_FALSE(writer_->use_direct_io());
  std::string expected;
  for (const size_t bytes : {1u, 4094u, 1u, 4095u, 600'000u, 17u}) {
    const std::string before = stored().substr(0, kFileHeaderBytes + expected.size());
    expected += text_.substr(0, bytes);
    ASSERT_TRUE(append(text_.substr(0, bytes)).ok());
    ASSERT_TRUE(writer_->Sync({}, nullptr).ok());
    EXPECT_TRUE(stored().starts_with(before));
    EXPECT_TRUE(contents().starts_with(expected));
  }
  ASSERT_TRUE(writer_->Close({}, nullptr).ok());
  EXPECT_TRUE(contents() == expected);
}

TEST_F(EncryptedFile, TheHeaderSurvivesAnyOneByte) {
  create("");
  const std::string intact = stored();
  for (size_t at = 0; at < intact.size(); ++at) {
    std::string block = intact;
    block[at] ^= 0x55;
    ASSERT_EQ(decode_file_header(block).key_id, keys_.active_key()) << at;
    ASSERT_EQ(decode_file_header(block).salt, decode_file_header(intact).salt) << at;
  }
}

TEST_F(EncryptedFile, AValueCannotImitateTheHeader) {
  std::string block = encode_file_header({.key_id = 7});
  block[0] = 0;  // the first entry shares no prefix
  block[3] = 1;  // the tag of its key
  EXPECT_EQ(decode_file_header(block).kind, FileHeader::Kind::plaintext);
}

TEST_F(EncryptedFile, ABadHeaderIsCorruptionButAnUnknownKeyIsNot) {
  const auto open = [&](const std::string& file) {
    EXPECT_TRUE(rocksdb::WriteStringToFile(disk_.get(), file, path_).ok());
    EXPECT_EQ(size(), 0u);
    return to_status(files_.NewRandomAccessFile(path_, {}, &reader_, nullptr)).code;
  };
  std::string block = encode_file_header({.key_id = 7});
  EXPECT_EQ(open(block), StatusCode::permission_denied);
  EXPECT_EQ(open(block.substr(0, 512)), StatusCode::corruption);
  block[20] = block[2068] = 8;
  EXPECT_EQ(open(block), StatusCode::corruption);
}

TEST_F(EncryptedFile, TheManifestChangesItsKeyBetweenWrites) {
  create(text_);
  keys_.rotate();
  const auto write = [&] {
    text_ += "edit";
    return append("edit").ok() && writer_->Sync({}, nullptr).ok();
  };
  ASSERT_TRUE(files_.rewrite_manifest(path_, copy_, write).ok());
  EXPECT_TRUE(write());
  EXPECT_TRUE(text_.ends_with("editeditedit"));
  EXPECT_TRUE(contents() == text_);
  EXPECT_EQ(decode_file_header(stored()).key_id, keys_.active_key());
}

TEST_F(EncryptedFile, AnUnfinishedManifestCopyChangesNothing) {
  create(text_);
  const std::string before = stored();
  EXPECT_TRUE(files_.rewrite_manifest(path_, copy_, [] { return false; }).IsBusy());
  EXPECT_TRUE(
      files_.rewrite_manifest(path_, copy_, [&] { return disk_->full = true; }).IsNoSpace());
  disk_->full = false;
  const auto abandon = [&] {
    writer_.reset();
    return true;
  };
  EXPECT_TRUE(files_.rewrite_manifest(path_, copy_, abandon).IsBusy());
  EXPECT_TRUE(stored() == before);
  EXPECT_FALSE(std::filesystem::exists(copy_));
}

}  // namespace
}  // namespace grey::rocks
