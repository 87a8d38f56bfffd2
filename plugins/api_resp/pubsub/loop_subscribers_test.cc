#include "pubsub/loop_subscribers.h"

#include <gtest/gtest.h>

#include <array>

#include "grey/testkit/fake_host.h"
#include "testing_clock.h"

namespace grey::resp {
namespace {

struct RecordingRecipient final : Recipient {
  uint32_t protocol() const override { return version; }
  void receive(const Buffer& bytes) override {
    received += bytes.text();
    if (on_receive) on_receive();
  }

  uint32_t version = 2;
  std::string received;
  std::function<void()> on_receive;
};

class LoopSubscribersTest : public testing::Test {
 protected:
  bool enqueue(std::string message, std::vector<std::string> patterns = {}) {
    auto publication =
        std::make_shared<PublishedMessage>(PublishedMessage{"c", std::move(message)});
    return subscribers_->enqueue(std::move(publication), std::move(patterns));
  }
  void run_posted() {
    bool has_run = false;
    subscribers_->run_after_queued(0, [&] { has_run = true; });
    ASSERT_TRUE(loop_.run_until([&] { return has_run; }));
  }

  testkit::FakeLoop loop_;
  ManualClock clock_;
  std::shared_ptr<LoopSubscribers> subscribers_ =
      std::make_shared<LoopSubscribers>(&loop_, std::make_shared<Pacer>(&loop_, &clock_), 24 << 20);
  std::array<RecordingRecipient, 3> recipients_;
};

TEST_F(LoopSubscribersTest, EncodesForEachProtocol) {
  recipients_[1].version = 3;
  subscribers_->add(Topic::channel, "c", &recipients_.at(0));
  subscribers_->add(Topic::channel, "c", &recipients_.at(1));
  subscribers_->add(Topic::pattern, "*", &recipients_.at(2));
  ASSERT_TRUE(enqueue("m", {"*", "gone*"}));
  run_posted();
  EXPECT_EQ(recipients_[0].received, "*3\r\n$7\r\nmessage\r\n$1\r\nc\r\n$1\r\nm\r\n");
  EXPECT_EQ(recipients_[1].received, ">3\r\n$7\r\nmessage\r\n$1\r\nc\r\n$1\r\nm\r\n");
  EXPECT_EQ(recipients_[2].received, "*4\r\n$8\r\npmessage\r\n$1\r\n*\r\n$1\r\nc\r\n$1\r\nm\r\n");
}

TEST_F(LoopSubscribersTest, RecipientsMayBeRemovedDuringADelivery) {
  for (RecordingRecipient& each : recipients_) subscribers_->add(Topic::channel, "c", &each);
  const auto remove = [&](size_t i) {
    subscribers_->remove(Topic::channel, "c", &recipients_.at(i));
  };
  recipients_[0].on_receive = [&] {
    remove(0);
    remove(1);
  };
  recipients_[2].on_receive = [&] { remove(2); };
  ASSERT_TRUE(enqueue("m") && enqueue("n"));
  run_posted();
  EXPECT_EQ(recipients_[1].received, "");
  EXPECT_EQ(recipients_[2].received, recipients_[0].received);
  EXPECT_TRUE(recipients_[2].received.ends_with("m\r\n"));
}

TEST_F(LoopSubscribersTest, ASlowDeliveryYieldsBetweenPatterns) {
  RecordingRecipient& recipient = recipients_[0];
  std::string order;
  recipient.on_receive = [&] {
    order += 'd';
    clock_.now_ns += Pacer::kSliceNs;
    post(&loop_, [&] { order += '|'; });
  };
  for (const char* name : {"*", "c*"}) subscribers_->add(Topic::pattern, name, &recipient);
  ASSERT_TRUE(enqueue("m", {"*", "c*"}) && enqueue("n", {"*"}));
  run_posted();
  EXPECT_EQ(order, "d|d|d|");
}

TEST_F(LoopSubscribersTest, ANewSubscriberGetsNoEarlierMessage) {
  ASSERT_TRUE(enqueue("m"));
  subscribers_->add(Topic::channel, "c", &recipients_.at(0));
  ASSERT_TRUE(enqueue("n"));
  run_posted();
  EXPECT_EQ(recipients_[0].received, "*3\r\n$7\r\nmessage\r\n$1\r\nc\r\n$1\r\nn\r\n");
}

TEST_F(LoopSubscribersTest, ASmallMailboxTakesTheLargestMessageBehindOthers) {
  const std::string largest(16 << 20, 'x');
  EXPECT_TRUE(enqueue(largest) && enqueue("m") && enqueue(largest));
  EXPECT_FALSE(enqueue("m"));
  run_posted();
}

TEST_F(LoopSubscribersTest, AFullMailboxRefusesMessagesUntilItIsEmptied) {
  const std::string large(kMaxPublishBytes, 'x');
  EXPECT_TRUE(enqueue(large));
  EXPECT_FALSE(enqueue(large));
  run_posted();
  EXPECT_TRUE(enqueue(large));
  run_posted();
}

}  // namespace
}  // namespace grey::resp
