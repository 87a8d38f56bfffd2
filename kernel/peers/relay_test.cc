// Links through a third member.
#include <array>
#include <chrono>
#include <future>

#include "peers/loop_links.h"
#include "peers/peer_links_fixture.h"

namespace greyd {
namespace {

// Refuses new connections to one address, like a firewall.
class FilteredTransport final : public grey::testkit::Service<grey::Transport> {
 public:
  explicit FilteredTransport(grey::Net* net) : net_(net) {}

  void block(std::string address) {
    const std::lock_guard lock(mutex_);
    blocked_ = std::move(address);
  }
  int dials_to(const std::string& address) {
    const std::lock_guard lock(mutex_);
    return dials_[address];
  }
  grey::Status listen(const char* /*purpose*/, const char* address, grey::Acceptor* acceptor,
                      grey::Listener** out, grey::ErrorText* error) noexcept override {
    return net_->listen(address, acceptor, out, error);
  }
  void connect(grey::Loop* loop, const char* /*purpose*/, const char* address, uint64_t timeout_ns,
               grey::ConnectDone* done) noexcept override {
    const std::lock_guard lock(mutex_);
    ++dials_[address];
    if (blocked_ != address) return net_->connect(loop, address, timeout_ns, done);
    grey::post(loop,
               [done] { done->connected(grey::make_status(grey::StatusCode::refused), nullptr); });
  }

 private:
  grey::Net* net_;
  std::mutex mutex_;
  std::string blocked_;
  std::map<std::string, int> dials_;
};

// Nodes 1 and 2 reach each other only through node 3.
class RelayTest : public PeerLinksTest {
 protected:
  RelayTest() {
    other_ = filters_;
    (*filters_)[0]->block(directory_[2]);
    (*filters_)[1]->block(directory_[1]);
    for (uint32_t number = 1; number <= 3; ++number) start_member(number, 100 + number);
    first().wait([&] { return first().up.contains(2); });
  }

  void start_member(uint32_t number, uint64_t nonce) {
    nodes_.push_back(std::make_unique<Node>(harness_, *(*filters_)[number - 1], sink_, number,
                                            nonce, directory_[number], 2'000'000'000));
    Node& node = *nodes_.back();
    members_[number] = &node;
    std::map<uint32_t, std::string> others = directory_;
    others.erase(number);
    node.set_cluster(7);
    node.start(others);
  }
  Node& first() { return *members_[1]; }
  Node& second() { return *members_[2]; }
  bool is_relayed() {
    bool relayed = false;
    harness_.loops.on(0, [&] {
      relayed = grey::query_interface<grey::PeerRoutes>(first().links.get())->is_relayed(2);
    });
    return relayed;
  }
  std::future<grey::Status> drain(Node& node) {
    const auto result = std::make_shared<std::promise<grey::Status>>();
    std::future<grey::Status> future = result->get_future();
    harness_.loops.on(0, [&] {
      node.links->relay_drain().wait(
          grey::completion([result](grey::Status status) { result->set_value(status); }));
    });
    return future;
  }
  void forget_downs() {
    harness_.loops.on(0, [&] { first().downs.clear(); });
  }

  using Filters = std::array<std::unique_ptr<FilteredTransport>, 3>;
  std::shared_ptr<Filters> filters_ =
      std::make_shared<Filters>(Filters{std::make_unique<FilteredTransport>(&harness_.net),
                                        std::make_unique<FilteredTransport>(&harness_.net),
                                        std::make_unique<FilteredTransport>(&harness_.net)});
  std::map<uint32_t, Node*> members_;
};

TEST_F(RelayTest, DeliversInTheSendersName) {
  ASSERT_TRUE(first().send(0, 2, "hello").ok());
  second().wait([&] { return !second().received.empty(); });
  EXPECT_EQ(second().received.front(), std::pair(1U, std::string("hello")));
  EXPECT_EQ(second().senders, std::set<std::string>{"node-1"});
  harness_.loops.on(0, [&] { EXPECT_TRUE(members_[3]->received.empty()); });
  EXPECT_TRUE(is_relayed());
}

TEST_F(RelayTest, TheDirectLinkTakesOverWithoutLossOrReordering) {
  forget_downs();
  int ups = 0;
  harness_.loops.on(0, [&] { ups = first().ups; });
  for (const auto& filter : *filters_) filter->block("");
  const std::string filling(2000, 'x');
  size_t sent = 0;
  for (int after_switch = 0; after_switch < 200;) {
    if (first().send(0, 2, std::to_string(sent) + filling).ok()) ++sent;
    harness_.loops.on(0, [&] { after_switch += first().ups > ups ? 1 : 0; });
  }
  second().wait([&] { return second().received.size() == sent; });
  for (size_t i = 0; i < sent; ++i) ASSERT_EQ(std::stoul(second().received[i].second), i);
  harness_.loops.on(0, [&] { EXPECT_TRUE(first().downs.empty()); });
}

TEST_F(RelayTest, ARenewedLinkEndsTheRelay) {
  first().links->on_loop(0, [this](LoopLinks& links) {
    for (const auto& filter : *filters_) filter->block("");
    links.renew(2);  // dials before the failed link's next attempt
  });
  first().wait(
      [&] { return !grey::query_interface<grey::PeerRoutes>(first().links.get())->is_relayed(2); });
  forget_downs();
  end(*members_[3]);
  first().wait([&] { return !first().up.contains(3); });
  harness_.loops.on(0, [&] { EXPECT_TRUE(first().up.contains(2)); });
}

TEST_F(RelayTest, AFirewallThatRefusesOneDirectionKeepsTheRelay) {
  forget_downs();
  (*filters_)[0]->block("");
  const int dials = (*filters_)[0]->dials_to(directory_[2]);
  // Each of the two loops dials again after a refusal.
  first().wait([&] { return (*filters_)[0]->dials_to(directory_[2]) >= dials + 6; });
  EXPECT_TRUE(is_relayed());
  harness_.loops.on(0, [&] { EXPECT_FALSE(first().was_told(2, grey::PeerDown::rejected)); });
}

TEST_F(RelayTest, LosingTheRelayIsReported) {
  forget_downs();
  end(*members_[3]);
  first().wait([&] { return first().was_told(2, grey::PeerDown::unreachable); });
  EXPECT_EQ(first().send(0, 2, "lost").code, grey::StatusCode::unreachable);
}

TEST_F(RelayTest, ARelayDrainsWhenTheDirectLinkIsUp) {
  forget_downs();
  std::future<grey::Status> drained = drain(*members_[3]);
  ASSERT_EQ(drained.wait_for(std::chrono::milliseconds(100)), std::future_status::timeout);
  for (const auto& filter : *filters_) filter->block("");
  ASSERT_TRUE(drained.get().ok());
  end(*members_[3]);
  first().wait([&] { return !first().up.contains(3); });
  harness_.loops.on(0, [&] { EXPECT_FALSE(first().was_told(2, grey::PeerDown::unreachable)); });
}

TEST_F(RelayTest, ALinkThatStaysCutDelaysOnlyItsRelayAndNotForever) {
  EXPECT_EQ(drain(first()).wait_for(std::chrono::seconds(0)), std::future_status::ready);
  EXPECT_EQ(drain(*members_[3]).get().code, grey::StatusCode::timed_out);
}

TEST_F(RelayTest, ARestartBehindTheRelayIsReported) {
  end(second());
  start_member(2, 202);
  first().wait([&] { return first().up.contains(2) && first().up[2].boot_nonce == 202; });
  harness_.loops.on(0, [&] { EXPECT_TRUE(first().was_told(2, grey::PeerDown::rebooted)); });
}

TEST_F(RelayTest, AForgottenMemberIsNotHeardThroughARelay) {
  harness_.loops.on(0, [&] { second().links->assign(1, nullptr, "", nullptr); });
  harness_.loops.on(1, [] {});
  (void)first().send(0, 2, "too late");
  first().wait([&] { return !first().up.contains(2); });
  harness_.loops.on(0, [&] { EXPECT_TRUE(second().received.empty()); });
}

}  // namespace
}  // namespace greyd
