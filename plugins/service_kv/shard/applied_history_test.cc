// The watch history, as one shard records and trims it.
#include <map>
#include <random>

#include "testing/shard_log_fixture.h"

namespace grey::kv {
namespace {

// The parameter makes every engine lookup return would_block.
struct HistoryTest : ShardLogTest, ::testing::WithParamInterface<bool> {
  HistoryTest() {
    storage.gets_block = GetParam();
    pass(0);
  }

  const HistoryTable& table() { return machine->history().table(); }
  AllItems::Content pieces() { return records(history_piece_key(0, 0).substr(0, 2)); }
  uint64_t stored_bytes() {
    uint64_t bytes = 0;
    for (const auto& [key, piece] : pieces()) bytes += key.size() + piece.size();
    return bytes;
  }
};

INSTANTIATE_TEST_SUITE_P(Lookups, HistoryTest, ::testing::Bool());

TEST_P(HistoryTest, OnlyChangesInAnAreaAreRecorded) {
  write("a/early", "1");
  EXPECT_TRUE(records(history_table_key()).empty());
  open_area("a/");
  write("a/k", "1");
  write("b/k", "1");
  remove("a/missing");
  propose(encode_command({.condition = KvCondition::missing, .key = view_of("a/k")}));
  commit({put_of("a/k", "2"), put_of("a/k", "3"), put_of("b/k", "2"), erase_of("a/early")});
  commit({put_of("a/brief", "1"), erase_of("a/brief")});
  remove("a/k");
  EXPECT_EQ(history("a/"), (Lines{"a/k=1", "erase a/early, a/k=3", "erase a/k"}));
  EXPECT_EQ(decoded(stored_sets("a/").back()).events.at(0).revision, index);
}

TEST_P(HistoryTest, EveryKindOfPutReportsTheExpiryOfTheOldValueFirst) {
  for (const char* key : {"plain", "txn", "commit", "resolve", "swept"}) write(key, "old", 100);
  open_area("");
  pass(100);
  write("plain", "new");
  propose(encode_txn({{}, {put_of("txn", "new")}, {}}));
  commit({put_of("commit", "new")});
  lock(1, {put_of("resolve", "new")});
  resolve({1});
  sweep_all();
  EXPECT_EQ(history(""),
            (Lines{"expired plain, plain=new", "expired txn, txn=new", "expired commit, commit=new",
                   "expired resolve, resolve=new", "expired swept"}));
}

TEST_P(HistoryTest, TheRevisionsOfAKeyDoNotFallWhenASweepMeetsAPreparedPut) {
  write("k", "old", 100);
  open_area("");
  pass(100);
  lock(1, {put_of("k", "new")});
  sweep(find_due());
  resolve({1});
  std::vector<uint64_t> seen;
  for (const std::string& bytes : stored_sets("")) {
    const ChangeSet set = decoded(bytes);
    for (const KvEvent& event : set.events) seen.push_back(event.revision);
  }
  ASSERT_EQ(seen.size(), 2U);
  EXPECT_LE(seen[0], seen[1]);
}

TEST_P(HistoryTest, ATouchIsNotAnEvent) {
  open_area("");
  write("k", "1", 500);
  commit({touch_of("k", 900)});
  lock(1, {touch_of("k", 0)});
  resolve({1});
  ASSERT_EQ(history(""), Lines{"k=1"});
  EXPECT_EQ(decoded(stored_sets("").front()).events.at(0).ttl_ms, 500U);
}

TEST_P(HistoryTest, EachResolvedTransactionIsOneChangeSet) {
  open_area("");
  lock(1, {put_of("a", "1"), put_of("b", "1")});
  lock(2, {put_of("c", "2")});
  lock(3, {put_of("dropped", "3")});
  EXPECT_TRUE(history("").empty());
  resolve({3}, Branch::none);
  resolve({2, 1, 3});
  TxnPart home = part_of(CommandType::commit, 4, {put_of("d", "4")});
  home.participants = {{5, 9}, {6, 9}};
  propose(encode_txn_part(home));
  commit({put_of("e", "5")});
  ASSERT_EQ(history(""), (Lines{"c=2", "a=1, b=1", "d=4", "e=5"}));
  std::vector<std::pair<uint32_t, uint64_t>> origins;
  for (const std::string& bytes : stored_sets("")) {
    origins.emplace_back(decoded(bytes).origin.shards, decoded(bytes).origin.id.birth);
  }
  EXPECT_EQ(origins, (decltype(origins){{3, 2}, {3, 1}, {3, 4}, {0, 0}}));
}

TEST_P(HistoryTest, ALargeValueIsStoredInPiecesEvenBeyondTheLimit) {
  limits.bytes = 1024;
  open_area("");
  const std::string large = std::string(3 * kHistoryPieceBytes, 'x') + "end";
  write("k", large);
  EXPECT_EQ(pieces().size(), 4U);
  EXPECT_TRUE(history("") == Lines{"k=" + large});
  write("k", "small");
  EXPECT_EQ(pieces().size(), 1U);
}

TEST_P(HistoryTest, TrimmingBySizeKeepsTheNewestEventsWithoutAGap) {
  limits.bytes = 8000;
  open_area("");
  for (int i = 0; i < 500; ++i) {
    write("k", std::to_string(i));
    ASSERT_LE(stored_bytes(), limits.bytes);
  }
  EXPECT_GT(stored_bytes(), limits.bytes * 3 / 4);
  const Lines kept = history("");
  EXPECT_EQ(kept.front(), "k=" + std::to_string(500 - kept.size()));
  EXPECT_EQ(table().find("")->complete_after, history_position(index - kept.size(), 0));
}

TEST_P(HistoryTest, TrimmingByAgeUsesTheTimestampsOfEntries) {
  limits.retention_ms = 8000;
  open_area("");
  write("k", "old");
  now_ms += 4000;
  write("k", "new");
  now_ms += 4000;
  open_area("");
  EXPECT_EQ(history(""), (Lines{"k=old", "k=new"}));
  now_ms += 1;
  pass(0);
  EXPECT_EQ(history(""), Lines{"k=new"});
  now_ms += 4000;
  pass(0);
  EXPECT_TRUE(pieces().empty());
}

TEST_P(HistoryTest, ABusyAreaDoesNotDisplaceAQuietOne) {
  limits.bytes = 8000;
  open_area("quiet/");
  open_area("busy/");
  write("quiet/k", "1");
  for (int i = 0; i < 500; ++i) write("busy/k", std::to_string(i));
  EXPECT_EQ(history("quiet/"), Lines{"quiet/k=1"});
  EXPECT_LT(stored_bytes(), limits.bytes / 2 + 100);
}

TEST_P(HistoryTest, BeyondSixteenAreasOneAreaRecordsEverything) {
  for (int i = 0; i < 20; ++i) open_area(std::to_string(i) + "/");
  EXPECT_EQ(table().areas.size(), kMaxAreas + 1);
  reopen(1, machine->applied());
  write("3/k", "1");
  write("19/k", "2");
  EXPECT_EQ(table().find("19/"), nullptr);
  EXPECT_EQ(history("3/"), Lines{"3/k=1"});
  EXPECT_EQ(history(""), (Lines{"3/k=1", "19/k=2"}));
}

struct HistoryByUseTest : HistoryTest {
  // As the leader proposes it.
  void open(const std::string& prefix) {
    propose(
        machine->history().with_unused_areas(encode_area_command({prefix, limits, true}), term));
  }
  void fill_table() {
    for (size_t i = 0; i < kMaxAreasByUse; ++i) open(std::to_string(i) + "/");
  }
  void wait_until_unused() { world.run_for(HistoryUse::kUnusedAfterNs / 1'000'000 + 1); }
  void write_many(const std::string& key) {
    for (int i = 0; i < 300; ++i) write(key, std::to_string(i));
  }
};

INSTANTIATE_TEST_SUITE_P(Lookups, HistoryByUseTest, ::testing::Values(false));

TEST_P(HistoryByUseTest, AnAreaUsesTheBytesThatOthersLeave) {
  limits.bytes = 8000;
  fill_table();
  write("0/k", "quiet");
  write_many("1/k");
  EXPECT_GT(table().find("1/")->bytes(), limits.bytes * 3 / 4);
  write_many("2/k");
  EXPECT_GT(table().find("1/")->bytes(), limits.bytes / 3);
  EXPECT_GT(table().find("2/")->bytes(), limits.bytes / 3);
  EXPECT_LE(stored_bytes(), limits.bytes);
  EXPECT_EQ(history("0/"), Lines{"0/k=quiet"});
}

TEST_P(HistoryByUseTest, AnAbandonedAreaIsTrimmedFirst) {
  limits.bytes = 8000;
  open("gone/");
  now_ms += limits.retention_ms + 1;
  open("live/");
  write_many("live/k");
  write_many("gone/k");
  EXPECT_GT(table().find("live/")->bytes(), limits.bytes * 2 / 3);
}

TEST_P(HistoryByUseTest, ANewAreaReplacesTheLongestUnusedOne) {
  fill_table();
  write("1/k", "1");
  world.run_for(1);
  machine->history().note_read("0/", term);
  EXPECT_TRUE(machine->history().is_crowded(term));
  wait_until_unused();
  EXPECT_FALSE(machine->history().is_crowded(term));
  open("new/");
  reopen(1, machine->applied());
  write("new/k", "2");
  EXPECT_EQ(table().areas.size(), kMaxAreasByUse);
  EXPECT_NE(table().find("0/"), nullptr);
  EXPECT_EQ(table().find("1/"), nullptr);
  EXPECT_EQ(history("new/"), Lines{"new/k=2"});
  EXPECT_EQ(pieces().size(), 1U);
}

TEST_P(HistoryByUseTest, CommandsInFlightDoNotReplaceEachOthersAreas) {
  fill_table();
  wait_until_unused();
  std::vector<Buffer> in_flight;
  for (const char* prefix : {"a/", "b/"}) {
    const Buffer command = encode_area_command({prefix, limits, true});
    in_flight.push_back(machine->history().with_unused_areas(command, term));
  }
  for (const Buffer& command : in_flight) propose(command);
  EXPECT_TRUE(table().find("a/") && table().find("b/") && !table().find(""));
}

TEST_P(HistoryByUseTest, ANewLeaderTakesAllAreasAsUsed) {
  fill_table();
  wait_until_unused();
  ++term;
  open("new/");
  EXPECT_EQ(table().find("new/"), nullptr);
  EXPECT_NE(table().find(""), nullptr);
}

TEST_P(HistoryByUseTest, TheRulesStayUntilTheLastAreaHasGone) {
  open_area("a/");
  EXPECT_EQ(records(history_table_key()).begin()->second.at(0), 1) << "the format of level 3";
  open("a/");
  open_area("a/");
  EXPECT_TRUE(table().by_use);
  now_ms += 3 * limits.retention_ms;
  open_area("b/");
  EXPECT_FALSE(table().by_use);
}

TEST_P(HistoryTest, AnAreaThatIsNotRenewedLeavesNothingBehind) {
  open_area("unused/");
  open_area("used/");
  now_ms += 2 * limits.retention_ms;
  write("unused/k", "1");
  open_area("used/");
  EXPECT_EQ(history("unused/").size(), 1U);
  now_ms += 1;
  write("unused/k", "2");
  EXPECT_EQ(table().areas.size(), 1U);
  EXPECT_TRUE(pieces().empty());
  now_ms += 2 * limits.retention_ms;
  write("used/k", "1");
  EXPECT_TRUE(pieces().empty());
  EXPECT_TRUE(records(history_table_key()).empty());
}

TEST_P(HistoryTest, ALateRenewalKeepsItsArea) {
  open_area("a/");
  const HistoryPosition created = table().find("a/")->created;
  now_ms += 3 * limits.retention_ms;
  open_area("a/");
  EXPECT_EQ(table().find("a/")->complete_after, created);
}

TEST_P(HistoryTest, ANewEpochClearsTheHistoryButANewTermDoesNot) {
  open_area("");
  write("k", "1");
  ++term;
  write("k", "2");
  EXPECT_EQ(history("").size(), 2U);
  const HistoryPosition before = history_position(machine->position());
  term = first_term_of(1);
  propose({});
  EXPECT_TRUE(pieces().empty());
  open_area("");
  write("k", "3");
  EXPECT_EQ(history(""), Lines{"k=3"});
  EXPECT_GT(table().find("")->complete_after, before);
}

TEST_P(HistoryTest, AFailedBatchRecordsItsEventsOnlyOnce) {
  open_area("");
  const Buffer command = encode_command({.key = view_of("k"), .value = view_of("1")});
  storage.write_faults = {StatusCode::io_error};
  ASSERT_FALSE(apply_entries({{index + 1, term, now_ms, command.ref(), nullptr}}).ok());
  propose(command);
  EXPECT_EQ(history(""), Lines{"k=1"});
  EXPECT_EQ(table().find("")->segments.at(0).bytes, stored_bytes());
}

// Random logs of all commands that touch history or leases. The parameter is the seed.
struct RandomLogTest : ShardLogTest, ::testing::WithParamInterface<unsigned> {
  uint64_t below(uint64_t bound) { return random() % bound; }
  std::string_view any_key() { return keys[below(keys.size())]; }
  LeaseId any_lease() { return make_lease_id(1, 300, below(4), 1); }

  std::vector<TxnOperation> any_operations(std::string_view value) {
    std::vector<TxnOperation> operations;
    for (uint64_t left = 1 + below(3); left != 0; --left) {
      TxnOperation keeping = put_of(any_key(), value);
      keeping.flags = kKeepTtl;
      const std::array choices{put_of(any_key(), value),
                               put_of(any_key(), value, any_lease()),
                               put_of(any_key(), value, any_lease()),
                               keeping,
                               erase_of(any_key()),
                               get_of(any_key()),
                               touch_of(any_key(), below(200))};
      operations.push_back(choices[below(choices.size())]);
    }
    return operations;
  }

  void create_lease(const LeaseId& id) {
    const LeaseResult result = step(below(3) == 0 ? LeaseVerb::join : LeaseVerb::grant, id, 3);
    if (result.pending != 0) step(LeaseVerb::enable, id, result.pending);
  }

  void propose_any() {
    const std::string value = std::to_string(index) + std::string(below(60), '.');
    now_ms += below(20);
    switch (below(12)) {
      case 0:
      case 1:
        write(any_key(), value, below(2) * 150);
        return;
      case 2:
        remove(any_key());
        return;
      case 3:
      case 4:
        commit(any_operations(value));
        return;
      case 5:
        if (lock(index, any_operations(value)) == KvCode::ok) locks.push_back(index - 1);
        return;
      case 6:
        return resolve(std::exchange(locks, {}), below(4) == 0 ? Branch::none : Branch::then);
      case 7:
        step(static_cast<LeaseVerb>(below(9)), any_lease(), 3);
        return;
      case 8:
        return create_lease(any_lease());
      case 9:
        return pass(below(80));
      case 10:
        // As with a leader, other entries come between a scan and its sweep.
        sweep(due);
        due = find_due();
        return;
      default:
        propose(encode_area_command(
            {std::array{"", "a/", "b/", "c/"}[below(4)], limits, GetParam() % 2 * below(3) == 1}));
    }
  }

  void replay_through(uint64_t end) {
    while (index < end) {
      std::vector<CommittedEntry> batch;
      for (uint64_t left = 1 + below(40); left != 0 && index < end; --left, ++index) {
        const LoggedEntry& entry = log[index];
        batch.push_back({index + 1, entry.term, entry.timestamp_ms, entry.command.ref(), nullptr});
      }
      storage.gets_block = below(2) == 0;
      ASSERT_TRUE(apply_entries(batch).ok());
      if (below(4) == 0) reopen(2, machine->applied());
    }
  }

  std::mt19937 random{GetParam()};
  const std::vector<std::string> keys{"a/1", "a/2", "a/3", "b/1", "b/2", "c/1", "c/2", "other"};
  std::vector<uint64_t> locks;
  std::vector<DueKey> due;
};

INSTANTIATE_TEST_SUITE_P(Seeds, RandomLogTest, ::testing::Range(0U, 12U));

TEST_P(RandomLogTest, ReplicasAgreeWhateverTheirBatchesAndReads) {
  limits = {6000, 400};
  pass(0);
  // Trimming would hide an early difference, so the states are compared along the way.
  std::map<uint64_t, AllItems::Content> expected;
  for (int round = 0; round < 20; ++round) {
    if (round == 12) term = first_term_of(1);
    for (int i = 0; i < 60; ++i) propose_any();
    expected[index] = content(1);
  }
  reopen(2, {});
  for (const auto& [end, state] : expected) {
    replay_through(end);
    ASSERT_EQ(content(2), state) << "at index " << end;
  }
}

TEST_P(RandomLogTest, TheEventsReproduceTheData) {
  pass(0);
  open_area("");
  for (int round = 0; round < 20; ++round) {
    for (int i = 0; i < 40; ++i) propose_any();
    std::map<std::string, std::string> mirror;
    for (const std::string& bytes : stored_sets("")) {
      const ChangeSet set = decoded(bytes);
      for (const KvEvent& event : set.events) {
        if (event.type == KvEventType::put) {
          mirror[string_of(event.key)] = string_of(event.value);
        } else {
          ASSERT_EQ(mirror.erase(string_of(event.key)), 1U) << describe(event);
        }
      }
    }
    for (const std::string& key : keys) {
      ASSERT_EQ(mirror.contains(key) ? mirror[key] : "(none)", value_of(key)) << key;
    }
  }
}

TEST_P(RandomLogTest, EndedLeasesLeaveNoRecordAndNoKey) {
  pass(0);
  for (int i = 0; i < 800; ++i) propose_any();
  resolve(locks);
  for (uint64_t i = 0; i < 4; ++i) step(LeaseVerb::end, make_lease_id(1, 300, i, 1));
  pass(2000);
  sweep_all();
  for (const auto& [key, bytes] : content(1)) {
    ValueRecord record;
    if (key[0] == kDataPrefix) {
      ASSERT_TRUE(decode_value_record(view_of(bytes), &record).ok());
      EXPECT_EQ(record.lease, kNoLease) << key;
    } else {
      EXPECT_LT(key, lease_key(kNoLease));
      EXPECT_FALSE(key.starts_with(timer_bound(0).substr(0, 2)));
    }
  }
}

}  // namespace
}  // namespace grey::kv
