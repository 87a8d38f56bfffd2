#include "backup/restoring/part_merger.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <set>
#include <string>

#include "grey/glue/bytes.h"
#include "grey/testkit/service.h"

namespace grey::kv {
namespace {

constexpr int kMergedKeys = 3000;

struct MergedFile final : testkit::Service<OfflineInput>, MergedItems {
  // With parts of 40 items.
  explicit MergedFile(uint32_t sources) {
    std::vector<std::set<std::string>> keys(sources);
    for (int number = 0; number < kMergedKeys; ++number) {
      const std::string key = "key/" + std::to_string(number);
      keys[shard_of(view_of(key), sources)].insert(key);
    }
    for (uint32_t source = 0; source < sources; ++source) {
      backup::PartBuilder part;
      for (const std::string& key : keys[source]) {
        part.add({view_of(key), view_of(key), 1, 0});
        if (part.items() == 40 || key == *keys[source].rbegin()) {
          append(std::exchange(part, {}).pack(source).value_or(""));
        }
      }
    }
  }

  void append(const std::string& packed) {
    backup::Part part;
    ASSERT_TRUE(backup::unpack_part(view_of(packed), &part));
    merger.note_part(bytes.size(), view_of(packed), part);
    bytes += packed;
  }

  Status read_at(uint64_t offset, uint8_t* into, uint64_t size) noexcept override {
    std::ranges::copy(bytes.substr(offset, size), into);
    read_bytes += size;
    return ok_status();
  }
  Status add(uint32_t shard, const backup::Item& item) override {
    EXPECT_FALSE(ended.contains(shard));
    EXPECT_EQ(text_of(item.key), text_of(item.value));
    shards[shard].push_back(string_of(item.key));
    return ok_status();
  }
  Status end_shards() override {
    for (const auto& [shard, keys] : shards) ended.insert(shard);
    return ok_status();
  }
  void progress(double part) override { reached = part; }

  std::string bytes;
  PartMerger merger{this};
  std::map<uint32_t, std::vector<std::string>> shards;
  std::set<uint32_t> ended;
  uint64_t read_bytes = 0;
  double reached = 0;
};

TEST(PartMerger, EachShardGetsItsKeysOnceAndInOrder) {
  const std::pair<uint32_t, uint32_t> counts[] = {{8, 8}, {8, 3}, {5, 7}, {32, 1}, {1, 100}};
  for (const auto& [sources, shards] : counts) {
    MergedFile file(sources);
    ASSERT_TRUE(file.merger.merge(std::vector<bool>(shards, true), 64, &file).ok());
    std::set<std::string> all;
    for (const auto& [shard, keys] : file.shards) {
      EXPECT_TRUE(std::ranges::is_sorted(keys)) << sources << " to " << shards;
      for (const std::string& key : keys) {
        EXPECT_EQ(shard_of(view_of(key), shards), shard);
        EXPECT_TRUE(all.insert(key).second);
      }
    }
    EXPECT_EQ(all.size(), size_t{kMergedKeys});
    EXPECT_LE(file.read_bytes, 3 * file.bytes.size());
    EXPECT_EQ(file.reached, 1);
  }
}

TEST(PartMerger, ReadsOnlyTheSourcesOfWantedShards) {
  MergedFile file(4);
  ASSERT_TRUE(file.merger.merge({false, true, false, false}, 64, &file).ok());
  EXPECT_EQ(file.ended, std::set<uint32_t>{1});
  EXPECT_LT(file.read_bytes, file.bytes.size() / 3);
}

TEST(PartMerger, LosesNoKeyOfMoreSourcesThanItMerges) {
  MergedFile file(PartMerger::kMaxSources + 50);
  ASSERT_TRUE(file.merger.merge({true}, 64, &file).ok());
  EXPECT_EQ(file.shards[0].size(), size_t{kMergedKeys});
}

TEST(PartMerger, NoticesThatTheFileHasChanged) {
  MergedFile file(2);
  file.bytes.back() ^= 1;
  EXPECT_EQ(file.merger.merge({true, true}, 64, &file).code, StatusCode::corruption);
}

}  // namespace
}  // namespace grey::kv
