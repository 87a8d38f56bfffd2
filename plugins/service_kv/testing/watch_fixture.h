// Watches through three whole nodes. Node 1 leads, and every node has two loops.
#ifndef GREY_SERVICE_KV_TESTING_WATCH_FIXTURE_H_
#define GREY_SERVICE_KV_TESTING_WATCH_FIXTURE_H_

#include <deque>

#include "shard/txn_id.h"
#include "testing/service_fixture.h"
#include "testing/watch_client.h"

namespace grey::kv {

struct WatchFixture : ServiceTest {
  void start(uint32_t level = kTxnLevel) {
    prepare = [level](Server& server) {
      server.node.identity.level = server.node.identity.highest_level = level;
    };
    make(3, 2);
  }
  void TearDown() override {
    clients.clear();
    ServiceTest::TearDown();
  }

  // Successive watches alternate between the loops.
  WatchClient& begin(uint32_t server, std::string_view key, uint32_t flags = kKvWatchPrefix,
                     std::string_view since = "") {
    Server& at = *servers[server - 1];
    WatchClient& client = clients.emplace_back();
    client.open(at.plugin.get(), at.loop(clients.size() % 2), key, flags, since);
    return client;
  }
  WatchClient& watch(uint32_t server, std::string_view key, uint32_t flags = kKvWatchPrefix,
                     std::string_view since = "") {
    WatchClient& client = begin(server, key, flags, since);
    EXPECT_EQ(client.await_start(&world), KvCode::ok) << client.message;
    return client;
  }
  KvCode start_code(std::string_view key, uint32_t flags, std::string_view since = "") {
    return begin(2, key, flags, since).await_start(&world);
  }
  void write(const std::string& key, const std::string& value) {
    ASSERT_EQ(put(1, key, value).code, KvCode::ok);
    data[key] = value;
  }
  void erase(const std::string& key) {
    finish(1, request_for(KvOperation::erase, key, ""));
    data.erase(key);
  }
  // Returns their events.
  Lines write_many(int count, const std::string& value) {
    Lines lines;
    for (int i = 0; i < count; ++i) {
      write("k/" + std::to_string(i), value);
      lines.push_back("k/" + std::to_string(i) + "=" + value);
    }
    return lines;
  }
  // For events of several shards.
  static Lines sorted(Lines lines) {
    std::ranges::sort(lines);
    return lines;
  }
  double metric(uint32_t server, const std::string& name) {
    return servers[server - 1]->node.host->metrics[name + "{}"];
  }

  std::deque<WatchClient> clients;
  std::map<std::string, std::string> data;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_TESTING_WATCH_FIXTURE_H_
