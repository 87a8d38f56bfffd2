#include "etcd/bolt_reader.h"

#include <gtest/gtest.h>

#include <utility>

#include "grey/glue/wire.h"
#include "import/record.h"

namespace greyctl {
namespace {

// The bucket "b" has the branch 3 with the leaves 4 and 5.
class BoltReaderTest : public ::testing::Test {
 protected:
  static constexpr uint64_t kPage = 512;

  BoltReaderTest() {
    for (const uint64_t page : {0U, 1U}) write_meta(page, 2, page);
    write_leaf(2, "b", std::string("\3", 1) + std::string(15, '\0'), 1);
    write(3 * kPage, {3, 1 | 2 << 16, 0, 4, 0, 5});
    write_leaf(4, "x", "1");
    write_leaf(5, "y", "2");
  }

  void write(uint64_t offset, std::initializer_list<uint64_t> words) {
    grey::WireMemory memory(reinterpret_cast<uint8_t*>(&file[offset]));
    for (const uint64_t word : words) grey::WireWriter(&memory).number(word);
  }
  void write_meta(uint64_t page, uint64_t root, uint64_t transaction) {
    write(page * kPage, {page, 4, 0x2'ED0CDAED, kPage, root, 0, UINT64_MAX, 6, transaction});
    uint64_t hash = 0xcbf29ce484222325;
    for (const char byte : file.substr(page * kPage + 16, 56))
      hash = (hash ^ static_cast<uint8_t>(byte)) * 0x100000001b3;
    write(page * kPage + 72, {hash});
  }
  void write_leaf(uint64_t page, const std::string& key, const std::string& value,
                  uint64_t flags = 0) {
    write(page * kPage,
          {page, 2 | 1 << 16, flags | uint64_t{16} << 32, key.size() | value.size() << 32});
    file.replace(page * kPage + 32, key.size() + value.size(), key + value);
  }

  // The entries, or the error.
  std::string read() const {
    const SeekableFile seekable{
        [this](uint64_t offset, size_t size, char* out) { file.copy(out, size, offset); },
        file.size()};
    std::string entries;
    try {
      BoltReader(seekable).read_bucket("b", [&](std::string_view key, const BoltReader::Place& at) {
        entries.append(key).append(seekable.read(at.offset, at.size));
      });
    } catch (const FileError& error) {
      return error.what();
    }
    return entries;
  }

  std::string file = std::string(6 * kPage, '\0');
};

TEST_F(BoltReaderTest, UsesTheNewerMetaPage) {
  write_meta(0, 4, 0);
  EXPECT_EQ(read(), "x1y2");
  write_meta(0, 4, 2);
  EXPECT_EQ(read(), "is corrupt at byte 2048: a page has an invalid entry");
}

TEST_F(BoltReaderTest, RefusesATruncatedFile) {
  file.pop_back();
  EXPECT_EQ(read(), "is truncated at byte 3071");
}

TEST_F(BoltReaderTest, RefusesEachKindOfCorruption) {
  struct Change {
    uint64_t offset;
    char byte;
    std::string error;
  };
  for (const Change& change : {Change{kPage + 64, 0, "a meta page has a wrong checksum"},
                               {3 * kPage + 40, 3, "a page is used twice"},
                               {3 * kPage + 40, 6, "the missing page 6"},
                               {4 * kPage, 5, "a page has a wrong number"},
                               {4 * kPage + 8, 16, "a page has a wrong type or size"},
                               {5 * kPage + 12, 1, "a page is too long"},
                               {4 * kPage + 29, 2, "an entry exceeds its page"},
                               {5 * kPage + 32, 'x', "the keys are out of order"}}) {
    const char original = std::exchange(file[change.offset], change.byte);
    EXPECT_TRUE(read().ends_with(change.error)) << read();
    file[change.offset] = original;
  }
}

}  // namespace
}  // namespace greyctl
