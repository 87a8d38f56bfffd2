// Who is there, and whom a number stands for.
#include <cstring>

#include "peers/hand_made_node.h"
#include "peers/peer_links_fixture.h"

namespace greyd {
namespace {

constexpr uint8_t kCluster = 9;

struct Answer final : grey::ProbeDone {
  void probed(grey::Status result, const grey::PeerInfo* told,
              const char* words) noexcept override {
    if (told) info = *told;
    why = words;
    status = result;
    done = true;
  }
  grey::Status status = grey::ok_status();
  grey::PeerInfo info = {};
  std::string why;
  bool done = false;
};

class ProbeTest : public PeerLinksTest {
 protected:
  ProbeTest() : first_(add(1, 101)) { first_.start({}); }

  Answer probe(uint32_t number) {
    Answer answer;
    harness_.loops.on(0, [&] {
      first_.links->probe(directory_[number].c_str(), &answer);
      EXPECT_FALSE(answer.done);
    });
    first_.wait([&] { return answer.done; });
    return answer;
  }
  // From now on the number stands for the data directory of the node with this boot nonce.
  void pin(uint32_t number, uint8_t nonce) {
    const uint8_t uuid[16] = {nonce};
    harness_.loops.on(0,
                      [&] { first_.links->assign(number, directory_[number].c_str(), "", uuid); });
  }

  Node& first_;
};

// Also to one that it knows, and would have a link with.
TEST_F(ProbeTest, ABlankNodeSaysWhoItIs) {
  add(2, 102).start({{1, directory_[1]}});
  const Answer answer = probe(2);
  EXPECT_TRUE(answer.status.ok()) << answer.why;
  EXPECT_STREQ(answer.info.node_id, "node-2");
  EXPECT_EQ(answer.info.raft_address, directory_[2]);
  EXPECT_EQ(answer.info.instance_uuid[0], 102);
  EXPECT_FALSE(is_in_cluster(answer.info));
}

// Also one that is linked with who asks: that link stays as it is.
TEST_F(ProbeTest, AMemberTellsItsClusterOnlyAndLosesNoLink) {
  Node& second = add(2, 102);
  Node& third = add(3, 103);
  for (Node* node : {&second, &third}) {
    node->start({{2, directory_[2]}, {3, directory_[3]}});
    node->set_cluster(kCluster);
  }
  second.wait([&] { return second.up.contains(3) && second.up[3].boot_nonce != 0; });
  harness_.loops.on(0, [&] { second.downs.clear(); });
  for (int i = 0; i < 3; ++i) {
    const Answer answer = probe(2);
    EXPECT_TRUE(answer.status.ok()) << answer.why;
    EXPECT_EQ(answer.info.cluster_id[0], kCluster);
    EXPECT_STREQ(answer.info.node_id, "");
  }
  ASSERT_TRUE(third.send(0, 2, "still there").ok());
  second.wait([&] { return !second.received.empty(); });
  harness_.loops.on(0, [&] { EXPECT_TRUE(second.downs.empty()); });
}

TEST_F(ProbeTest, SaysWhyNobodyCanBeHad) {
  const Answer nobody = probe(2);
  EXPECT_EQ(nobody.status.code, grey::StatusCode::refused);
  EXPECT_EQ(nobody.why, "connection refused");

  HandMadeNode older(harness_, directory_[2]);
  older.level = kLevels.highest + 1;
  const Answer foreign = probe(2);
  EXPECT_EQ(foreign.status.code, grey::StatusCode::permission_denied);
  EXPECT_NE(foreign.why.find("reads feature levels"), std::string::npos) << foreign.why;

  FunctionAcceptor web;
  web.accepted = [&](grey::Ref<grey::Stream> stream) {
    Peer& peer = harness_.new_peer();
    peer.take(std::move(stream));
    (void)peer.stream->write(grey::view_of("HTTP/1.1 400 Bad Request\r\n\r\n"));
  };
  (void)harness_.listen(&web, directory_[3].c_str());
  const Answer stranger = probe(3);
  EXPECT_EQ(stranger.status.code, grey::StatusCode::permission_denied);
  EXPECT_NE(stranger.why.find("is not a node"), std::string::npos) << stranger.why;
}

// A disk was wiped: whoever answers at the address of node 2 is not node 2.
TEST_F(ProbeTest, ANumberStandsForOneDataDirectory) {
  first_.set_cluster(kCluster);
  Node* second = &add(2, 102);
  second->start({{1, directory_[1]}});
  second->set_cluster(kCluster);
  pin(2, 102);
  first_.wait([&] { return first_.up.contains(2); });
  end(*second);

  second = &add(2, 150);
  second->start(directory_);  // it finds its old place in the list
  first_.wait([&] { return first_.was_told(2, grey::PeerDown::another); });
  EXPECT_EQ(first_.send(0, 2, "to node 2").code, grey::StatusCode::unreachable);
  (void)second->send(0, 1, "from node 2");
  second->set_cluster(kCluster);
  second->wait([&] { return second->was_told(1, grey::PeerDown::rejected); });
  harness_.loops.on(0, [&] { EXPECT_TRUE(first_.received.empty()); });
  end(*second);

  second = &add(2, 102 + 256);  // the old directory again
  second->start({{1, directory_[1]}});
  second->set_cluster(kCluster);
  first_.wait([&] { return first_.up.contains(2); });
  pin(2, 151);  // it was replaced since
  first_.wait([&] { return !first_.up.contains(2); });
  EXPECT_FALSE(first_.send(0, 2, "to node 2").ok());
}

}  // namespace
}  // namespace greyd
