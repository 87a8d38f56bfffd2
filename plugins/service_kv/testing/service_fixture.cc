#include "testing/service_fixture.h"

#include <utility>

namespace grey::kv {

void Server::kill() {
  consensus.reset();
  node.kill();
  testing::bury(std::move(plugin));
  testing::bury(std::move(kv));
  testing::bury(std::move(service));
}

void Server::stop() {
  Stopped stopped;
  plugin->stop(&stopped);
  EXPECT_TRUE(node.network->world->run_until([&] { return stopped.done; }));
  kv = {};
  service = {};
  plugin = {};
}

void ServiceTest::TearDown() {
  for (auto& server : servers) {
    if (server->plugin) server->stop();
  }
}

// A task that is still queued frees itself only when it runs.
ServiceTest::~ServiceTest() {
  world.run_for(0);
}

}  // namespace grey::kv
