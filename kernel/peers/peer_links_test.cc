#include "peers/peer_links.h"

#include <sys/resource.h>

#include <chrono>
#include <cstddef>
#include <thread>

#include "peers/hand_made_node.h"
#include "peers/heartbeat_reserve.h"
#include "peers/peer_links_fixture.h"

namespace greyd {
namespace {

TEST_F(PeerLinksTest, NodesFindEachOtherAndThemselves) {
  for (uint32_t number = 1; number <= 3; ++number) add(number, 100 + number).start(directory_);
  for (uint32_t number = 1; number <= 3; ++number) {
    Node& node = *nodes_[number - 1];
    node.wait([&] { return node.up.size() == 2 && node.self == number; });
  }
  Node& second = *nodes_[1];
  // Loop 1 has links of its own, which may come up later than those that loop 0 was told of.
  while (!second.send(1, 1, "from the other loop").ok()) {
  }
  Node& first = *nodes_[0];
  first.wait([&] { return !first.received.empty(); });
  EXPECT_EQ(first.received[0], std::pair(2u, std::string("from the other loop")));
  EXPECT_EQ(first.senders, std::set<std::string>{"node-2"});
}

// A caller built for an earlier SDK has less room.
TEST_F(PeerLinksTest, InfoFillsNoMoreThanTheCallerKnows) {
  add(2, 102).start(directory_);
  Node& first = add(1, 101);
  first.start(directory_);
  first.wait([&] { return first.up.contains(2); });
  grey::PeerInfo info = {};
  info.struct_size = offsetof(grey::PeerInfo, node_id);
  info.node_id[0] = '?';
  ASSERT_TRUE(first.links->info(2, &info));
  EXPECT_EQ(info.boot_nonce, 102u);
  EXPECT_STREQ(info.node_id, "?");
  EXPECT_STREQ(info.raft_address, "");
}

TEST_F(PeerLinksTest, MessagesKeepTheirOrder) {
  for (uint32_t number = 1; number <= 2; ++number) add(number, 100 + number).start(directory_);
  Node& first = *nodes_[0];
  Node& second = *nodes_[1];
  first.wait([&] { return first.up.contains(2); });
  for (int i = 0; i < 1000; ++i) ASSERT_TRUE(first.send(0, 2, std::to_string(i)).ok());
  second.wait([&] { return second.received.size() == 1000; });
  for (int i = 0; i < 1000; ++i) EXPECT_EQ(second.received[i].second, std::to_string(i));
}

TEST_F(PeerLinksTest, AFullQueueStillTakesALimitedAmountOfHeartbeats) {
  constexpr uint64_t kSilenceNs = 60'000'000'000;
  constexpr uint64_t kLargest = HeartbeatReserve::kMaxMessageBytes;
  for (uint32_t number = 1; number <= 2; ++number) {
    add(number, 100 + number, kSilenceNs).start(directory_);
  }
  Node& first = *nodes_[0];
  Node& second = *nodes_[1];
  first.wait([&] { return first.up.contains(2); });
  const auto send = [&](uint32_t channel, uint64_t size) {
    const std::string text(size, 'x');
    const grey::ByteView part = grey::view_of(text);
    return first.links->send(2, channel, 0, &part, 1).ok();
  };
  size_t responses = 0;
  // Nothing leaves the queue before the task ends.
  const auto fill_queue_and_reserve = [&] {
    while (send(grey::kChannelService, 8 << 20)) ++responses;
    EXPECT_FALSE(send(grey::kChannelService, 1));
    EXPECT_FALSE(send(grey::kChannelSnapshot, 1));
    EXPECT_FALSE(send(grey::kChannelConsensus, kLargest + 1));
    EXPECT_TRUE(send(grey::kChannelMembership, 1));
    uint64_t bytes = 0;
    while (bytes <= HeartbeatReserve::kBytes && send(grey::kChannelConsensus, kLargest)) {
      bytes += kLargest;
    }
    EXPECT_EQ(bytes, HeartbeatReserve::kBytes);
  };
  // The second round shows that the reserve is refilled.
  for (int round = 0; round < 2; ++round) {
    harness_.loops.on(0, fill_queue_and_reserve);
    second.wait([&] { return second.received.size() == responses; });
  }
}

TEST_F(PeerLinksTest, TellsWhyANodeIsGone) {
  Node& first = add(1, 101);
  first.start(directory_);
  first.wait([&] { return first.was_told(2, grey::PeerDown::refused); });
  Node& second = add(2, 102);
  second.start(directory_);
  first.wait([&] { return first.up.contains(2); });
  end(second);
  first.wait([&] { return first.was_told(2, grey::PeerDown::goodbye); });
  EXPECT_EQ(first.send(0, 2, "x").code, grey::StatusCode::unreachable);
  Node& again = add(2, 202);
  again.start(directory_);
  first.wait([&] { return first.up.contains(2) && first.was_told(2, grey::PeerDown::rebooted); });
}

TEST_F(PeerLinksTest, ClustersDoNotMix) {
  Node& first = add(1, 101);
  Node& second = add(2, 102);
  first.start(directory_);
  second.start(directory_);
  first.wait([&] { return first.up.contains(2); });
  first.set_cluster(1);
  second.set_cluster(2);
  first.wait([&] { return first.was_told(2, grey::PeerDown::rejected); });
}

// Links end while all of them are greeted, and none is passed over.
TEST_F(PeerLinksTest, WhoeverIsOfAnotherClusterHearsItOnceThereIsOne) {
  Node& first = add(1, 101);
  first.start({{2, directory_[2]}});
  std::vector<Peer*> others;
  for (uint8_t i = 0; i < 16; ++i) {
    Hello hello;
    hello.info.boot_nonce = 5 + i;
    hello.info.instance_uuid[0] = 5 + i;
    hello.info.cluster_id[0] = 2;
    others.push_back(&connect(1, hello));
    EXPECT_FALSE(answer_to(*others.back()).refusal);
  }
  harness_.loops.on(0, [&] {
    for (Peer* other : others) other->received.clear();
  });
  first.set_cluster(1);
  for (Peer* other : others) {
    EXPECT_TRUE(answer_to(*other).refusal);
    (void)other->wait_closed();
  }
}

TEST_F(PeerLinksTest, ACopiedDataDirectoryIsRefused) {
  Node& first = add(1, 101);
  first.start(directory_);
  Node& copy = add(2, 101 + 256);  // the same uuid (the nonce's low byte), another process
  copy.start(directory_);
  copy.wait([&] { return copy.was_told(1, grey::PeerDown::rejected); });
}

TEST_F(PeerLinksTest, AnObserverRemovedInTheSameTurnIsToldNothing) {
  add(2, 102).start(directory_);
  Node& first = add(1, 101);
  first.start(directory_);
  first.wait([&] { return first.up.contains(2); });
  int ups = 0;
  harness_.loops.on(0, [&] {
    ups = first.ups;  // here, since the other direction's link may be told of until now
    first.links->remove_observer(harness_.loops.loop(0), &first);
    first.links->add_observer(harness_.loops.loop(0), &first);
    first.links->remove_observer(harness_.loops.loop(0), &first);
  });
  harness_.loops.on(0, [] {});  // what was posted before has run
  EXPECT_EQ(first.ups, ups);
}

TEST_F(PeerLinksTest, ACopyIsRefusedAlsoByAThirdNode) {
  Node& third = add(3, 103);
  Node& first = add(1, 101);
  Node& copy = add(2, 101 + 256);
  for (Node* node : {&third, &first, &copy}) node->set_cluster(1);
  third.start({{1, directory_[1]}, {2, directory_[2]}});
  first.start({{3, directory_[3]}});
  first.wait([&] { return first.up.contains(3); });
  copy.start({{3, directory_[3]}}, 1);
  copy.wait([&] { return copy.was_told(3, grey::PeerDown::rejected); });
  EXPECT_TRUE(first.downs.empty());
}

// Each calls itself node 1, and so do the lists of both.
TEST_F(PeerLinksTest, BlankNodesMeetWhateverTheOrderOfTheirLists) {
  Node& first = add(1, 101);
  Node& second = add(2, 102);
  first.start({{1, directory_[1]}, {2, directory_[2]}});
  second.start({{1, directory_[2]}, {2, directory_[1]}});
  first.wait([&] { return first.up.contains(2) && first.self == 1; });
  second.wait([&] { return second.up.contains(2) && second.self == 1; });
  ASSERT_TRUE(second.send(0, 2, "settings").ok());
  first.wait([&] { return !first.received.empty(); });
  EXPECT_EQ(first.received[0].first, 2u) << "as the receiver has it";
}

TEST_F(PeerLinksTest, ASilentLinkIsDialledAnewAndOneThatAnswersIsKept) {
  const auto made = std::make_shared<HandMadeNode>(harness_, directory_[2]);
  other_ = made;
  HandMadeNode& other = *made;
  Node& first = add(1, 101);
  first.start({{2, directory_[2]}});
  // On both loops, for longer than silence may last.
  while (other.beats < 6 * static_cast<int>(kSilentBeats)) std::this_thread::yield();
  EXPECT_TRUE(first.downs.empty());
  EXPECT_EQ(other.links, 2);
  other.answers = false;
  first.wait([&] { return first.was_told(2, grey::PeerDown::unreachable); });
  first.wait([&] { return first.up.contains(2); });
  EXPECT_GT(other.links, 2);
}

// Node 1 beside a hand-made node 2, as which the test may speak.
class PeerLinksLimitTest : public PeerLinksTest {
 protected:
  // Nothing is closed for silence as long as a test may last.
  PeerLinksLimitTest() : second_(std::make_shared<HandMadeNode>(harness_, directory_[2])) {
    other_ = second_;
    add(1, 101, 60'000'000'000).start({{2, directory_[2]}});
  }

  static Hello hello_of(uint32_t number) {
    Hello hello;
    hello.info.number = number;
    hello.info.boot_nonce = 7;
    hello.info.instance_uuid[0] = 7;
    return hello;
  }
  // The header of a frame so large, and nothing of what it announces.
  static std::string announce(uint32_t size) {
    std::string header(encode_frame({FrameType::message, 3, 0}, nullptr, 0).text());
    for (int i = 0; i < 4; ++i) header[i] = static_cast<char>(size >> (8 * i));
    return header;
  }
  void wait_for_answer(Peer& peer) {
    for (bool met = false; !met;) harness_.loops.on(0, [&] { met = !peer.received.empty(); });
  }
  // Returns once the node holds the beginning of the frame: what arrives of it is answered.
  Peer& announce_from_member(uint32_t size) {
    Peer& peer = connect(1, hello_of(2));
    wait_for_answer(peer);
    harness_.loops.on(0, [&] {
      peer.received.clear();
      (void)peer.stream->write(grey::view_of(announce(size) + "x"));
    });
    wait_for_answer(peer);
    return peer;
  }
  std::shared_ptr<HandMadeNode> second_;
};

TEST_F(PeerLinksLimitTest, OnlyMembersSendLargeFrames) {
  Peer& stranger = connect(1, hello_of(9), announce(2 << 20));
  EXPECT_EQ(stranger.wait_closed().code, grey::StatusCode::closed);
  announce_from_member(2 << 20);
}

TEST_F(PeerLinksLimitTest, LargeFramesTogetherAreBounded) {
  // Four of 64 MiB are what is allowed; the fifth, and no other, is closed.
  std::vector<Peer*> held;
  for (int i = 0; i < 4; ++i) held.push_back(&announce_from_member(kMaxFrameBytes));
  Peer& fifth = connect(1, hello_of(2));
  wait_for_answer(fifth);
  harness_.loops.on(0, [&] { (void)fifth.stream->write(grey::view_of(announce(kMaxFrameBytes))); });
  EXPECT_EQ(fifth.wait_closed().code, grey::StatusCode::closed);
  for (Peer* peer : held) {
    EXPECT_EQ(peer->closed.get_future().wait_for(std::chrono::seconds(0)),
              std::future_status::timeout);
  }
}

TEST_F(PeerLinksLimitTest, TooManyStrangersGiveWayOldestFirst) {
  rlimit files{};  // both ends of 513 connections exceed the usual soft limit
  ASSERT_EQ(::getrlimit(RLIMIT_NOFILE, &files), 0);
  files.rlim_cur = files.rlim_max;
  ASSERT_EQ(::setrlimit(RLIMIT_NOFILE, &files), 0);
  Peer& oldest = connect(1, hello_of(9));
  wait_for_answer(oldest);
  // Both loops take 256 each.
  for (int i = 0; i < 513; ++i) (void)harness_.connect(0, directory_[1], &harness_.new_peer());
  EXPECT_EQ(oldest.wait_closed().code, grey::StatusCode::closed);
  EXPECT_EQ(answer_to(connect(1, hello_of(2))).info.boot_nonce, 101u);
}

class PeerLinksLevelTest : public PeerLinksLimitTest {
 protected:
  // What a node that reads these levels and writes `level` is told.
  Refusal refusal(LevelRange reads, uint32_t level) {
    Hello hello = hello_of(2);
    hello.levels = reads;
    hello.info.level = level;
    Peer& peer = connect(1, hello);
    const Refusal refusal = answer_to(peer).refusal;
    if (refusal) (void)peer.wait_closed();
    return refusal;
  }
};

TEST_F(PeerLinksLevelTest, B35_NodesThatDoNotReadOneAnotherHaveNoLinkAndSayWhatToDo) {
  const uint16_t own = kLevels.highest;
  const uint16_t next = own + 1;
  const std::string text = std::to_string(own);
  const Refusal newer = refusal({next, next}, next);
  EXPECT_EQ(newer.code, RefusalCode::level);
  EXPECT_EQ(newer.text, "reads feature levels " + std::to_string(next) + " to " +
                            std::to_string(next) + ", but the other nodes write level " + text +
                            ": install an older greyd on it");
  EXPECT_EQ(refusal({0, 0}, own).text,
            "reads feature levels 0 to 0, but the other nodes write level " + text +
                ": install a newer greyd on it");
  EXPECT_EQ(refusal({1, next}, next).text, "writes feature level " + std::to_string(next) +
                                               ", but the other node reads levels 1 to " + text +
                                               ": install a newer greyd there");
  EXPECT_FALSE(refusal({1, next}, own)) << "an upgrade, node by node";
}

TEST_F(PeerLinksTest, B35_ANodeThatReadsNothingOfOursIsRejected) {
  const auto made = std::make_shared<HandMadeNode>(harness_, directory_[2]);
  other_ = made;
  made->level = kLevels.highest + 1;
  Node& first = add(1, 101);
  first.start({{2, directory_[2]}});
  first.wait([&] { return first.was_told(2, grey::PeerDown::rejected); });
  EXPECT_TRUE(first.up.empty());
}

TEST_F(PeerLinksTest, GarbageClosesTheConnectionAndNothingElse) {
  Node& first = add(1, 101);
  Node& second = add(2, 102);
  first.start(directory_);
  second.start(directory_);
  first.wait([&] { return first.up.contains(2); });
  for (const std::string& garbage :
       {std::string("GET / HTTP/1.1\r\n\r\n and more than a header of it"),
        std::string(40, '\0')}) {
    Peer& peer = harness_.new_peer();
    ASSERT_TRUE(harness_.connect(1, directory_[1], &peer).ok());
    harness_.loops.on(1, [&] { (void)peer.stream->write(grey::view_of(garbage)); });
    (void)peer.wait_closed();
  }
  ASSERT_TRUE(second.send(0, 1, "still here").ok());
  first.wait([&] { return !first.received.empty(); });
}

TEST_F(PeerLinksTest, APortInUseIsAnErrorThatNamesTheAddress) {
  Node& first = add(1, 101);
  first.start(directory_);
  Node& second = add(1, 102);
  harness_.loops.on(0, [&] {
    grey::ErrorText error = grey::empty_error_text();
    EXPECT_EQ(second.links->start(&error).code, grey::StatusCode::already_exists);
    EXPECT_NE(std::string(error.text).find(directory_[1]), std::string::npos) << error.text;
  });
}

}  // namespace
}  // namespace greyd
