// grey/kv_extensions.h on whole nodes.
#include <gmock/gmock.h>

#include "access/secrets.h"
#include "extension/activation.h"
#include "layout/access_file.h"
#include "testing/service_fixture.h"

namespace grey::kv {
namespace {

struct RecordingExtension final : KvExtensionHandler {
  void activated(ByteView /*lock_key*/, uint64_t lock_revision) noexcept override {
    revision = lock_revision;
  }
  void deactivated() noexcept override { revision = 0; }
  void audit_event(ByteView json) noexcept override { events.push_back(string_of(json)); }

  Ref<KvExtension> opened;
  uint64_t revision = 0;
  std::vector<std::string> events;
};

struct ExtensionTest : ServiceTest {
  void SetUp() override {
    prepare = [](Server& server) {
      AccessRules rules{1, KvAccessMode::enforced, false, {}, {}, {}};
      rules.roles["reader"] = {{"orders/"}, {}};
      rules.grants["plugin:feed"] = {"reader"};
      server.node.identity.level = server.node.identity.highest_level = kTxnLevel;
      ASSERT_TRUE(save_access_file(&server.node.files, nullptr, encode_access_rules(rules)).ok());
    };
    make(3);
    for (size_t i = 0; i < nodes.size(); ++i) {
      nodes.at(i).opened = Ref<KvExtension>::adopt(
          query_interface<KvExtensions>(servers[i]->kv.get())->open("feed", &nodes.at(i)));
    }
  }
  void TearDown() override {
    for (RecordingExtension& node : nodes) close(&node);
    ServiceTest::TearDown();
  }

  void close(RecordingExtension* node) {
    if (!node->opened) return;
    Stopped closed;
    node->opened->close(&closed);
    EXPECT_TRUE(world.run_until([&] { return closed.done; }));
    node->opened = {};
    node->revision = 0;
  }
  KvCode send(KvOperation operation, std::string_view key) {
    Answer answer;
    const KvRequest request = request_for(operation, key, "");
    query_interface<KvService>(nodes[0].opened->caller())
        ->submit(servers[0]->loop(), &request, &answer);
    EXPECT_TRUE(world.run_until([&] { return answer.calls != 0; }));
    return answer.code;
  }
  int64_t active_count() const {
    return std::ranges::count_if(nodes, [](const auto& node) { return node.revision != 0; });
  }
  // Node 2 is active at first, and node 3 is on standby.
  void compete() {
    nodes[1].opened->request_activation();
    ASSERT_TRUE(world.run_until([&] { return nodes[1].revision != 0; }));
    nodes[2].opened->request_activation();
  }

  std::array<RecordingExtension, 3> nodes;
};

TEST_F(ExtensionTest, ItHasItsGrantsAndItsOwnPrefix) {
  EXPECT_STREQ(nodes[0].opened->caller()->identity(), "plugin:feed");
  EXPECT_EQ(send(KvOperation::get, "orders/1"), KvCode::not_found);
  EXPECT_EQ(send(KvOperation::put, "orders/1"), kForbidden);
  EXPECT_EQ(send(KvOperation::put, "plugin/{feed}/state"), KvCode::ok);
  EXPECT_EQ(send(KvOperation::get, "plugin/{other}/state"), kForbidden);
}

TEST_F(ExtensionTest, ItGetsItsOwnNodesAuditEvents) {
  nodes[0].opened->subscribe_to_audit();
  nodes[1].opened->subscribe_to_audit();
  send(KvOperation::put, "orders/1");
  world.run_for(10);
  EXPECT_THAT(nodes[0].events,
              ::testing::ElementsAre(::testing::HasSubstr(R"("identity":"plugin:feed")")));
  EXPECT_TRUE(nodes[1].events.empty());
}

TEST_F(ExtensionTest, OneNodeStaysActiveAndClosingHandsOverAtOnce) {
  compete();
  const uint64_t first = nodes[1].revision;
  EXPECT_FALSE(world.run_until([&] { return nodes[1].revision != first || nodes[2].revision != 0; },
                               30'000));
  close(&nodes[1]);
  EXPECT_TRUE(world.run_until([&] { return nodes[2].revision > first; }, 2'000));
}

TEST_F(ExtensionTest, ACutOffNodeDeactivatesBeforeAnotherTakesOver) {
  compete();
  network.cut("host-2:1", "host-1:1");
  network.cut("host-2:1", "host-3:1");
  EXPECT_TRUE(world.run_until([&] { return nodes[2].revision != 0; }, 2 * Activation::kLeaseTtlMs));
  EXPECT_EQ(active_count(), 1);
}

TEST_F(ExtensionTest, ADeletedLockIsNoticed) {
  compete();
  const uint64_t first = nodes[1].revision;
  ASSERT_EQ(send(KvOperation::erase, "plugin/{feed}/active"), KvCode::ok);
  world.run_for(5'000);
  EXPECT_NE(nodes[1].revision, first);
  EXPECT_EQ(active_count(), 1);
}

}  // namespace
}  // namespace grey::kv
