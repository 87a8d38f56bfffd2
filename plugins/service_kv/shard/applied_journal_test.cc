// The change journal, as one shard records and trims it.
#include "shard/applied_journal.h"

#include <string>

#include "shard/journal_records.h"
#include "testing/shard_log_fixture.h"

namespace grey::kv {
namespace {

// The parameter makes every engine lookup return would_block.
struct JournalTest : ShardLogTest, ::testing::WithParamInterface<bool> {
  JournalTest() {
    storage.gets_block = GetParam();
    pass(0);
  }

  static JournalId id_of(uint8_t number) { return {number}; }

  // `after` 0 starts the reader.
  void mark(uint8_t reader, uint8_t after, uint8_t point) {
    const JournalMark journal_mark{id_of(reader), id_of(after), journal_limits, 0};
    propose(encode_fence({id_of(point), true, journal_mark}));
    views.clear();
  }

  JournalTable table() {
    JournalTable decoded_table;
    for (const auto& [key, bytes] : records(journal_table_key())) {
      EXPECT_TRUE(decode_journal_table(view_of(bytes), &decoded_table).ok());
    }
    return decoded_table;
  }

  AllItems::Content pieces() { return records(journal_key_after(0).substr(0, 2)); }

  Lines journal() {
    std::string joined;
    uint64_t bytes = 0;
    for (const auto& [key, piece] : pieces()) {
      joined += piece;
      bytes += key.size() + piece.size();
    }
    EXPECT_EQ(bytes, table().stored_bytes());
    std::vector<WriteOp> writes;
    EXPECT_TRUE(decode_journal_writes(view_of(joined), &writes));
    Lines lines;
    for (const WriteOp& each : writes) {
      const std::string key = string_of(each.key).substr(1);
      ValueRecord record;
      const bool is_put = decode_value_record(each.value, &record).ok();
      lines.push_back(is_put ? key + "=" + string_of(record.value) : "erase " + key);
    }
    return lines;
  }

  JournalLimits journal_limits{1 << 30, 3'600'000};
};

INSTANTIATE_TEST_SUITE_P(Lookups, JournalTest, ::testing::Bool());

TEST_P(JournalTest, NothingIsStoredWithoutAReader) {
  write("k", "1");
  mark(1, 7, 8);
  write("k", "2");
  EXPECT_TRUE(pieces().empty());
  EXPECT_TRUE(records(journal_table_key()).empty());
}

TEST_P(JournalTest, EveryKindOfChangeIsRecorded) {
  write("old", "0");
  mark(1, 0, 1);
  write("plain", "1");
  write("brief", "2", 100);
  commit({touch_of("old", 500), erase_of("plain")});
  lock(1, {put_of("prepared", "3")});
  lock(2, {put_of("dropped", "4")});
  resolve({1});
  resolve({2}, Branch::none);
  pass(100);
  sweep_all();
  EXPECT_EQ(journal(),
            (Lines{"plain=1", "brief=2", "old=0", "erase plain", "prepared=3", "erase brief"}));
}

TEST_P(JournalTest, LargeValuesAreSplitIntoSmallRecords) {
  mark(1, 0, 1);
  const std::string large(300'000, 'v');
  const std::string medium(40'000, 'm');
  commit({put_of("a", medium), put_of("b", medium), put_of("c", large), put_of("d", "")});
  EXPECT_EQ(journal(), (Lines{"a=" + medium, "b=" + medium, "c=" + large, "d="}));
  for (const auto& [key, piece] : pieces()) EXPECT_LT(piece.size(), 128U << 10);
}

TEST_P(JournalTest, OnlyAcknowledgedChangesAreTrimmed) {
  mark(1, 0, 1);
  write("k", "1");
  mark(1, 1, 2);
  write("k", "2");
  for (uint8_t lost = 3; lost < 30; ++lost) mark(1, 1, lost);
  EXPECT_EQ(journal(), (Lines{"k=1", "k=2"}));
  write("k", "3");
  mark(1, 29, 30);
  EXPECT_EQ(journal(), (Lines{"k=3"}));
  mark(1, 1, 31);
  EXPECT_EQ(table().readers.at(0).points.back().id, id_of(30));
}

TEST_P(JournalTest, TheSlowestReaderDecidesWhatIsKept) {
  mark(1, 0, 1);
  write("k", "1");
  mark(2, 0, 2);
  write("k", "2");
  mark(2, 2, 3);
  mark(2, 3, 4);
  EXPECT_EQ(journal(), (Lines{"k=1", "k=2"}));
  propose(encode_journal_close(id_of(1)));
  write("k", "3");
  EXPECT_EQ(journal(), (Lines{"k=3"}));
  propose(encode_journal_close(kNoJournalId));
  EXPECT_TRUE(pieces().empty());
  EXPECT_TRUE(records(journal_table_key()).empty());
}

TEST_P(JournalTest, AFurtherReaderDisplacesNone) {
  for (uint8_t reader = 1; reader <= kMaxJournalReaders + 1; ++reader) mark(reader, 0, reader);
  EXPECT_NE(table().find(id_of(1)), nullptr);
  EXPECT_EQ(table().find(id_of(kMaxJournalReaders + 1)), nullptr);
}

TEST_P(JournalTest, OverflowDropsTheReaderAndRefusesNoWrite) {
  journal_limits.bytes = 1000;
  mark(1, 0, 1);
  for (int i = 0; i < 20; ++i) {
    EXPECT_EQ(write("k", std::string(100, 'v')), KvCode::ok);
    EXPECT_LT(table().stored_bytes(), 1200U);
  }
  EXPECT_TRUE(table().readers.empty());
  EXPECT_TRUE(pieces().empty());
}

TEST_P(JournalTest, AnAbsentReaderAndARecoveryEndTheJournal) {
  mark(1, 0, 1);
  write("k", "1");
  now_ms += journal_limits.retention_ms + 1;
  write("k", "2");
  EXPECT_TRUE(pieces().empty());
  mark(1, 0, 2);
  write("k", "3");
  term = floor_term_of(1);
  write("k", "4");
  EXPECT_TRUE(pieces().empty());
  EXPECT_TRUE(table().readers.empty());
}

TEST_P(JournalTest, ACommitWithoutLocalWritesCountsAsAChange) {
  mark(1, 0, 1);
  pass(10);
  EXPECT_EQ(table().last_change, 0U);
  commit({get_of("k")});
  EXPECT_EQ(table().last_change, index);
}

}  // namespace
}  // namespace grey::kv
