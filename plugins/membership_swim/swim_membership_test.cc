#include "swim_membership.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstring>
#include <set>

#include "address.h"
#include "grey/peers.h"
#include "grey/testkit/fake_host.h"

namespace grey::swim {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;

class OneObserver final : public testkit::Service<Peers> {
 public:
  PeerObserver* observer = nullptr;

  void assign(uint32_t, const char*, const char*, const uint8_t*) noexcept override {}
  void probe(const char*, ProbeDone*) noexcept override {}
  void set_handler(uint32_t, PeerHandler*) noexcept override {}
  void add_observer(Loop*, PeerObserver* added) noexcept override { observer = added; }
  void remove_observer(Loop*, PeerObserver*) noexcept override { observer = nullptr; }
  Status send(uint32_t, uint32_t, uint32_t, const ByteView*, uint32_t) noexcept override {
    return make_status(StatusCode::unreachable);
  }
  bool info(uint32_t, PeerInfo*) noexcept override { return false; }
  void reset(uint32_t) noexcept override {}
};

// One node of several that share the fake host's loop.
class NodeHost final : public testkit::Service<Host> {
 public:
  NodeHost(testkit::FakeHost& base, std::string name)
      : peers_service(), base_(base), name_(std::move(name)) {}

  OneObserver peers_service;

  uint32_t loop_count() noexcept override { return 1; }
  Loop* loop(uint32_t index) noexcept override { return base_.loop(index); }
  Workers* workers() noexcept override { return base_.workers(); }
  Clock* clock() noexcept override { return base_.clock(); }
  Random* random() noexcept override { return base_.random(); }
  Log* log() noexcept override { return base_.log(); }
  ConfigView* config() noexcept override { return base_.config(); }
  Files* files() noexcept override { return base_.files(); }
  Net* net() noexcept override { return base_.net(); }
  Peers* peers() noexcept override { return &peers_service; }
  Meter* meter() noexcept override { return base_.meter(); }
  MetricsHub* metrics_hub() noexcept override { return nullptr; }
  Object* interface_of(const char*) noexcept override { return nullptr; }
  void identity(Identity* out) noexcept override {
    *out = {};
    std::strcpy(out->node_id, name_.c_str());
    out->boot_nonce = name_.back();
  }
  Status join_cluster(const uint8_t*, uint32_t) noexcept override { return ok_status(); }
  Status raise_level(uint32_t) noexcept override { return ok_status(); }
  const char* plugins_json() noexcept override { return "{}"; }
  void request_shutdown(const char*) noexcept override {}

 private:
  testkit::FakeHost& base_;
  std::string name_;
};

class Lines final : public MemberVisitor {
 public:
  void member(const MemberState* member) noexcept override {
    lines.push_back(std::string(member->node_id) + "=" +
                    std::to_string(static_cast<int>(member->health)));
    if (member->incarnation != 0) heard.insert(member->node_id);
  }
  std::vector<std::string> lines;
  std::set<std::string> heard;  // who has spoken, and is not only linked
};

// Keeps the stream that it gets.
class Dial final : public ConnectDone {
 public:
  explicit Dial(std::vector<Ref<Stream>>* streams) : streams_(streams) {}
  void connected(Status, Stream* stream) noexcept override {
    streams_->push_back(Ref<Stream>::adopt(stream));
    delete this;
  }

 private:
  std::vector<Ref<Stream>>* streams_;
};

std::vector<std::string> members(Plugin* plugin) {
  Lines lines;
  query_interface<Membership>(plugin)->visit(&lines);
  return lines.lines;
}

bool hears(const Ref<SwimMembership>& plugin, const std::string& node_id) {
  Lines lines;
  query_interface<Membership>(plugin.get())->visit(&lines);
  return lines.heard.count(node_id) != 0;
}

class SwimMembershipTest : public testing::Test {
 protected:
  Ref<SwimMembership> started(NodeHost* host, const std::string& address) {
    base_.settings["network.gossip_addr"] = address;
    auto plugin = Ref<SwimMembership>::adopt(new SwimMembership(host));
    ErrorText error = empty_error_text();
    EXPECT_TRUE(plugin->start(&error).ok()) << error.text;
    return plugin;
  }
  void stop(Plugin* plugin) {
    bool stopped = false;
    plugin->stop(completion([&](Status) { stopped = true; }));
    EXPECT_FALSE(stopped);
    EXPECT_TRUE(base_.fake_loop().run_until([&] { return stopped; }));
  }
  static void meet(NodeHost& host, const char* node_id, const char* gossip_address) {
    PeerInfo info{};
    info.number = info.boot_nonce = node_id[0];
    std::strcpy(info.node_id, node_id);
    std::strcpy(info.gossip_address, gossip_address);
    host.peers_service.observer->on_peer_up(&info);
  }

  // As the service does when it has read the control state.
  static void hand_key(const Ref<SwimMembership>& plugin, uint32_t id, bool takes_plain = false) {
    MembershipKey key{};
    key.id = id;
    MembershipKeyRing ring{};
    ring.struct_size = sizeof(ring);
    ring.keys = &key;
    ring.key_count = 1;
    ring.sealing = id;
    ring.takes_plain = takes_plain ? 1 : 0;
    query_interface<MembershipKeys>(plugin.get())->use(&ring);
  }

  // So many more messages, of whomever.
  void run_until_sent(size_t count) {
    const size_t wanted = net_.sniffed.size() + count;
    EXPECT_TRUE(base_.fake_loop().run_until([&] { return net_.sniffed.size() >= wanted; }));
  }

  testkit::FakeHost base_;
  testkit::MemoryNet& net_ = base_.memory_net();
  NodeHost a_host_{base_, "a"};
  NodeHost b_host_{base_, "b"};
};

TEST_F(SwimMembershipTest, NodesMeetThroughAHelloAndPartByGoodbye) {
  auto a = started(&a_host_, "0.0.0.0:1");
  auto b = started(&b_host_, "0.0.0.0:2");
  EXPECT_THAT(members(a.get()), ElementsAre("a=0"));
  meet(a_host_, "b", "b.example:2");
  meet(b_host_, "a", "a.example:1");
  EXPECT_THAT(members(a.get()), ElementsAre("a=0", "b=0"));
  EXPECT_THAT(members(b.get()), ElementsAre("a=0", "b=0"));
  EXPECT_TRUE(base_.fake_loop().run_until([&] { return hears(a, "b") && hears(b, "a"); }));

  bool drained = false;
  a->drain(completion([&](Status) { drained = true; }));
  EXPECT_TRUE(base_.fake_loop().run_until([&] {
    return drained && members(b.get()) == std::vector<std::string>{"a=2", "b=0"};
  }));
  stop(a.get());
  stop(b.get());
  EXPECT_EQ(a_host_.peers_service.observer, nullptr);
}

TEST_F(SwimMembershipTest, NodesHearEachOtherOverTcpWhereUdpIsBlocked) {
  net_.drops_datagrams = true;
  auto a = started(&a_host_, "0.0.0.0:1");
  auto b = started(&b_host_, "0.0.0.0:2");
  meet(b_host_, "a", "");  // only A can dial
  meet(a_host_, "b", "b.example:2");
  EXPECT_TRUE(base_.fake_loop().run_until([&] { return hears(b, "a") && hears(a, "b"); }));
  stop(a.get());
  stop(b.get());
}

TEST_F(SwimMembershipTest, WhereNodesEncryptTheyAreSilentUntilTheyHaveAKey) {
  base_.settings["security.tls.enabled"] = "true";
  for (const bool blocked : {false, true}) {
    net_.drops_datagrams = blocked;  // then TCP carries it all
    auto a = started(&a_host_, "0.0.0.0:1");
    auto b = started(&b_host_, "0.0.0.0:2");
    EXPECT_EQ(a_host_.peers_service.observer, nullptr);
    EXPECT_EQ(members(a.get()).size(), 1u) << "it lists only itself";
    hand_key(a, 1);
    meet(a_host_, "b", "b.example:2");
    run_until_sent(5);
    EXPECT_FALSE(hears(a, "b"));
    hand_key(b, 1);
    meet(b_host_, "a", "a.example:1");
    EXPECT_TRUE(base_.fake_loop().run_until([&] { return hears(a, "b") && hears(b, "a"); }));
    stop(a.get());
    stop(b.get());
  }
  EXPECT_GT(net_.sniffed.size(), 10u);
  for (const std::string& bytes : net_.sniffed) {
    EXPECT_TRUE(bytes.size() == 2 || is_sealed(view_of(bytes))) << "a length, or a seal";
  }
}

// From plain to encrypted: whoever has no key yet is heard as before, until all have one.
TEST_F(SwimMembershipTest, PlainMessagesCountAsLongAsTheClusterSays) {
  auto a = started(&a_host_, "0.0.0.0:1");
  auto b = started(&b_host_, "0.0.0.0:2");
  hand_key(a, 1, true);
  meet(a_host_, "b", "b.example:2");
  meet(b_host_, "a", "a.example:1");
  EXPECT_TRUE(base_.fake_loop().run_until([&] { return hears(a, "b"); }));
  EXPECT_FALSE(hears(b, "a"));
  stop(a.get());
  a = started(&a_host_, "0.0.0.0:1");
  hand_key(a, 1, false);
  meet(a_host_, "b", "b.example:2");
  run_until_sent(20);
  EXPECT_FALSE(hears(a, "b"));
  stop(a.get());
  stop(b.get());
}

TEST_F(SwimMembershipTest, MembersFindRoomAmongStrangersWhoSendNoise) {
  net_.drops_datagrams = true;
  auto a = started(&a_host_, "0.0.0.0:1");
  auto b = started(&b_host_, "0.0.0.0:2");
  std::vector<Ref<Stream>> strangers;
  for (size_t i = 0; i < GossipStreams::kMaxConnections; ++i) {
    net_.connect(base_.loop(0), "a.example:1", 0, new Dial(&strangers));
  }
  EXPECT_TRUE(base_.fake_loop().run_until(
      [&] { return strangers.size() == GossipStreams::kMaxConnections; }));
  const std::string zeros(1 << 16, '\0');
  for (const auto& stranger : strangers) EXPECT_TRUE(stranger->write(view_of(zeros)).ok());
  meet(a_host_, "b", "");
  meet(b_host_, "a", "a.example:1");
  EXPECT_TRUE(base_.fake_loop().run_until([&] { return hears(b, "a") && hears(a, "b"); }));
  // The oldest has given way; the others have not just left with their time.
  EXPECT_FALSE(strangers.front()->write(view_of("x")).ok());
  EXPECT_TRUE(strangers.back()->write(view_of("x")).ok());
  stop(a.get());
  stop(b.get());
}

TEST_F(SwimMembershipTest, StopsInTheMiddleOfALookup) {
  auto a = started(&a_host_, "0.0.0.0:1");
  meet(a_host_, "b", "b.example:2");
  stop(a.get());
}

TEST_F(SwimMembershipTest, StopsWhileANameServerDoesNotAnswer) {
  net_.silent_names = true;
  auto a = started(&a_host_, "0.0.0.0:1");
  meet(a_host_, "b", "b.example:2");
  stop(a.get());
}

TEST_F(SwimMembershipTest, LooksUpAgainAfterAFailure) {
  net_.failing_names = 1;
  auto a = started(&a_host_, "0.0.0.0:1");
  auto b = started(&b_host_, "0.0.0.0:2");
  meet(b_host_, "a", "");
  meet(a_host_, "b", "b.example:2");
  EXPECT_TRUE(base_.fake_loop().run_until([&] { return hears(a, "b"); }));
  stop(a.get());
  stop(b.get());
}

TEST_F(SwimMembershipTest, NamesTheKeyWhenItsAddressIsInUse) {
  auto a = started(&a_host_, "0.0.0.0:1");
  auto b = Ref<SwimMembership>::adopt(new SwimMembership(&b_host_));
  ErrorText error = empty_error_text();
  EXPECT_EQ(b->start(&error).code, StatusCode::already_exists);
  EXPECT_THAT(error.text, HasSubstr("network.gossip_addr"));
  EXPECT_THAT(error.text, HasSubstr("0.0.0.0:1"));
  stop(b.get());
  stop(a.get());
}

TEST_F(SwimMembershipTest, RefusesATimeoutThatIsNoShorterThanTheInterval) {
  base_.settings["probe_interval"] = "200000000";
  base_.settings["probe_timeout"] = "200000000";
  auto a = Ref<SwimMembership>::adopt(new SwimMembership(&a_host_));
  ErrorText error = empty_error_text();
  EXPECT_EQ(a->start(&error).code, StatusCode::invalid_argument);
  EXPECT_THAT(error.text, HasSubstr("probe_timeout"));
  stop(a.get());
}

}  // namespace
}  // namespace grey::swim
