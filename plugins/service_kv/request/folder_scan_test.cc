#include "request/folder_scan.h"

#include <gtest/gtest.h>

#include <map>
#include <optional>

#include "grey/common/keyspace_names.h"

namespace grey::kv {
namespace {

// The parameter is the direction.
struct FolderScanTest : ::testing::TestWithParam<bool> {
  using Names = std::vector<std::string>;

  FolderScanTest() {
    arguments.limit = 1000;
    arguments.max_bytes = 64 << 10;
    arguments.reverse = GetParam();
    arguments.start = view_of("\x01");
    arguments.end = view_of("\x02");
    arguments.separator = view_of("/");
  }

  void store(const std::string& key, size_t value_bytes = 1, bool has_expired = false) {
    const std::string value(value_bytes, 'v');
    const ValueRecord record{7, has_expired ? 1U : 0U, view_of(value)};
    std::vector<uint8_t> bytes(record.encoded_bytes());
    encode_value_record(record, bytes.data());
    content["\x01" + key] = Buffer::copy_of(ByteView{bytes.data(), bytes.size()});
  }
  void fill(const std::string& prefix, int keys, size_t value_bytes = 1, bool has_expired = false) {
    for (int i = 0; i < keys; ++i) store(prefix + std::to_string(i), value_bytes, has_expired);
  }
  // The entries of one page in ascending order, with the size of each value.
  Names list(uint64_t now_ns = 0) {
    scan.emplace(encode_scan_arguments(arguments), 0, 2'000'000'000);
    while (status.ok() && !scan->is_complete(now_ns)) serve(scan->next_read(0));
    encoded = scan->page();
    result = {};
    EXPECT_TRUE(decode_scan_page(encoded.view(), &result));
    Names names;
    for (const KvItem& item : result.items) {
      names.push_back(string_of(item.key));
      if (item.value.size != 0) names.back() += "=" + std::to_string(item.value.size);
    }
    if (GetParam()) std::ranges::reverse(names);
    return names;
  }
  void serve(const ScanRequest& request) {
    std::vector<ScanItem> items;
    for (const auto& [key, record] : content) {
      if (key < text_of(request.start) || key >= text_of(request.end)) continue;
      const size_t head = request.value_head != 0 ? request.value_head : record.size();
      items.push_back({view_of(key), view_of(text_of(record.view()).substr(0, head))});
    }
    if (request.reverse != 0) std::ranges::reverse(items);
    const bool more = items.size() > request.max_items;
    if (more) items.resize(request.max_items);
    ++reads;
    records += items.size();
    for (const ScanItem& item : items) read_bytes += item.value.size;
    status = scan->take(items, more, {[](ByteView, uint64_t) { return 0U; }, true});
  }

  std::map<std::string, Buffer> content;
  ScanArguments arguments;
  std::optional<FolderScan> scan;
  Status status = ok_status();
  Buffer encoded;
  ScanPage result;
  uint64_t reads = 0;
  uint64_t records = 0;
  uint64_t read_bytes = 0;
};

TEST_P(FolderScanTest, SmallFoldersShareReads) {
  for (int i = 0; i < 500; ++i) fill(std::to_string(i) + "/", 3);
  EXPECT_EQ(list().size(), 500U);
  EXPECT_FALSE(result.more);
  EXPECT_LE(reads, 8U);
}

TEST_P(FolderScanTest, ALargeFolderCostsOneShortRead) {
  for (int i = 0; i < 20; ++i) fill(std::to_string(i) + "/", 300);
  EXPECT_EQ(list().size(), 20U);
  EXPECT_LE(reads, 21U);
  EXPECT_LE(records, 20U * 5);
}

TEST_P(FolderScanTest, ValuesInFoldersAreNotCopied) {
  for (int i = 0; i < 10; ++i) fill(std::to_string(i) + "/", 10, 20'000);
  EXPECT_EQ(list().size(), 10U);
  EXPECT_LT(read_bytes, 20'000U);
}

TEST_P(FolderScanTest, OnlyAVisibleKeyMakesAFolder) {
  fill("expired/", 50, 1, true);
  fill("live/", 50, 1, true);
  store("live/3");
  fill(keyspace_root("a"), 5000);
  EXPECT_EQ(list(), Names{"live/"});
  EXPECT_LT(records, 1200U);
}

TEST_P(FolderScanTest, KeysBesideFoldersHaveTheirWholeValues) {
  store("a", 493);
  store("a/", 5000);
  store("a0", 494);
  fill("b/", 30, 100'000);
  store("c", 9000);
  EXPECT_EQ(list(), (Names{"a=493", "a/", "a0=494", "b/", "c=9000"}));
  arguments.keys_only = true;
  EXPECT_EQ(list(), (Names{"a", "a/", "a0", "b/", "c"}));
}

TEST_P(FolderScanTest, AValueBeyondThePageIsWithheld) {
  store("a", 100'000);
  EXPECT_EQ(list(), Names{"a"});
  EXPECT_TRUE(result.withheld);
  arguments.whole = true;
  EXPECT_EQ(list(), Names{"a=100000"});
  EXPECT_FALSE(result.withheld);
}

TEST_P(FolderScanTest, ASlowScanEndsAtItsFirstEntry) {
  for (const char* folder : {"a/", "d/"}) fill(folder, 10, 1, true);
  for (const char* folder : {"b/", "c/"}) fill(folder, 300);
  EXPECT_EQ(list(400'000'000).size(), 2U);
  EXPECT_EQ(list(500'000'000), Names{GetParam() ? "c/" : "b/"});
  EXPECT_TRUE(result.more);
}

TEST_P(FolderScanTest, AFolderMayEndTheKeys) {
  arguments.separator = view_of("\xff");
  fill("\xff", 30);
  EXPECT_EQ(list(), Names{"\xff"});
  EXPECT_FALSE(result.more);
}

TEST_P(FolderScanTest, AnUnreadableEntryFailsTheScan) {
  content["\x01x/y"] = Buffer::copy_of(view_of("\x01"));
  list();
  EXPECT_FALSE(status.ok());
}

INSTANTIATE_TEST_SUITE_P(Directions, FolderScanTest, ::testing::Bool());

}  // namespace
}  // namespace grey::kv
