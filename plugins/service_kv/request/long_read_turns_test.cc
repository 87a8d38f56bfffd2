#include "request/long_read_turns.h"

#include <gtest/gtest.h>

#include <map>
#include <string>
#include <utility>

namespace grey::kv {
namespace {

struct LongReadTurnsTest : ::testing::Test {
  struct NamedReader final : LongReadTurns::Reader {
    NamedReader(char own_name, std::string* shared_log) : name(own_name), log(shared_log) {}
    void turn_begun() override { *log += name; }

    char name;
    std::string* log;
  };

  // These two return the readers whose turns have begun.
  std::string wait(char name) {
    turns.wait(reader(name));
    return std::exchange(log, "");
  }
  std::string leave(char name) {
    turns.leave(reader(name));
    return std::exchange(log, "");
  }
  NamedReader* reader(char name) { return &readers.try_emplace(name, name, &log).first->second; }

  LongReadTurns turns;
  std::map<char, NamedReader> readers;
  std::string log;
};

TEST_F(LongReadTurnsTest, TheOldestNeverWaitsAndTheOthersRotate) {
  EXPECT_EQ(wait('a'), "a");
  EXPECT_EQ(wait('b'), "b");
  EXPECT_EQ(wait('c'), "");
  EXPECT_EQ(wait('d'), "");
  EXPECT_EQ(wait('a'), "a");
  EXPECT_EQ(wait('b'), "c");
  EXPECT_EQ(wait('c'), "d");
  EXPECT_EQ(wait('d'), "b");
}

TEST_F(LongReadTurnsTest, ANewOldestReaderGivesUpTheSharedTurn) {
  EXPECT_EQ(wait('a'), "a");
  EXPECT_EQ(wait('b'), "b");
  EXPECT_EQ(wait('c'), "");
  EXPECT_EQ(leave('a'), "");
  EXPECT_EQ(wait('b'), "cb");
  EXPECT_EQ(wait('b'), "b");
}

TEST_F(LongReadTurnsTest, AReaderThatEndsPassesItsTurnOn) {
  EXPECT_EQ(wait('a'), "a");
  EXPECT_EQ(wait('b'), "b");
  EXPECT_EQ(wait('c'), "");
  EXPECT_EQ(wait('d'), "");
  EXPECT_EQ(leave('x'), "") << "it has never waited";
  EXPECT_EQ(leave('c'), "");
  EXPECT_EQ(leave('b'), "d");
}

TEST_F(LongReadTurnsTest, OnlyManyPagesInMuchTimeAreLong) {
  constexpr uint64_t kOneSecondNs = 1'000'000'000;
  EXPECT_TRUE(LongReadTurns::is_long(100, 2 * kOneSecondNs));
  EXPECT_FALSE(LongReadTurns::is_long(100, kOneSecondNs / 2));
  EXPECT_FALSE(LongReadTurns::is_long(3, 20 * kOneSecondNs));
}

}  // namespace
}  // namespace grey::kv
