// A watcher that records what it is given, and checks the order of its calls.
#ifndef GREY_SERVICE_KV_WATCH_CLIENT_H_
#define GREY_SERVICE_KV_WATCH_CLIENT_H_

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "testing/event_text.h"
#include "testing/service_fixture.h"

namespace grey::kv {

struct WatchClient final : KvWatcher {
  // `service` is a node's, or a signed-in caller.
  void open(Object* service, Loop* loop, std::string_view key, uint32_t flags = kKvWatchPrefix,
            std::string_view since = "") {
    const KvWatchRequest request{sizeof(request), flags, view_of(key), view_of(since), 0};
    lists = (flags & kKvWatchInitial) != 0;
    watch = Ref<KvWatch>::adopt(query_interface<KvWatches>(service)->open(loop, &request, this));
    EXPECT_TRUE(calls.empty()) << "called inside open()";
  }
  // Returns `ok` once it has opened, or the code with which it has ended.
  KvCode await_start(World* world) {
    EXPECT_TRUE(world->run_until([this] { return !calls.empty(); }));
    return is_open ? KvCode::ok : end.value_or(KvCode::internal);
  }
  std::string token() const { return string_of(watch->token()); }
  void resume() {
    paused = false;
    watch->resume();
  }

  void opened() noexcept override {
    EXPECT_TRUE(calls.empty());
    is_open = true;
    called("opened");
  }
  bool events(const KvEventBatch* batch) noexcept override {
    EXPECT_EQ(batch->token.size == 0, lists && !is_synced);
    called("events");
    EXPECT_TRUE(is_open && !paused);
    paused = refuses && refuses();
    if (paused) return false;
    batch_token = string_of(batch->token);
    if (batch->txn_shards != 0) txns.emplace_back(string_of(batch->txn_id), batch->txn_shards);
    for (const KvEvent& event : std::span(batch->events, batch->count)) take(event);
    if (lists && !is_synced && batch->listed == 0) ++changes_while_listing;
    return true;
  }
  void synced() noexcept override {
    EXPECT_TRUE(lists && !is_synced);
    is_synced = true;
    called("synced");
  }
  void ended(KvCode code, const char* text) noexcept override {
    called("ended");
    EXPECT_STRNE(text, "");
    end = code;
    message = text;
  }

  void called(const std::string& method) {
    EXPECT_TRUE(watch && !end) << method << " after the end";
    calls.push_back(method);
    if (on_call) on_call(method);
  }
  void take(const KvEvent& event) {
    const std::string key = string_of(event.key);
    lines.push_back(describe(event));
    EXPECT_NE(event.serial, 0U);
    EXPECT_TRUE(serials.insert(event.serial).second) << key;
    // A put shares its revision with the expiry that it reports.
    const uint64_t order = 2 * event.revision + (event.type == KvEventType::put ? 1 : 0);
    EXPECT_GT(order, std::exchange(last_order[key], order)) << key;
    if (event.type != KvEventType::put) return (void)mirror.erase(key);
    mirror[key] = string_of(event.value);
    ttl_ms[key] = event.ttl_ms;
  }

  std::function<bool()> refuses;
  std::function<void(const std::string& method)> on_call;
  bool lists = false;
  bool is_open = false;
  bool is_synced = false;
  bool paused = false;
  std::optional<KvCode> end;
  std::string message;
  Lines calls;
  Lines lines;
  std::string batch_token;
  std::vector<std::pair<std::string, uint32_t>> txns;  // id and shards
  std::map<std::string, std::string> mirror;
  std::map<std::string, uint64_t> ttl_ms;
  std::map<std::string, uint64_t> last_order;
  std::set<uint64_t> serials;
  int changes_while_listing = 0;
  Ref<KvWatch> watch;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_WATCH_CLIENT_H_
