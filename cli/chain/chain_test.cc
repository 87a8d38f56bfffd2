// The external sort, and the merge of a base with increments.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <random>

#include "chain/byte_views.h"
#include "chain/chain_merge.h"
#include "failure.h"
#include "grey/backup/slots.h"

namespace greyctl {
namespace {

namespace backup = grey::backup;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::ThrowsMessage;

ScratchFactory test_scratch() {
  return scratch_files(::testing::TempDir());
}

// The smallest budget gives more runs than one merge takes.
TEST(ExternalSortTest, IsStableAtAnyMemoryBudget) {
  for (const size_t memory_bytes : {size_t{1}, size_t{5'000}, size_t{1} << 26}) {
    std::mt19937 random(memory_bytes);
    std::vector<std::pair<std::string, std::string>> expected;
    ExternalSort sort(test_scratch(), memory_bytes);
    for (int i = 0; i < 2'000; ++i) {
      const std::string key(random() % 3, static_cast<char>(random() % 256));
      const std::string value = std::to_string(i) + std::string(i % 500 == 0 ? 300'000 : 0, 'v');
      sort.add(key, value);
      expected.emplace_back(key, value);
    }
    std::ranges::stable_sort(expected, {}, [](const auto& record) { return record.first; });
    for (const RecordSource& records : {sort.read(), sort.read(), sort.finish()}) {
      std::vector<std::pair<std::string, std::string>> sorted;
      while (const auto record = records->next()) sorted.emplace_back(record->key, record->value);
      EXPECT_TRUE(sorted == expected) << memory_bytes;
    }
  }
}

TEST(ExternalSortTest, AnUnusableDirectoryIsNamed) {
  ExternalSort sort(scratch_files("/nonexistent"), 1);
  sort.add("a", "");
  EXPECT_THAT([&] { sort.add("b", ""); }, ThrowsMessage<Failure>(HasSubstr("/nonexistent")));
}

struct Key {
  std::string key;
  std::string value;
  uint64_t revision = 1;
  uint64_t ttl_ms = 0;
};

// Its id is the first shard's `through`, and it follows the file with the id `after`.
std::string file_of_shards(bool is_base, const std::vector<backup::LinkShard>& shards,
                           const std::vector<Key>& keys) {
  backup::Heading heading;
  heading.id = {static_cast<uint8_t>(shards[0].through)};
  heading.shards = static_cast<uint32_t>(shards.size());
  heading.link = {is_base, {static_cast<uint8_t>(shards[0].after)}, shards};
  backup::Writer writer;
  std::string file = writer.begin(heading);
  backup::Totals all;
  for (uint32_t shard = 0; shard < shards.size(); ++shard) {
    const uint32_t end =
        shard + 1 < shards.size() ? shards[shard + 1].first_slot : backup::kSlotCount;
    backup::Totals totals;
    for (const Key& each : keys) {
      const uint32_t slot = backup::key_slot(to_view(each.key));
      if (slot < shards[shard].first_slot || slot >= end) continue;
      backup::PartBuilder part;
      part.add({to_view(each.key), to_view(each.value), each.revision, each.ttl_ms});
      const std::string packed = part.pack(shard).value_or("");
      file += writer.part(to_view(packed)) + packed;
      totals = {totals.items + 1, totals.bytes + part.bytes()};
    }
    file += writer.end_of_shard(shard, totals);
    all = {all.items + totals.items, all.bytes + totals.bytes};
  }
  return file + writer.end(all);
}

std::string link_file(bool is_base, backup::LinkShard range, const std::vector<Key>& keys) {
  return file_of_shards(is_base, {range}, keys);
}

struct Listing final : backup::ReaderHandler {
  virtual ~Listing() = default;
  bool heading(const backup::Heading& /*heading*/) override { return true; }
  bool part(grey::ByteView packed) override {
    backup::Part unpacked;
    EXPECT_TRUE(backup::unpack_part(packed, &unpacked));
    for (const backup::Item& item : unpacked.items) {
      lines.push_back(std::string(to_text(item.key)) + "=" + std::string(to_text(item.value)) +
                      (item.ttl_ms == 0 ? "" : " for " + std::to_string(item.ttl_ms)));
    }
    return true;
  }
  bool end_of_shard(uint32_t /*shard*/, const backup::Totals& /*totals*/) override { return true; }
  bool end(const backup::Totals& /*totals*/) override { return true; }

  std::vector<std::string> lines;
};

std::vector<std::string> merged(const std::vector<std::string>& files) {
  Listing listing;
  backup::Reader reader(&listing);
  ChainMerge merge(test_scratch(), [&](std::string_view out) { reader.feed(to_view(out)); });
  for (const std::string& file : files) {
    merge.feed(file);
    merge.end_file();
  }
  EXPECT_TRUE(reader.finish()) << reader.error();
  return listing.lines;
}

TEST(ChainMergeTest, TheLastChangeOfEachKeyWins) {
  const std::string large(5'000, 'v');
  EXPECT_THAT(merged({link_file(false, {1, 3, 0}, {{"z", "1"}, {"b", "", 0}, {"c", "2"}}),
                      link_file(false, {3, 5, 0}, {{"c", large}, {"a", "3"}, {"z", "", 0}}),
                      link_file(true, {0, 2, 0}, {{"b", "0"}, {"c", "0"}, {"d", "0"}})}),
              ElementsAre("a=3", "c=" + large, "d=0"));
}

TEST(ChainMergeTest, TtlsAgeWithTheShardsTimeAndLeasesDoNot) {
  const std::string base = link_file(true, {0, 2, 100},
                                     {{"expired", "", 1, 500},
                                      {"leased", "", 1, backup::kLeasedItem | 50},
                                      {"timed", "", 1, 800}});
  EXPECT_THAT(merged({base}), ElementsAre("expired= for 400", "leased= for 50", "timed= for 700"));
  EXPECT_THAT(merged({link_file(false, {2, 3, 500}, {}), base}),
              ElementsAre("leased= for 50", "timed= for 300"));
}

// The slots of "b" and "c" are below 8192, and those of "a" and "d" above.
TEST(ChainMergeTest, KeysAgeWithTheChildThatHasTheirSlot) {
  EXPECT_THAT(
      merged({link_file(false, {1, 3, 0}, {{"a", "1"}, {"b", "1"}}),
              file_of_shards(false, {{3, 5, 200, 0}, {3, 9, 700, 8192}}, {{"a", "2"}}),
              link_file(true, {0, 2, 100}, {{"a", "0"}, {"c", "", 1, 900}, {"d", "", 1, 900}})}),
      ElementsAre("a=2", "b=1", "c= for 700", "d= for 200"));
}

TEST(ChainMergeTest, TheBaseMayHaveMoreShardsThanTheFirstIncrement) {
  EXPECT_THAT(merged({link_file(false, {1, 3, 0}, {{"a", "1"}, {"b", "1"}, {"d", "1"}}),
                      file_of_shards(false, {{3, 6, 0, 0}, {3, 9, 0, 8192}}, {{"d", "", 0}}),
                      file_of_shards(true, {{0, 4, 0, 0}, {0, 8, 0, 8192}},
                                     {{"a", "1"}, {"b", "1"}, {"c", "0"}, {"d", "1"}})}),
              ElementsAre("b=1", "c=0", "a=1"));
}

TEST(ChainMergeTest, FilesThatDoNotFitAreRefused) {
  const std::string base = link_file(true, {0, 4, 0}, {});
  const std::string first = link_file(false, {3, 5, 0}, {{"k", "v"}});
  std::string flipped = first;
  flipped[flipped.size() / 2] ^= 1;
  const std::pair<std::vector<std::string>, const char*> cases[] = {
      {{first, link_file(false, {6, 7, 0}, {}), base}, "missing or out of order"},
      {{link_file(false, {5, 6, 0}, {}), base}, "after the full backup are missing"},
      {{link_file(false, {1, 3, 0}, {}), base}, "older than its full backup"},
      {{first.substr(0, first.size() - 1), base}, "truncated"},
      {{first, file_of_shards(false, {{5, 7, 0, 0}, {6, 7, 0, 99}}, {}), base}, "99 are missing"},
      {{flipped, base}, "corrupt"},
      {{base, first}, "follows its full backup"}};
  for (const auto& each : cases) {
    EXPECT_THAT([&] { merged(each.first); }, ThrowsMessage<Failure>(HasSubstr(each.second)));
  }
}

TEST(ChainMergeTest, AnOrdinaryReaderRefusesTheFilesOfAChain) {
  Listing listing;
  backup::Reader reader(&listing);
  EXPECT_FALSE(reader.feed(to_view(link_file(true, {0, 4, 0}, {{"k", "v"}}))));
  EXPECT_THAT(reader.error(), HasSubstr("greyctl backup fetch"));
}

}  // namespace
}  // namespace greyctl
