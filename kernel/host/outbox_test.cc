#include "host/outbox.h"

#include <gtest/gtest.h>

#include <array>
#include <chrono>
#include <thread>
#include <vector>

#include "grey/glue/plugin.h"
#include "host/loop_harness.h"

namespace greyd {
namespace {

// Its send() uses up an iteration's time for bulk senders.
struct SlowSender final : Sender {
  uint32_t offer(int* /*fd*/, iovec* /*parts*/, uint32_t /*most*/) noexcept override { return 0; }
  void sent(int /*result*/) noexcept override {}
  bool is_bulk() const noexcept override { return has_much; }
  void send() noexcept override {
    std::this_thread::sleep_for(std::chrono::nanoseconds(Outbox::kBulkTimeNs));
    iterations_ns.push_back(group->loop(0)->now_ns());
    if (stops_loop) group->stop();
  }

  LoopGroup* group = nullptr;
  bool has_much = false;
  bool stops_loop = false;
  std::vector<uint64_t> iterations_ns;
};

TEST(Outbox, BulkSendersTakeTurnsAndDoNotDelayTheOthers) {
  LoopGroup group(1);
  Outbox outbox(group.loop(0), nullptr);
  std::array<SlowSender, 5> senders;
  for (SlowSender& sender : senders) sender.group = &group;
  senders[0].has_much = senders[1].has_much = senders[2].has_much = true;
  senders[2].stops_loop = true;
  grey::post(group.loop(0), [&] {
    for (SlowSender& sender : senders) outbox.add(&sender);
  });
  group.run();

  for (const SlowSender& sender : senders) ASSERT_EQ(sender.iterations_ns.size(), 1U);
  EXPECT_LT(senders[0].iterations_ns[0], senders[1].iterations_ns[0]);
  EXPECT_LT(senders[1].iterations_ns[0], senders[2].iterations_ns[0]);
  EXPECT_EQ(senders[3].iterations_ns, senders[0].iterations_ns);
  EXPECT_EQ(senders[4].iterations_ns, senders[0].iterations_ns);
}

TEST(Outbox, AStoppingLoopLeavesNoBulkSenderBehind) {
  LoopGroup group(1);
  std::array<SlowSender, 4> senders;
  for (SlowSender& sender : senders) {
    sender.group = &group;
    sender.has_much = sender.stops_loop = true;
    group.loop(0)->outbox().add(&sender);
  }
  group.run();

  for (const SlowSender& sender : senders) EXPECT_EQ(sender.iterations_ns.size(), 1U);
}

}  // namespace
}  // namespace greyd
