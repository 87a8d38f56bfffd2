#include "snapshot_view.h"

#include <gtest/gtest.h>

#include <sstream>

#include "grey/backup/part.h"
#include "grey/backup/writer.h"
#include "verbs/verbs.h"

namespace greyctl {
namespace {

using grey::backup::Totals;

// Shards of the same size, several read at a time, as a node sends them.
TEST(SnapshotViewTest, APartThatCannotBeDecompressedIsCorruptDespiteItsChecksum) {
  grey::backup::Writer writer;
  grey::backup::Heading heading;
  heading.shards = 1;
  std::string packed = grey::backup::PartBuilder().pack(0).value();
  packed.pop_back();
  SnapshotView view;
  ASSERT_TRUE(view.feed(writer.begin(heading)));
  const grey::ByteView bytes{reinterpret_cast<const uint8_t*>(packed.data()), packed.size()};
  EXPECT_FALSE(view.feed(writer.part(bytes) + packed));
  EXPECT_NE(view.error().find("cannot be decompressed"), std::string::npos);
}

TEST(SnapshotViewTest, ProgressGoesByBytesAndNotByShardsThatHaveEnded) {
  constexpr uint32_t kShards = 16, kPages = 10, kAtOnce = 8;
  grey::backup::Writer writer;
  SnapshotView view;
  grey::backup::Heading heading;
  heading.shards = kShards;
  ASSERT_TRUE(view.feed(writer.begin(heading)));
  EXPECT_LT(view.part(), 0) << "nobody knows yet";
  const std::string value(1000, 'v');
  double before = 0;
  for (uint32_t first = 0; first < kShards; first += kAtOnce) {
    for (uint32_t page = 0; page < kPages; ++page) {
      for (uint32_t shard = first; shard < first + kAtOnce; ++shard) {
        grey::backup::PartBuilder part;
        const std::string key = std::to_string(page);
        part.add({{reinterpret_cast<const uint8_t*>(key.data()), key.size()},
                  {reinterpret_cast<const uint8_t*>(value.data()), value.size()},
                  1,
                  0});
        const std::string packed = part.pack(shard).value();
        ASSERT_TRUE(view.feed(
            writer.part({reinterpret_cast<const uint8_t*>(packed.data()), packed.size()})));
        ASSERT_TRUE(view.feed(packed));
        if (first == 0) continue;
        EXPECT_GE(view.part(), before);
        EXPECT_LT(view.part() - before, 0.02) << "it jumps";
        before = view.part();
      }
    }
    for (uint32_t shard = first; shard < first + kAtOnce; ++shard) {
      ASSERT_TRUE(view.feed(writer.end_of_shard(shard, {kPages, kPages * (value.size() + 1)})));
    }
    before = view.part();
    EXPECT_DOUBLE_EQ(before, first == 0 ? 0.5 : 1);
  }
}

std::string printed_summary(const std::string& access_rules, const std::string& format,
                            std::optional<grey::backup::Staleness> stale = std::nullopt) {
  grey::backup::Heading heading;
  heading.shards = 1;
  heading.access_rules = access_rules;
  heading.stale = std::move(stale);
  SnapshotView view;
  EXPECT_TRUE(view.feed(grey::backup::Writer().begin(heading)));
  std::stringstream stream;
  const Environment environment{stream, stream, stream, false, [](const char*) { return nullptr; }};
  const Arguments arguments =
      parse_arguments(all_commands(), {"snapshot", "inspect", "file", "-o", format});
  Context context(arguments, environment);
  view.print(context, "file");
  return stream.str();
}

TEST(SnapshotViewTest, ReportsWhetherTheBackupHasAccessRules) {
  EXPECT_NE(printed_summary("rules", "table").find("\nAccess "), std::string::npos);
  EXPECT_EQ(printed_summary("", "table").find("\nAccess "), std::string::npos);
  EXPECT_NE(printed_summary("rules", "json").find("\"access_rules\":true"), std::string::npos);
  EXPECT_NE(printed_summary("", "json").find("\"access_rules\":false"), std::string::npos);
}

TEST(SnapshotViewTest, ListsTransactionsThatMayBePartial) {
  const grey::backup::Staleness stale{{{"node-1", 0, 0}}, {}, {}, 12, {{"1-7", 3, "\x1b\xff"}}};
  const std::string text = printed_summary("", "table", stale);
  for (const char* part : {"may be partial: 12.", "cannot be detected",
                           R"(transaction 1-7 in shard 3, key "%1B%FF")"}) {
    EXPECT_NE(text.find(part), std::string::npos) << text;
  }
  const std::string json = printed_summary("", "json", stale);
  for (const char* part :
       {R"("partial_transaction_count":12)", R"([{"id":"1-7","shard":3,"key_base64":"G/8="}])"}) {
    EXPECT_NE(json.find(part), std::string::npos) << json;
  }
}

}  // namespace
}  // namespace greyctl
