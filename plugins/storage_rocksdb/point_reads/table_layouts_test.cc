#include "point_reads/table_layouts.h"

#include <gtest/gtest.h>

namespace grey::rocks {
namespace {

// Each table has 1,000 bytes of data, 100 of filter and 10 of index.
class TableLayoutsTest : public testing::Test {
 protected:
  static constexpr int kLastLevel = 6;

  void add(uint64_t number, int level) {
    rocksdb::TableProperties properties;
    properties.data_size = 1000;
    properties.filter_size = 100;
    properties.index_size = 10;
    rocksdb::LiveFileMetaData& table = tables_.emplace_back();
    table.relative_filename = std::to_string(number) + ".sst";
    table.file_number = number;
    table.level = level;
    layouts_.add("/db/" + table.relative_filename, properties);
  }
  bool skips_filter(const std::string& table) const {
    return layouts_.use_of(table, 1000) == BlockUse::skipped_filter;
  }

  TableLayouts layouts_;
  std::vector<rocksdb::LiveFileMetaData> tables_;
};

TEST_F(TableLayoutsTest, IndexesAndUpperFiltersComeBeforeTheOldestFiltersOfTheLastLevel) {
  add(3, kLastLevel - 1);
  add(2, kLastLevel);
  add(1, kLastLevel);
  layouts_.choose_filters(tables_, kLastLevel, 230);
  EXPECT_FALSE(skips_filter("1.sst"));
  EXPECT_TRUE(skips_filter("2.sst"));

  layouts_.choose_filters(tables_, kLastLevel, 0);
  EXPECT_TRUE(skips_filter("1.sst"));
  EXPECT_FALSE(skips_filter("3.sst"));
  EXPECT_EQ(layouts_.use_of("1.sst", 999), BlockUse::plain_data);
  EXPECT_EQ(layouts_.use_of("1.sst", 1100), BlockUse::other);
}

TEST_F(TableLayoutsTest, SkippingFollowsTheShareOfMissingKeys) {
  add(1, kLastLevel);
  layouts_.choose_filters(tables_, kLastLevel, 0);
  for (int i = 0; i < 10'000; ++i) layouts_.count_lookup(i % 2 == 0);
  EXPECT_FALSE(skips_filter("1.sst"));
  for (int i = 0; i < 10'000; ++i) layouts_.count_lookup(i % 10 != 0);
  EXPECT_TRUE(skips_filter("1.sst"));
}

TEST_F(TableLayoutsTest, ADeletedTableIsForgotten) {
  add(1, kLastLevel);
  rocksdb::TableFileDeletionInfo deletion;
  deletion.file_path = "/db/1.sst";
  layouts_.OnTableFileDeleted(deletion);
  EXPECT_EQ(layouts_.use_of("1.sst", 0), BlockUse::other);
}

}  // namespace
}  // namespace grey::rocks
