// Members that are gone, and members that have moved.
#include "grey/glue/ref.h"
#include "grey/peer_directory.h"
#include "grey/peers.h"
#include "peers/peer_links_fixture.h"

namespace greyd {
namespace {

constexpr uint8_t kCluster = 9;
constexpr uint64_t kLaterRun = 256;  // added to a nonce: the same data directory

struct Told final : grey::ExpulsionObserver {
  void on_expelled(const char* why) noexcept override { text = why; }
  std::string text;
};

class PeerDirectoryTest : public PeerLinksTest {
 protected:
  // A member of the cluster that knows nobody yet.
  Node& join(uint32_t number, uint64_t nonce) {
    Node& node = add(number, nonce);
    node.set_cluster(kCluster);
    node.start({});
    return node;
  }
  // Tells the node who has this number, and where.
  void introduce(Node& to, uint32_t number, const std::string& address, uint8_t instance) {
    const uint8_t uuid[16] = {instance};
    harness_.loops.on(0, [&] { to.links->assign(number, address.c_str(), "", uuid); });
  }
  grey::Ref<grey::PeerDirectory> directory_of(Node& node) {
    return grey::query_interface<grey::PeerDirectory>(node.links.get());
  }
  std::string address_at(Node& node, uint32_t number) {
    char address[264];
    return directory_of(node)->address(number, address, sizeof(address)) ? address : "";
  }
  void set_observer(Node& node, grey::ExpulsionObserver* observer) {
    harness_.loops.on(0, [&] { directory_of(node)->set_observer(observer); });
  }
};

TEST_F(PeerDirectoryTest, WhoIsGoneIsToldWhyAndGetsNoLink) {
  Node& first = join(1, 101);
  const uint8_t gone[16] = {102};
  harness_.loops.on(0, [&] { directory_of(first)->expel(gone, "was removed on a day"); });
  Node& second = join(2, 102);
  Told told;
  set_observer(second, &told);
  introduce(second, 1, directory_[1], 101);
  second.wait([&] { return second.was_told(1, grey::PeerDown::rejected) && !told.text.empty(); });
  set_observer(second, nullptr);
  EXPECT_EQ(told.text, "node-2 was removed on a day");
  EXPECT_TRUE(first.up.empty());
}

TEST_F(PeerDirectoryTest, AMemberThatHasMovedIsDialledWhereItSaysThatItIs) {
  Node& first = join(1, 101);
  const std::string former = directory_[2];
  introduce(first, 2, former, 102);
  directory_[2] = directory_[3];
  Node& second = join(2, 102 + kLaterRun);
  introduce(second, 1, directory_[1], 101);
  first.wait([&] { return first.up.contains(2); });
  second.wait([&] { return second.up.contains(1); });
  EXPECT_EQ(address_at(first, 2), directory_[3]);
  ASSERT_TRUE(first.send(0, 2, "to the new place").ok());
  second.wait([&] { return !second.received.empty(); });
}

TEST_F(PeerDirectoryTest, NobodyElseMovesThere) {
  Node& first = join(1, 101);
  introduce(first, 2, directory_[2], 102);
  directory_[2] = directory_[3];
  Node& other = join(2, 103);  // of another data directory
  introduce(other, 1, directory_[1], 101);
  other.wait([&] { return other.was_told(1, grey::PeerDown::rejected); });
  EXPECT_NE(address_at(first, 2), directory_[3]);
}

// Without a certificate anybody may say that he is a member that is down.
TEST_F(PeerDirectoryTest, NobodyMovesToAHostThatIsNotKnown) {
  Node& first = join(1, 101);
  introduce(first, 2, "127.0.0.2" + directory_[2].substr(directory_[2].rfind(':')), 102);
  directory_[2] = directory_[3];
  Node& second = join(2, 102 + kLaterRun);
  introduce(second, 1, directory_[1], 101);
  second.wait([&] { return second.was_told(1, grey::PeerDown::rejected); });
  EXPECT_NE(address_at(first, 2), directory_[3]);
}

TEST_F(PeerDirectoryTest, ACopyOfAMemberThatIsThereHasNotMoved) {
  Node& first = join(1, 101);
  Node& second = join(2, 102);
  const std::string place = directory_[2];
  introduce(first, 2, place, 102);
  introduce(second, 1, directory_[1], 101);
  first.wait([&] { return first.up.contains(2); });
  second.wait([&] { return second.up.contains(1); });
  harness_.loops.on(0, [&] { first.downs.clear(); });
  directory_[2] = directory_[3];
  Node& copy = join(2, 102 + kLaterRun);
  introduce(copy, 1, directory_[1], 101);
  copy.wait([&] { return copy.was_told(1, grey::PeerDown::rejected); });
  EXPECT_EQ(address_at(first, 2), place);
  harness_.loops.on(0, [&] {
    EXPECT_TRUE(first.downs.empty());
    EXPECT_EQ(copy.ups, 0) << "it was taken for the member";
  });
}

}  // namespace
}  // namespace greyd
