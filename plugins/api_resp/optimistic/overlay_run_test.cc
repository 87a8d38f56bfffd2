// The limits of runs on the loop, short runs and long runs.
#include "optimistic/overlay_run.h"

#include <gtest/gtest.h>

#include "command.h"
#include "pubsub/pubsub.h"
#include "scripting/script_runner.h"
#include "testing_session.h"
#include "words.h"

namespace grey::resp {
namespace {

class OverlayRunTest : public RespSessionTest {
 protected:
  using Lines = std::vector<std::string>;
  static constexpr uint64_t kLargeBytes = 3 << 20;

  OverlayRunTest() {
    snapshot_.keys["large"].value = {Buffer::copy_of(std::string(kLargeBytes, '\0'))};
    snapshot_.keys["a"] = snapshot_.keys["b"] = {};
  }

  Plan plan_of(const std::string& line) {
    Arguments words;
    for (const std::string& word : split_words(line).value_or(Lines())) {
      words.push_back(Buffer::copy_of(word));
    }
    if (words[0].text() == "publish") return plan_publish(&context_, words, true);
    if (words[0].text() != "eval") return find_command(words[0].text())->plan(words, 0);
    context_.settings.script_timeout_ns = 600'000'000'000;
    const ScriptCommand script{std::make_shared<const Script>(words[1].text()), words};
    return computing({}, [script](Overlay* overlay, Reply* reply) {
      overlay->scripts()->run(script, overlay, reply);
    });
  }

  // Adds a job that runs the commands as one transaction.
  void add_job(const Lines& lines) {
    std::vector<Plan> parts;
    for (const std::string& line : lines) parts.push_back(plan_of(line));
    Plan whole = computing({}, [parts](Overlay* overlay, Reply* reply) {
      for (const Plan& part : parts) {
        if (!overlay->overflows()) overlay->run(part, reply);
      }
    });
    jobs_.emplace_back().work =
        std::make_shared<PlanWork>(&context_, Login(), host_.loop(0), 2, false, std::move(whole));
  }

  OverlayRun run(RunsOn thread) {
    return run_on_overlay(&context_, snapshot_, jobs_, true, thread);
  }

  // The replies to a transaction that needs a long run.
  std::string run_long(const Lines& lines) {
    jobs_.clear();
    add_job(lines);
    const OverlayRun first = run(RunsOn::worker);
    EXPECT_TRUE(first.needs_higher_limits && first.replies.empty()) << lines[0];
    jobs_.front().is_long = true;
    const OverlayRun second = run(RunsOn::worker);
    EXPECT_FALSE(second.needs_higher_limits) << lines[0];
    return second.replies.at(0);
  }

  Snapshot snapshot_;
  OptimisticJobs jobs_;
};

TEST_F(OverlayRunTest, OnlyALongRunGetsALargeHeap) {
  add_job({"eval \"return #ARGV[1]\" 0 " + std::string(kShortScriptHeapBytes, 'x')});
  EXPECT_TRUE(run(RunsOn::worker).needs_higher_limits);
  EXPECT_EQ(run_long({"eval \"return #('x'):rep(1000):rep(5000)\" 0"}), ":5000000\r\n");
  EXPECT_EQ(run_long({"eval \"return #('x'):rep(1e8)\" 0"}),
            "-ERR script exceeds the memory limit of 67108864 bytes\r\n");
}

TEST_F(OverlayRunTest, OnlyALongRunGetsALargeReply) {
  const auto copies = [](int count) {
    return "eval \"local s, t = ('x'):rep(1000):rep(100), {} for i = 1, ARGV[1] + 0 do t[i] = s "
           "end return t\" 0 " +
           std::to_string(count);
  };
  EXPECT_GT(run_long({copies(50)}).size(), 5'000'000U);
  EXPECT_EQ(run_long({copies(5000)}), "-ERR script reply exceeds the limit of 16777216 bytes\r\n");
  for (const char* line : {"get large", "getrange large 0 -1"}) {
    EXPECT_GT(run_long(Lines(2, line)).size(), 2 * kLargeBytes);
    EXPECT_EQ(run_long(Lines(1000, line)), "-" + overflow_error(context_.settings) + "\r\n");
  }
}

TEST_F(OverlayRunTest, ABatchEndsWhenItsRepliesAreLarge) {
  for (int i = 0; i < 5; ++i) add_job({"get large"});
  EXPECT_LE(run(RunsOn::worker).replies.size(), 2U);
}

TEST_F(OverlayRunTest, LargeWorkLeavesTheLoop) {
  for (const char* line : {"bitcount large", "bitpos large 1", "append large x", "get large",
                           "getrange large 0 -1", "setbit large 0 1", "bitop not a large"}) {
    jobs_.clear();
    add_job({line});
    EXPECT_TRUE(run(RunsOn::loop).needs_higher_limits) << line;
    EXPECT_EQ(run(RunsOn::worker).replies.size(), 1U) << line;
  }
}

TEST_F(OverlayRunTest, SmallReadsOfALargeValueStayOnTheLoop) {
  add_job(Lines(1000, "getbit large 7"));
  EXPECT_EQ(run(RunsOn::loop).replies.size(), 1U);
}

TEST_F(OverlayRunTest, MatchingSubscribedPatternsCountsAsWork) {
  struct Silent final : Recipient {
    uint32_t protocol() const override { return 2; }
    void receive(const Buffer& /*bytes*/) override {}
  } recipient;
  add_job(Lines(500, "publish " + std::string(1000, 'a') + " m"));
  EXPECT_FALSE(run(RunsOn::loop).needs_higher_limits);
  ASSERT_TRUE(context_.pubsub->subscribe(host_.loop(0), Topic::pattern, "*ab*", &recipient));
  EXPECT_TRUE(run(RunsOn::loop).needs_higher_limits);
  context_.pubsub->unsubscribe(host_.loop(0), Topic::pattern, "*ab*", &recipient);
}

TEST_F(OverlayRunTest, TheWorkOfALongRunIsLimited) {
  const std::string reply = run_long(Lines(1000, "bitop xor large large a large"));
  EXPECT_TRUE(reply.starts_with("-ERR a script or transaction may copy or scan at most 4294967296"))
      << reply.substr(0, 100);
}

TEST_F(OverlayRunTest, ManyBitWritesCopyTheValueOnce) {
  Lines lines(1000);
  for (size_t i = 0; i < lines.size(); ++i) {
    lines[i] = i % 2 == 0 ? "setbit large " + std::to_string(i) + " 1" : "pexpire large 1000";
  }
  lines.emplace_back("bitcount large");
  add_job(lines);
  EXPECT_TRUE(run(RunsOn::worker).replies.at(0).ends_with(":500\r\n"));
  EXPECT_EQ(snapshot_.keys["large"].value.value_or(KeyValue{}).bytes.text()[0], '\0');
}

TEST_F(OverlayRunTest, WritesInPlaceDoNotChangeACopy) {
  add_job({"setrange a 0 xx", "copy a b", "setrange a 0 y", "setrange b 1 z", "get a", "get b"});
  EXPECT_TRUE(run(RunsOn::loop).replies.at(0).ends_with("yx\r\n$2\r\nxz\r\n"));
}

TEST_F(OverlayRunTest, WritesInPlaceAreTakenBackWithTheirJobOrScript) {
  const auto value_of_a = [](const OverlayRun& result) {
    return std::string(result.effects.changes.at("a").value.value_or(KeyValue{}).bytes.text());
  };
  add_job({"setrange a 0 xx"});
  add_job({"setrange a 0 y", "get unread"});
  EXPECT_EQ(value_of_a(run(RunsOn::loop)), "xx");
  jobs_.clear();
  add_job({"setrange a 0 xx", "eval \"redis.call('setrange', 'a', 0, 'y'); ('x'):rep(1e8)\" 0"});
  jobs_.front().is_long = true;
  const OverlayRun result = run(RunsOn::worker);
  EXPECT_NE(result.replies.at(0).find("memory limit"), std::string::npos) << result.replies[0];
  EXPECT_EQ(value_of_a(result), "xx");
}

TEST_F(OverlayRunTest, ATransactionReadsAnExaminedValueOnce) {
  say("MULTI\nGETBIT k 1\nGETBIT k 2\nEXISTS k\nEXEC\n");
  EXPECT_EQ(txns_.asked, Lines{"get k;version k;"});
}

TEST_F(OverlayRunTest, AQueuedCommandIsDroppedWhenItsClientHasGone) {
  Login login;
  const Ref<MemoryAccount> account = budget_.open_account();
  login.memory = account.get();
  const auto queued =
      std::make_shared<PlanWork>(&context_, login, host_.loop(0), 2, false, plan_of("copy a b"));
  bool has_ended = false;
  queued->begin([&] { has_ended = true; });
  queued->is_cancelled = true;
  ASSERT_TRUE(host_.fake_loop().run_until([&] { return has_ended; }));
  EXPECT_TRUE(queued->reply.bytes().starts_with("-TRYAGAIN the client has gone"));
  EXPECT_TRUE(txns_.asked.empty());
}

}  // namespace
}  // namespace grey::resp
