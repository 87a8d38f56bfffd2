// A parent and one child on the memory engine. The test takes the place of the parent's leader.
#include "shard/split_handler.h"

#include <memory>
#include <string>
#include <vector>

#include "shard/inheritance.h"
#include "shard/journal_records.h"
#include "shard/lease_records.h"
#include "shard/split_command.h"
#include "testing/shard_log_fixture.h"

namespace grey::kv {
namespace {

// The parameter makes every engine lookup return would_block.
struct SplitTest : ShardLogTest, ::testing::WithParamInterface<bool> {
  static constexpr SlotRange kChildSlots{0, kSlots / 2};
  static constexpr uint32_t kChild = 2;

  SplitTest() {
    storage.gets_block = GetParam();
    other->set_child();
    pass(0);
  }
  ~SplitTest() override {
    Result closed;
    other->close(&closed);
    world.run_until([&] { return closed.calls != 0; });
  }

  // Runs the fixture's commands in the child.
  template <typename Function>
  auto in_child(Function function) {
    std::swap(machine, other);
    std::swap(index, other_index);
    auto result = function();
    std::swap(machine, other);
    std::swap(index, other_index);
    return result;
  }

  uint64_t attempt() const { return machine->split().handover.attempt; }
  KvCode begin() { return propose(encode_split_command({SplitVerb::begin})); }
  KvCode seal() { return propose(encode_split_command({SplitVerb::seal, attempt()})); }
  void send(const SplitCommand& load) {
    in_child([&] { return propose(encode_split_command(load)); });
  }

  SplitCommand load_of(const AllItems::Content& items, const std::string& from,
                       const std::string& to) {
    SplitCommand load{.attempt = attempt(),
                      .parent = 1,
                      .slots = kChildSlots,
                      .from = from,
                      .to = to,
                      .time = machine->time()};
    for (const auto& [key, value] : items) load.records.push_back({view_of(key), view_of(value)});
    return load;
  }

  void copy() {
    send({.attempt = attempt()});
    AllItems::Content items = content(1);
    std::erase_if(items, [](const auto& each) {
      return !classify_record(view_of(each.first)).belongs_to(kChildSlots);
    });
    send(load_of(items, first_split_cursor(), replay_cursor));
  }

  void replay() {
    AllItems::Content pieces = records(journal_key_after(0).substr(0, 2));
    std::erase_if(pieces,
                  [this](const auto& each) { return each.first < journal_key_after(attempt()); });
    SplitCommand load = load_of(pieces, replay_cursor, replay_cursor);
    load.seal_revision = machine->split().handover.seal_revision;
    load.tables = machine->split().handover.tables;
    send(load);
  }

  void finish() {
    ASSERT_EQ(seal(), KvCode::ok);
    replay();
    ASSERT_TRUE(other->is_complete());
  }

  AllItems::Content in_child_records(std::string_view prefix) {
    AllItems::Content found = content(kChild);
    std::erase_if(found, [prefix](const auto& item) { return !item.first.starts_with(prefix); });
    return found;
  }

  std::optional<LeaseRecord> lease_in_child(const LeaseId& id) {
    std::optional<LeaseRecord> lease;
    for (const auto& [key, bytes] : in_child_records(lease_key(id)))
      EXPECT_TRUE(decode_lease(view_of(bytes), &lease.emplace()).ok());
    return lease;
  }

  void machine_forks(const FencedView& state) noexcept override { forks.push_back(state); }

  std::vector<FencedView> forks;
  const std::string replay_cursor{kReplayStage};
  std::unique_ptr<KvMachine> other =
      std::make_unique<KvMachine>(loop(), &storage, kChild, AppliedState{}, this);
  uint64_t other_index = 0;
};

TEST_P(SplitTest, APlanForksOnce) {
  const auto begin_and_abort = [this](SplitPlanId plan) {
    propose(encode_split_command({.verb = SplitVerb::begin, .plan = plan, .forks = true}));
    const uint64_t begun = attempt();
    EXPECT_EQ(propose(encode_split_command({SplitVerb::abort, begun})), KvCode::ok);
    return begun;
  };
  EXPECT_FALSE(machine->has_passed_fork({5, 0}));
  const uint64_t first = begin_and_abort({5, 0});
  EXPECT_TRUE(machine->has_passed_fork({5, 0}));
  begin_and_abort({5, 0});
  begin_and_abort({3, 0});
  ASSERT_EQ(forks.size(), 1U);
  AppliedState position{};
  forks[0].view->position(&position.index, &position.term);
  EXPECT_EQ(position.index, first);

  begin_and_abort({3, 1});  // after a recovery, which may reuse group numbers
  EXPECT_EQ(forks.size(), 2U);
  SplitState decoded;
  ASSERT_TRUE(decode_split_state(view_of(encode_split_state(machine->split())), &decoded).ok());
  EXPECT_EQ(decoded, machine->split());
}

// The slot of {b} belongs to the child, and that of {a} to its sibling.
TEST_P(SplitTest, TheChildGetsItsKeysAsOfTheSeal) {
  for (const char* key : {"{b}kept", "{b}changed", "{b}erased", "{b}touched", "{a}other"})
    write(key, "old", 5000);
  begin();
  copy();
  write("{b}changed", std::string(200'000, 'x'));
  remove("{b}erased");
  commit({touch_of("{b}touched", 9000)});
  write("{a}new", "value");
  finish();
  for (const std::string& prefix : {std::string(1, kDataPrefix), timer_bound(0).substr(0, 2)}) {
    AllItems::Content expected = records(prefix);
    std::erase_if(expected,
                  [](const auto& each) { return each.first.find("{a}") != std::string::npos; });
    EXPECT_EQ(in_child_records(prefix), expected);
  }
  EXPECT_EQ(value_of("{b}kept", kChild), "old");
  EXPECT_EQ(other->time(), machine->time());
  EXPECT_TRUE(in_child_records(journal_key_after(0).substr(0, 2)).empty());
}

TEST_P(SplitTest, RevisionsContinueAndSessionsAreRemembered) {
  for (int i = 0; i < 20; ++i) write("{b}key", "old");
  begin();
  copy();
  put('c', 1, "{b}key", "once");
  const uint64_t written = revisions[0];
  finish();
  EXPECT_EQ(in_child([&] { return put('c', 1, "{b}key", "once"); }), KvCode::ok);
  EXPECT_EQ(revisions[0], written);
  in_child([&] { return put('c', 2, "{b}key", "new"); });
  EXPECT_EQ(revisions[0], machine->split().handover.seal_revision + 2);
}

TEST_P(SplitTest, NeitherAnIncompleteChildNorASealedParentTakesWrites) {
  begin();
  copy();
  EXPECT_EQ(in_child([&] { return write("{b}key", "early"); }), kMoved);
  finish();
  const AllItems::Content frozen = content(1);
  now_ms += 100'000'000;
  EXPECT_EQ(write("{b}key", "late"), kMoved);
  EXPECT_EQ(propose(encode_split_command({SplitVerb::abort, attempt() + 1})), kMoved);
  EXPECT_EQ(content(1), frozen);
  EXPECT_EQ(value_of("{b}key", kChild), "(none)");

  EXPECT_EQ(propose(encode_split_command({SplitVerb::abort, attempt()})), KvCode::ok);
  EXPECT_EQ(write("{b}key", "again"), KvCode::ok);
  EXPECT_TRUE(records(journal_table_key()).empty());
}

TEST_P(SplitTest, ARefusedCommitLeavesABackupReadersTableAlone) {
  propose(encode_fence({{1}, false, JournalMark{{1}, {}, {1 << 20, 3'600'000}}}));
  views.clear();
  begin();
  seal();
  const AllItems::Content frozen = content(1);
  EXPECT_EQ(commit({put_of("key", "value")}), kMoved);
  EXPECT_EQ(content(1), frozen);
}

TEST_P(SplitTest, ASealedChildStillReportsThatItIsComplete) {
  begin();
  copy();
  finish();
  in_child([&] { return begin(); });
  ASSERT_EQ(in_child([&] { return seal(); }), KvCode::ok);
  send({});
  WireReader reader(reply.view());
  EXPECT_TRUE(read_intake(&reader).complete);
}

TEST_P(SplitTest, TheSealWaitsForLocksAndNeedsItsJournal) {
  begin();
  lock(1, {put_of("{b}key", "value")});
  EXPECT_EQ(seal(), KvCode::condition_failed);
  resolve({1});
  const uint64_t dropped = attempt();
  propose(encode_journal_close(kNoJournalId));
  EXPECT_EQ(machine->split().handover.phase, HandoverPhase::none);
  EXPECT_EQ(propose(encode_split_command({SplitVerb::seal, dropped})), KvCode::condition_failed);
}

TEST_P(SplitTest, ALateLoadIsIgnoredAndANewAttemptStartsEmpty) {
  write("{b}gone", "value");
  const AllItems::Content old_page = records(std::string(1, kDataPrefix));
  begin();
  copy();
  const std::string first = first_split_cursor();
  const SplitCommand late = load_of(old_page, first, replay_cursor);
  propose(encode_journal_close(kNoJournalId));
  remove("{b}gone");
  begin();
  send({.attempt = attempt()});
  send(late);
  copy();
  send(load_of(old_page, first, replay_cursor));
  finish();
  EXPECT_EQ(value_of("{b}gone", kChild), "(none)");
}

TEST_P(SplitTest, LeasesFollowTheirSlotAndTheirKeys) {
  const LeaseId own = make_lease_id(1, 60'000, 1, 1);
  const LeaseId with_key = make_lease_id(kSlots - 1, 60'000, 2, 2);
  const LeaseId without_key = make_lease_id(kSlots - 1, 60'000, 3, 3);
  const LeaseId revoked = make_lease_id(kSlots - 1, 60'000, 4, 4);
  for (const LeaseId& id : {own, with_key, without_key, revoked}) step(LeaseVerb::grant, id, 10);
  commit({put_of("{b}revoked", "value", revoked), put_of("{a}key", "value", without_key)});
  begin();
  copy();
  commit({put_of("{b}key", "value", with_key)});
  pass(1000);
  step(LeaseVerb::refresh, own);
  step(LeaseVerb::end, revoked);
  sweep_all();
  finish();

  EXPECT_EQ(lease_in_child(own).value().expires, machine->time() + 60'001);
  EXPECT_EQ(lease_in_child(own).value().groups, std::vector<uint32_t>{1});
  EXPECT_FALSE(lease_in_child(with_key).value().home);
  EXPECT_FALSE(lease_in_child(without_key));
  EXPECT_FALSE(lease_in_child(revoked));
  EXPECT_EQ(in_child_records(lease_count_key()).begin()->second, encode_lease_count(1));
  const std::vector<DueKey> due = in_child([&] { return find_due(); });
  ASSERT_EQ(due.size(), 1U);
  EXPECT_EQ(due[0].lease, with_key);
}

TEST_P(SplitTest, TheChildInheritsTheTrimmedHistory) {
  limits.bytes = 2000;
  open_area("");
  for (int i = 0; i < 50; ++i) write("{a}key", "before");
  begin();
  copy();
  for (int i = 0; i < 50; ++i) write("{b}key", "during");
  finish();
  for (const std::string& prefix : {history_table_key(), history_piece_key(0, 0).substr(0, 2)}) {
    EXPECT_FALSE(records(prefix).empty());
    EXPECT_EQ(in_child_records(prefix), records(prefix));
  }
}

struct SplitJournalTest : SplitTest {
  void copy_with_history() {
    open_area("");
    write("{b}key", "before");
    begin();
    copy();
  }
  void add_reader() {
    propose(encode_fence({{1}, false, JournalMark{{1}, {}, {1 << 20, 10 * limits.retention_ms}}}));
    views.clear();
  }
  void expect_exact_count() {
    JournalTable table;
    ASSERT_TRUE(
        decode_journal_table(view_of(in_child_records(journal_table_key()).at(0).second), &table)
            .ok());
    uint64_t bytes = 0;
    for (const auto& [key, value] : in_child_records(journal_key_after(0).substr(0, 2))) {
      bytes += key.size() + value.size();
    }
    EXPECT_EQ(table.stored_bytes(), bytes);
  }
};

TEST_P(SplitJournalTest, APointThatTrimsHistoryIsCountedOnce) {
  copy_with_history();
  now_ms += limits.retention_ms + 1;
  add_reader();
  finish();
  expect_exact_count();
}

TEST_P(SplitJournalTest, ASealThatTrimsHistoryIsCounted) {
  copy_with_history();
  add_reader();
  now_ms += limits.retention_ms + 1;
  finish();
  expect_exact_count();
}

INSTANTIATE_TEST_SUITE_P(Lookups, SplitJournalTest, ::testing::Bool());
INSTANTIATE_TEST_SUITE_P(Lookups, SplitTest, ::testing::Bool());

}  // namespace
}  // namespace grey::kv
