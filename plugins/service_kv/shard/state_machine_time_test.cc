// Time to live in the state machine: the log alone says what time it is.
#include "testing/mutate.h"
#include "testing/state_machine_fixture.h"

namespace grey::kv {
namespace {

using enum KvCode;

struct TimeTest : StateMachineTest {
  void add_timed(std::string_view key, uint64_t ttl_ms, ShardTime stamp = 0) {
    Command command;
    command.key = view_of(key);
    command.value = view_of("value");
    command.ttl_ms = ttl_ms;
    command.stamp = stamp;
    commands.push_back(encode_command(command));
  }
  // Moves the clock of the shard.
  void pass(ShardTime now) {
    commands.push_back(encode_time(now));
    apply();
  }
  void sweep(const std::vector<DueKey>& due) {
    commands.push_back(encode_sweep(machine->time(), due));
    apply();
  }
  std::vector<DueKey> due_now(ShardTime* next = nullptr) {
    std::vector<DueKey> found;
    bool done = false;
    machine->find_due(0, machine->time(),
                      [&](Status status, std::vector<DueKey> due, ShardTime at) {
                        EXPECT_TRUE(status.ok());
                        found = std::move(due);
                        if (next) *next = at;
                        done = true;
                      });
    EXPECT_TRUE(world.run_until([&] { return done; }));
    return found;
  }
  // Whether the state machine takes the key for one that is there.
  bool exists(std::string_view key) {
    add(CommandType::put, key, "again", KvCondition::missing);
    return apply()[0] == condition_failed;
  }
};

TEST_F(TimeTest, AKeyIsThereUntilTheLogSaysThatItsTimeIsOver) {
  now_ms = 5'000;
  add_timed("k", 1'000);
  apply();
  EXPECT_EQ(machine->time(), 5'000u) << "time begins with the timestamp of an entry";
  now_ms = 50'000'000;  // of the leader's wall clock, which is nobody's business from here on
  add(CommandType::put, "other", "1");
  apply();
  pass(5'999);
  EXPECT_TRUE(exists("k"));
  pass(6'000);
  add(CommandType::erase, "k", "");
  EXPECT_EQ(apply()[0], not_found);
  EXPECT_FALSE(exists("k"));
  pass(1);
  EXPECT_EQ(machine->time(), 6'000u) << "it never runs back";
}

TEST_F(TimeTest, WhatIsSweptIsOnlyWhatHasExpired) {
  for (const char* key : {"over", "young", "rewritten", "stays"}) add_timed(key, 100, 1);
  apply();
  const ShardTime due = machine->time() + 100;
  add_timed("young", 900, machine->time());
  add(CommandType::put, "stays", "for ever");
  apply();
  add_timed("rewritten", 100, machine->time());  // with the very same expiry
  apply();
  ShardTime next = 0;
  EXPECT_TRUE(due_now(&next).empty());
  EXPECT_EQ(next, due);
  sweep({{due, "over"}});
  EXPECT_EQ(value_of("over"), "value") << "a sweep that comes too early does nothing";
  pass(due);
  const auto found = due_now(&next);
  EXPECT_EQ(found.size(), 3u) << "a key that is kept alive has one timer";
  EXPECT_EQ(next, due + 800);
  sweep(found);
  EXPECT_EQ(value_of("over"), "(none)");
  EXPECT_EQ(value_of("rewritten"), "(none)");
  EXPECT_EQ(value_of("young"), "value");
  EXPECT_EQ(value_of("stays"), "for ever");
  EXPECT_TRUE(due_now().empty());
  pass(due + 800);
  sweep(due_now());
  // Nothing is left but the clock.
  EXPECT_EQ(content(1).size(), 2u);
}

// Whoever finds the old record there must not judge it by the time after its renewal.
TEST_F(TimeTest, ReadersHaveTheTimeOfWhatTheEngineHolds) {
  add_timed("k", 100);
  apply();
  const ShardTime due = machine->time() + 100;
  add_timed("k", 100, due - 1);
  commands.push_back(encode_time(due));
  storage.write_faults = {StatusCode::busy, StatusCode::busy};
  int looks = 0;
  meanwhile = [&] { looks += machine->time() < due ? 1 : 1'000'000; };
  apply();
  EXPECT_GT(looks, 0);
  EXPECT_LT(looks, 1'000'000);
  EXPECT_EQ(machine->time(), due);
  EXPECT_TRUE(exists("k"));
}

TEST_F(TimeTest, ARestartAndASnapshotBringTheTimeAlong) {
  now_ms = 7'000;
  add_timed("k", 100);
  apply();
  pass(7'050);
  reopen(1, machine->applied());
  EXPECT_FALSE(machine->knows_time());
  machine->load_metadata();
  EXPECT_TRUE(world.run_until([&] { return machine->knows_time(); }));
  EXPECT_EQ(machine->time(), 7'050u);
  int chunks = 0;
  move_by_snapshot(10, &chunks);
  EXPECT_TRUE(world.run_until([&] { return machine->knows_time(); }));
  EXPECT_EQ(machine->time(), 7'050u);
  pass(7'100);
  EXPECT_FALSE(exists("k"));
}

TEST_F(TimeTest, AnEntryKnowsTheTimeBeforeTheEngineWasAsked) {
  now_ms = 7'000;
  add_timed("k", 100);
  apply();
  pass(7'200);
  reopen(1, machine->applied());
  storage.gets_block = true;
  EXPECT_FALSE(exists("k"));
}

TEST_F(TimeTest, WithASessionItIsDoneOnceAndLivesNoLongerForIt) {
  Command command;
  command.key = view_of("k");
  command.ttl_ms = 100;
  command.stamp = 1'000;
  add('a', 1, command);
  apply();
  const ShardTime begun = machine->time();
  command.stamp = begun + 50;
  add('a', 1, command);
  EXPECT_EQ(apply()[0], ok);
  EXPECT_EQ(repeated, 1u);
  pass(begun + 100);
  EXPECT_FALSE(exists("k"));
}

TEST_F(TimeTest, ItsCommandsComeBackAsTheyWere) {
  ShardTime stamp = 0;
  EXPECT_TRUE(has_type(encode_time(77).view(), CommandType::time));
  ASSERT_TRUE(decode_time(encode_time(77).view(), &stamp).ok());
  EXPECT_EQ(stamp, 77u);
  const std::vector<DueKey> due = {{1, "a"}, {0x0102030405060708, std::string("\0b", 2)}};
  std::vector<DueKey> out;
  EXPECT_TRUE(has_type(encode_sweep(78, due).view(), CommandType::sweep));
  ASSERT_TRUE(decode_sweep(encode_sweep(78, due).view(), &stamp, &out).ok());
  EXPECT_EQ(stamp, 78u);
  EXPECT_EQ(out, due);
  DueKey timer;
  ASSERT_TRUE(decode_timer_key(view_of(timer_key(due[1].expires, view_of(due[1].key))), &timer));
  EXPECT_EQ(timer, due[1]);
  EXPECT_LT(timer_key(1, view_of("z")), timer_key(256, view_of("a")));
  for (const Buffer& bytes : {encode_time(77), encode_sweep(78, due)}) {
    for_each_mutation({bytes.data(), bytes.data() + bytes.size()}, [&](ByteView changed) {
      (void)decode_time(changed, &stamp);
      (void)decode_sweep(changed, &stamp, &out);
    });
  }
}

}  // namespace
}  // namespace grey::kv
