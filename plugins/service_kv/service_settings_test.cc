// Cluster settings and the feature level.
#include "layout/move_settings.h"
#include "testing/service_fixture.h"

namespace grey::kv {
namespace {

TEST_F(ServiceTest, MoveSettingsNeedTheirFeatureLevel) {
  prepare = [](Server& server) {
    server.node.identity.level = server.node.identity.highest_level = kMoveSettingsLevel - 1;
  };
  make(3);
  world.run_for(5000);
  const auto set = [this](std::string_view body) {
    JsonAnswer answer;
    Server& at = *servers[1];
    at.kv->act(at.loop(), "settings", view_of(body), world.now_ns + 2'000'000'000, &answer);
    EXPECT_TRUE(world.run_until([&] { return answer.calls != 0; }));
    return answer;
  };
  EXPECT_EQ(set(R"({"snapshot_rate": 1000000})").status, 501u);
  EXPECT_EQ(set(R"({"concurrent_moves": 4, "write_quorum": 3})").status, 501u);
  EXPECT_EQ(set(R"({"split_size": 1000000})").status, 501u);
  JsonAnswer split;
  servers[1]->kv->act(servers[1]->loop(), "split", view_of(R"({"shard": 0})"),
                      world.now_ns + 2'000'000'000, &split);
  EXPECT_TRUE(world.run_until([&] { return split.calls != 0; }));
  EXPECT_EQ(split.status, 501u);
  JsonAnswer reset = set(R"({"concurrent_moves": null, "read_quorum": 3})");
  EXPECT_EQ(reset.document["read_quorum"], 3);
  EXPECT_EQ(reset.document["write_quorum"], 2);
  EXPECT_EQ(reset.document["split_size"], 0);
}

}  // namespace
}  // namespace grey::kv
