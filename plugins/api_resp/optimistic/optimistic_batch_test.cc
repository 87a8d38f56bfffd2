// How the heap of a long script is charged to the client memory.
#include <gtest/gtest.h>

#include <string>

#include "grey/common/memory_hold.h"
#include "testing_session.h"

namespace grey::resp {
namespace {

// Too large for a short run.
constexpr char kLargeHeap[] = "EVAL \"return #string.rep('x', 5000000)\" 0\n";
constexpr char kLargeHeapReply[] = ":5000000\r\n";

class ScriptHeapTest : public RespSessionTest {
 protected:
  ScriptHeapTest() {
    context_.settings.script_timeout_ns = 600'000'000'000;
    other_.open(budget_.open_account().get());
  }

  std::string await_reply() {
    EXPECT_TRUE(host_.fake_loop().run_until([this] { return !stream_.sent.empty(); }));
    return stream_.sent;
  }

  // Starts the script while another client has overdrawn the budget, and returns once it queues.
  void queue_behind_other_client() {
    ASSERT_TRUE(other_.try_resize(budget_.limit() + 1));
    stream_.receive(kLargeHeap);
    const auto is_queued = [this] { return other_.account()->starves_others() != 0; };
    ASSERT_TRUE(host_.fake_loop().run_until([&] { return is_queued() || !stream_.sent.empty(); }));
    EXPECT_EQ(stream_.sent, "");
  }

  MemoryHold other_;
};

TEST_F(ScriptHeapTest, ALongRunWaitsForMemoryWithoutBlockingOtherLongRuns) {
  queue_behind_other_client();
  EXPECT_FALSE(context_.runs_long_script);
  other_.close();
  EXPECT_EQ(await_reply(), kLargeHeapReply);
  EXPECT_LT(budget_.used(), 1U << 20);
}

TEST_F(ScriptHeapTest, TheChargeIsTheHeapLimitUpToTheWholeBudget) {
  context_.settings.script_memory_bytes = 1 << 30;
  queue_behind_other_client();
  context_.runs_long_script = true;
  other_.close();
  EXPECT_TRUE(host_.fake_loop().run_until([this] { return budget_.used() >= budget_.limit(); }));
  EXPECT_LT(budget_.used(), budget_.limit() + (1 << 20));
  context_.runs_long_script = false;
  EXPECT_EQ(await_reply(), kLargeHeapReply);
}

TEST_F(ScriptHeapTest, ALongRunMayOverdraw) {
  ASSERT_TRUE(other_.try_resize(budget_.limit() / 2));
  stream_.receive(kLargeHeap);
  EXPECT_EQ(await_reply(), kLargeHeapReply);
}

TEST_F(ScriptHeapTest, TheHeapIsReleasedWhileMoreKeysAreRead) {
  txns_.hold = true;
  stream_.receive("EVAL \"string.rep('x', 5000000) return redis.call('get', 'a')\" 0\n");
  ASSERT_TRUE(host_.fake_loop().run_until([this] { return !txns_.waiting.empty(); }));
  EXPECT_LT(budget_.used(), 1U << 20);
  txns_.waiting.back()();
  EXPECT_EQ(await_reply(), "$1\r\n5\r\n");
}

}  // namespace
}  // namespace grey::resp
