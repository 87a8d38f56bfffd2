// Limits and side effects. tests/cluster/redis_differential_test.py compares replies with Redis.
#include <gtest/gtest.h>

#include "command.h"
#include "optimistic/overlay.h"
#include "values/string_value.h"
#include "words.h"

namespace grey::resp {
namespace {

class ComputedCommands : public testing::Test {
 protected:
  static constexpr uint64_t kValueLimit = 16;

  ComputedCommands() {
    store("lasting", "abc", 0);
    store("expiring", "1.5", 5'000);
    store("oversized", std::string(kValueLimit + 1, 'x'), 0);
    snapshot_.keys["missing"] = {};
  }

  void store(const std::string& key, std::string_view value, uint64_t ttl_ms) {
    snapshot_.keys[key] = {KeyValue{Buffer::copy_of(value), ttl_ms}, 1, {}};
  }

  // The reply, then the changed keys. Only the plan's declared inputs are readable.
  std::string run(const std::string& line) {
    Arguments words;
    const auto texts = split_words(line);
    for (const std::string& word : *texts) words.push_back(Buffer::copy_of(word));
    const Plan plan = find_command(lower_case(words[0].text()))->plan(words, 1'000'000);
    Snapshot inputs;
    for (const Buffer& key : plan.inputs) inputs.keys.insert(*snapshot_.keys.find(key.text()));
    Overlay overlay(&inputs, kValueLimit, 1'000'000, nullptr);
    Reply reply(2);
    overlay.set_work_limit(work_limit_);
    plan.compute(&overlay, &reply);
    if (overlay.exceeds_work_limit()) return "too much work";
    EXPECT_TRUE(overlay.unread_keys().empty()) << line;
    std::string text = reply.bytes();
    for (const auto& [key, change] : overlay.effects().changes) {
      text += "[" + key;
      if (change.value) {
        text += "=" + printable(change.value->bytes.text());
        text += " " + std::to_string(change.value->ttl_ms);
      }
      text += "]";
    }
    return text;
  }

  Snapshot snapshot_;
  uint64_t work_limit_ = UINT64_MAX;
};

TEST_F(ComputedCommands, ValuesGrowUpToTheLimit) {
  EXPECT_EQ(run("SETRANGE lasting 15 z"), ":16\r\n[lasting=abc............z 0]");
  EXPECT_EQ(run("SETBIT lasting 127 1"), ":0\r\n[lasting=abc............. 0]");
  EXPECT_EQ(run("BITFIELD lasting SET u8 #15 122"), "*1\r\n:0\r\n[lasting=abc............z 0]");
}

TEST_F(ComputedCommands, AResultAboveTheLimitChangesNothing) {
  for (const char* line :
       {"SETRANGE lasting 15 zz", "SETRANGE missing 9223372036854775807 z",
        "SETRANGE oversized 0 z", "SETBIT lasting 128 0", "SETBIT missing 4294967295 1",
        "INCRBYFLOAT missing 1e16", "BITFIELD lasting SET u8 0 1 SET u8 121 1",
        "BITOP NOT missing oversized", "RENAME oversized missing",
        "COPY oversized lasting REPLACE"}) {
    EXPECT_EQ(run(line), "-" + std::string(kValueTooLarge) + "\r\n") << line;
  }
}

TEST_F(ComputedCommands, ValuesThatAreReadOrBuiltCountAsWork) {
  work_limit_ = 15;
  EXPECT_EQ(run("SETRANGE missing 0 z"), ":1\r\n[missing=z 0]");
  for (const char* line : {"SETBIT missing 127 1", "SETRANGE missing 15 z",
                           "BITFIELD missing SET u8 #15 1", "BITOP NOT missing oversized"}) {
    EXPECT_EQ(run(line), "too much work") << line;
  }
}

TEST_F(ComputedCommands, TtlsAreKeptMovedOrCleared) {
  EXPECT_EQ(run("INCRBYFLOAT expiring 1.5"), "$1\r\n3\r\n[expiring=3 5000]");
  EXPECT_EQ(run("RENAME expiring lasting"), "+OK\r\n[expiring][lasting=1.5 5000]");
  EXPECT_EQ(run("COPY lasting expiring REPLACE"), ":1\r\n[expiring=abc 0]");
  EXPECT_EQ(run("BITOP OR expiring expiring missing"), ":3\r\n[expiring=1.5 0]");
}

TEST_F(ComputedCommands, APastExpiryErasesOnlyIfItsConditionHolds) {
  EXPECT_EQ(run("EXPIRE lasting -1 NX"), ":1\r\n[lasting]");
  EXPECT_EQ(run("EXPIRE expiring -1 NX"), ":0\r\n");
  EXPECT_EQ(run("EXPIRE lasting -1 XX LT"), ":0\r\n");
  EXPECT_EQ(run("EXPIRE expiring -1 XX LT"), ":1\r\n[expiring]");
}

TEST_F(ComputedCommands, UnchangedValuesAreNotWritten) {
  EXPECT_EQ(run("SETBIT lasting 1 1"), ":1\r\n");
  EXPECT_EQ(run("BITFIELD lasting SET u8 0 97"), "*1\r\n:97\r\n");
  EXPECT_EQ(run("RENAME lasting lasting"), "+OK\r\n");
}

TEST_F(ComputedCommands, RepeatedXorSourcesCancelOutButSetTheLength) {
  EXPECT_EQ(run("BITOP XOR missing lasting lasting"), ":3\r\n[missing=... 0]");
  EXPECT_EQ(run("BITOP XOR missing lasting lasting lasting"), ":3\r\n[missing=abc 0]");
}

}  // namespace
}  // namespace grey::resp
