#include "watch/node_feed.h"

#include <gtest/gtest.h>

#include <deque>

#include "testing/event_text.h"
#include "testing/testing.h"

namespace grey::kv {
namespace {

struct NodeFeedTest : ::testing::Test {
  void poll(uint32_t subscriber, const std::string& prefix, HistoryPosition after) {
    const auto done = [this, subscriber](const ReceivedPage& page) {
      std::string line = std::to_string(subscriber) + ":";
      for (const ReceivedSet& set : page.sets) line += " " + string_of(set.events[0].key);
      line += page.code == KvCode::ok ? " to " + std::to_string(page.head.through) : " failed";
      received.push_back(line);
    };
    feed->poll(subscriber, {prefix, after, done});
  }
  static ReceivedPage change(HistoryPosition position, const char* key, uint64_t bytes = 1) {
    ReceivedPage page{KvCode::ok, "", {position}};
    ReceivedSet& set = page.sets.emplace_back();
    set.position = position;
    set.bytes = Buffer::allocate(bytes);
    set.events.emplace_back().key = view_of(key);
    return page;
  }
  // To the oldest poll at the leader.
  void respond(ReceivedPage page) {
    ASSERT_FALSE(at_leader.empty());
    const FeedPoll oldest = std::move(at_leader.front());
    at_leader.pop_front();
    oldest.done(std::move(page));
  }
  Lines polls() const {
    Lines lines;
    for (const FeedPoll& each : at_leader) {
      lines.push_back(each.prefix + " after " + std::to_string(each.after));
    }
    return lines;
  }
  Lines replies() { return std::exchange(received, {}); }

  testing::World world;
  testing::TestLoop loop{&world, 0};
  std::deque<FeedPoll> at_leader;
  Lines received;
  std::shared_ptr<NodeFeed> feed = std::make_shared<NodeFeed>(
      &loop, [this](FeedPoll poll) { at_leader.push_back(std::move(poll)); });
};

TEST_F(NodeFeedTest, SubscribersShareAPollAndASlowOneIsServedFromMemory) {
  poll(0, "k", 10);
  poll(1, "k", 10);
  EXPECT_EQ(polls(), Lines{"k after 10"});
  respond(change(11, "k1"));
  EXPECT_EQ(replies(), (Lines{"0: k1 to 11", "1: k1 to 11"}));
  poll(0, "k", 11);
  respond(change(12, "k2"));
  poll(0, "k", 12);
  respond(change(13, "k3"));
  poll(1, "k", 11);
  EXPECT_EQ(replies(), (Lines{"0: k2 to 12", "0: k3 to 13", "1: k2 k3 to 13"}));
  poll(2, "k", 12);
  EXPECT_EQ(polls(), Lines{"k after 12"}) << "what all subscribers have is dropped";
}

TEST_F(NodeFeedTest, ASubscriberThatIsFarBehindGetsItsOwnReadAndRejoins) {
  poll(1, "k", 10);
  respond(change(11, "k1"));
  poll(0, "k", 11);
  respond(change(12, "k2", 600 << 10));
  poll(0, "k", 12);
  poll(1, "k", 11);
  EXPECT_EQ(polls(), (Lines{"k after 12", "k after 11"}));
  respond(change(13, "k3"));
  EXPECT_EQ(replies(), (Lines{"1: k1 to 11", "0: k2 to 12", "0: k3 to 13"}));
  respond(change(12, "k2"));
  poll(1, "k", 12);
  EXPECT_EQ(replies(), (Lines{"1: k2 to 12", "1: k3 to 13"}));
  EXPECT_EQ(polls(), Lines{});
}

TEST_F(NodeFeedTest, PagesOfANarrowerPrefixAreNotUsedForAWiderOne) {
  poll(0, "ka", 10);
  respond({KvCode::ok, "", {12}});
  EXPECT_EQ(replies(), Lines{"0: to 12"});
  poll(0, "ka", 12);
  poll(1, "kb", 10);
  EXPECT_EQ(polls(), (Lines{"ka after 12", "kb after 10", "k after 12"}));
  respond(change(14, "ka"));
  EXPECT_EQ(replies(), Lines{});
  respond(change(11, "kb"));
  feed->leave(1);
  respond(change(13, "kb"));
  EXPECT_EQ(polls(), Lines{"ka after 13"});
}

TEST_F(NodeFeedTest, ABacklogOfUnwatchedKeysSuspendsSharing) {
  poll(0, "ka", 10);
  poll(1, "kb", 10);
  at_leader.pop_front();  // for "ka" alone
  ReceivedPage backlog = change(11, "kc");
  backlog.head.more = true;
  respond(std::move(backlog));
  EXPECT_EQ(replies(), (Lines{"0: to 11", "1: to 11"}));
  poll(0, "ka", 11);
  poll(1, "kb", 11);
  EXPECT_EQ(polls(), (Lines{"ka after 11", "kb after 11"}));
  at_leader.clear();
  world.run_for(11'000);
  poll(0, "ka", 90);
  poll(1, "kb", 90);
  EXPECT_EQ(polls(), Lines{"k after 90"});
}

TEST_F(NodeFeedTest, ChangesToOtherKeysOnlyCauseOccasionalProgress) {
  poll(0, "k", 10);
  poll(1, "kb", 10);
  respond(change(11, "ka"));
  EXPECT_EQ(replies(), Lines{"0: ka to 11"});
  world.run_for(600);
  respond(change(12, "ka"));
  EXPECT_EQ(replies(), Lines{"1: to 12"});
}

TEST_F(NodeFeedTest, ASubscriberThatIsAheadSkipsTheBacklogOfAnother) {
  poll(0, "k", 10);
  poll(1, "k", 90);
  ReceivedPage page = change(11, "k1");
  page.head.more = true;
  respond(page);
  poll(0, "k", 11);
  EXPECT_EQ(replies(), Lines{"0: k1 to 11"});
  EXPECT_EQ(polls(), (Lines{"k after 90", "k after 11"}));
}

TEST_F(NodeFeedTest, AFailureDoesNotAffectASubscriberThatIsAhead) {
  poll(0, "k", 10);
  poll(1, "k", 90);
  respond({KvCode::internal});
  EXPECT_EQ(replies(), Lines{"0: failed"});
  EXPECT_EQ(polls(), Lines{"k after 90"});
}

}  // namespace
}  // namespace grey::kv
