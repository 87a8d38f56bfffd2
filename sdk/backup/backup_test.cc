#include <gtest/gtest.h>

#include "grey/backup/part.h"
#include "grey/backup/reader.h"
#include "grey/backup/staleness.h"
#include "grey/backup/writer.h"
#include "grey/glue/bytes.h"

namespace grey::backup {
namespace {

struct Kept final : ReaderHandler {
  bool heading(const Heading& found) override {
    header = found;
    return true;
  }
  bool part(ByteView packed) override {
    Part part;
    unpacked = unpack_part(packed, &part) && unpacked;
    for (const Item& item : part.items) {
      items.push_back(std::to_string(part.shard) + " " + string_of(item.key) + "=" +
                      string_of(item.value) + "@" + std::to_string(item.revision) + "+" +
                      std::to_string(item.ttl_ms));
    }
    return !refuses;
  }
  bool end_of_shard(uint32_t, const Totals&) override { return true; }
  bool end(const Totals& found) override {
    totals = found;
    complete = true;
    return true;
  }
  Heading header;
  std::vector<std::string> items;
  Totals totals;
  bool unpacked = true;
  bool complete = false;
  bool refuses = false;
};

std::string packed(uint32_t shard, std::string_view key, std::string_view value) {
  PartBuilder builder;
  builder.add({view_of(key), view_of(value), 7, 30});
  return builder.pack(shard).value();
}

std::string example() {
  Heading heading;
  heading.id.fill(1);
  heading.version = "1.2.3";
  heading.shards = 2;
  heading.highest_index = 99;
  Writer writer;
  std::string file = writer.begin(heading);
  const std::string first = packed(1, "a", std::string(1000, 'x')), second = packed(0, "b", "");
  file += writer.part(view_of(first)) + first;
  file += writer.part(view_of(second)) + second;
  file += writer.end_of_shard(0, {1, 1});
  file += writer.end_of_shard(1, {1, 1001});
  return file += writer.end({2, 1002});
}

// Whether it is taken, and then what is wrong with it.
std::string read(const std::string& file, size_t step, Kept* kept) {
  Reader reader(kept);
  for (size_t at = 0; at < file.size(); at += step) {
    if (!reader.feed(view_of(std::string_view(file).substr(at, step)))) return reader.error();
  }
  return reader.finish() ? "good" : reader.error();
}

TEST(BackupTest, ComesBackAsItWas) {
  for (const size_t step : {size_t{1}, size_t{7}, size_t{100'000}}) {
    Kept kept;
    EXPECT_EQ(read(example(), step, &kept), "good");
    EXPECT_TRUE(kept.complete && kept.unpacked);
    EXPECT_EQ(kept.header.version, "1.2.3");
    EXPECT_EQ(kept.header.highest_index, 99u);
    const std::string first = "1 a=" + std::string(1000, 'x') + "@7+30";
    EXPECT_EQ(kept.items, (std::vector<std::string>{first, "0 b=@7+30"}));
    EXPECT_EQ(kept.totals, (Totals{2, 1002}));
  }
}

TEST(BackupTest, EachFlippedBitIsFound) {
  const std::string good = example();
  for (size_t bit = 0; bit < good.size() * 8; ++bit) {
    std::string bad = good;
    bad[bit / 8] = static_cast<char>(bad[bit / 8] ^ (1 << bit % 8));
    Kept kept;
    ASSERT_NE(read(bad, 100'000, &kept), "good") << bit;
    ASSERT_FALSE(kept.complete) << bit;
  }
}

TEST(BackupTest, WhatIsCutShortOrTooLongIsFound) {
  const std::string good = example();
  for (size_t size = 0; size < good.size(); ++size) {
    Kept kept;
    const std::string error = read(good.substr(0, size), 100'000, &kept);
    ASSERT_NE(error.find(std::to_string(size)), std::string::npos) << error;
    ASSERT_FALSE(kept.complete);
  }
  Kept kept;
  EXPECT_NE(read(good + "x", 100'000, &kept).find("trailing data"), std::string::npos);
}

TEST(BackupTest, ForeignFilesAndNewerOnesAreToldApart) {
  Kept kept;
  EXPECT_EQ(read("PK\3\4 something else", 100, &kept), "is not a Grey Distributed backup");
  std::string newer = example();
  newer[8] = 6;
  EXPECT_NE(read(newer, 100, &kept).find("has format 6"), std::string::npos);
}

TEST(BackupTest, AMissingShardIsFound) {
  Heading heading;
  heading.shards = 2;
  Writer writer;
  std::string file = writer.begin(heading);
  file += writer.end_of_shard(0, {});
  file += writer.end(Totals{});
  Kept kept;
  EXPECT_NE(read(file, 100, &kept).find("a shard is missing"), std::string::npos);
}

TEST(BackupTest, TheHandlerMayEndIt) {
  Kept kept;
  kept.refuses = true;
  EXPECT_EQ(read(example(), 100'000, &kept), "");
  EXPECT_EQ(kept.items.size(), 1u);
}

TEST(BackupTest, APartThatIsNoneIsRefused) {
  Part part;
  EXPECT_FALSE(unpack_part(view_of("short"), &part));
  std::string bytes = packed(0, "key", "value");
  for (size_t i = 0; i < bytes.size(); ++i) {
    std::string bad = bytes.substr(0, i);
    EXPECT_FALSE(unpack_part(view_of(bad), &part)) << i;
  }
}

TEST(Backup, AccessRulesTakeAFormatThatOlderReleasesRefuse) {
  for (const bool stale : {false, true}) {
    Heading heading;
    heading.shards = 1;
    heading.access_rules = "rules";
    if (stale) heading.stale = Staleness{{{"node-1", 5, 2}}, {}, {}};
    const std::string bytes = Writer().begin(heading);
    EXPECT_EQ(bytes[8], 3);
    Kept kept;
    EXPECT_TRUE(Reader(&kept).feed(view_of(bytes)));
    EXPECT_EQ(kept.header.access_rules, "rules");
    EXPECT_EQ(kept.header.stale.has_value(), stale);
  }
}

TEST(Backup, OnlyPartialTransactionsMoveAStaleBackupToFormat3) {
  Heading heading;
  heading.shards = 1;
  heading.stale = Staleness{{{"node-1", 5, 2}}, {}, {}};
  EXPECT_EQ(Writer().begin(heading)[8], 2);
  heading.stale->partial_count = 12;
  heading.stale->partial = {{"1-7", 3, "a\n\"\xff"}, {"2-9", 0, ""}};
  const std::string bytes = Writer().begin(heading);
  EXPECT_EQ(bytes[8], 3);
  Kept kept;
  ASSERT_TRUE(Reader(&kept).feed(view_of(bytes)));
  const Staleness& read = kept.header.stale.value();
  EXPECT_EQ(read.partial_count, 12U);
  ASSERT_EQ(read.partial.size(), 2U);
  EXPECT_EQ(transaction_text(read.partial[0]), R"(transaction 1-7 in shard 3, key "a%0A%22%FF")");
  EXPECT_EQ(transaction_text(read.partial[1]), "transaction 2-9 in shard 0");

  heading.stale->partial_count = 1;
  EXPECT_FALSE(Reader(&kept).feed(view_of(Writer().begin(heading)))) << "lists more than it counts";
}

}  // namespace
}  // namespace grey::backup
