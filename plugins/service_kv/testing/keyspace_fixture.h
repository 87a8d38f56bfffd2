// Three nodes with one shard, and a client of their versioned keyspace `k`.
#ifndef GREY_SERVICE_KV_TESTING_KEYSPACE_FIXTURE_H_
#define GREY_SERVICE_KV_TESTING_KEYSPACE_FIXTURE_H_

#include <optional>
#include <span>
#include <string>
#include <vector>

#include "access/secrets.h"
#include "layout/access_file.h"
#include "layout/keyspace_levels.h"
#include "testing/event_text.h"
#include "testing/keyspace_operations.h"
#include "testing/service_fixture.h"

namespace grey::kv {

inline std::string item_text(const KvVersionedItem& item) {
  return string_of(item.key) + "=" + string_of(item.value);
}

struct KeyspaceResponse final : KvVersionedDone {
  void done(const KvVersionedResponse* response) noexcept override {
    code = response->code;
    status = response->status;
    results.assign(response->results, response->results + response->result_count);
    for (const KvVersionedResult& result : results) {
      for (const auto& item : std::span(result.items, result.item_count)) {
        items.push_back(item_text(item));
      }
    }
  }
  std::optional<KvCode> code;
  KvKeyspaceStatus status{};
  std::vector<KvVersionedResult> results;  // their pointers are no longer valid
  Lines items;                             // of all results
};

struct KeyspaceWatcher final : KvVersionedWatcher {
  void opened(const KvKeyspaceStatus* /*status*/) noexcept override { is_open = true; }
  bool events(const KvVersionedEvent* given, uint64_t count,
              const KvKeyspaceStatus* /*status*/) noexcept override {
    if (is_paused) return false;
    for (const auto& event : std::span(given, count)) lines.push_back(item_text(event.item));
    return true;
  }
  void ended(KvCode code, const char* /*message*/,
             const KvKeyspaceStatus* status) noexcept override {
    end = code;
    if (code == kRevisionCompacted) compacted = status->compacted;
  }
  bool is_open = false;
  bool is_paused = false;
  Lines lines;
  std::optional<KvCode> end;
  int64_t compacted = 0;
  Ref<KvVersionedWatch> watch;
};

struct KeyspaceFixture : ServiceTest {
  // Before start(). It enforces access control, and makes `name` a role, a token and its secret.
  void add_identity(const std::string& name, const Role& role) {
    rules.roles[name] = role;
    rules.tokens[name] = {sha256(name), {name}, 0, 0};
    rules.tokens["root"] = {sha256("root"), {kAdminRole}, 0, 0};
  }
  // Signs in as the admin `root` if there are identities.
  void start(uint32_t level = kKeyspaceLimitsLevel) {
    settings["storage.shards"] = std::to_string(shards);
    prepare = [this, level](Server& server) {
      server.node.identity.level = server.node.identity.highest_level = level;
      if (rules.tokens.empty()) return;
      ASSERT_TRUE(save_access_file(&server.node.files, nullptr, encode_access_rules(rules)).ok());
    };
    make(3);
    world.run_for(3000);
    sign_in(rules.tokens.empty() ? "" : "root");
  }
  void TearDown() override {
    ServiceTest::TearDown();
    caller = {};
  }

  // It does not lead, so its requests are forwarded.
  Server& entry() { return *servers[1]; }
  void sign_in(std::string_view secret) {
    KvCredentials credentials{};
    credentials.struct_size = sizeof(credentials);
    credentials.remote_address = "127.0.0.1:5";
    credentials.has_token = secret.empty() ? 0 : 1;
    credentials.token = view_of(secret);
    caller = Ref<KvCaller>::adopt(
        query_interface<KvAccess>(entry().kv.get())->sign_in(entry().loop(), &credentials));
  }

  // The response is in `last`.
  KvCode run(const ops::List& operations) {
    const KvVersionedRequest request{sizeof(request),
                                     kKvCreateKeyspace,
                                     view_of(keyspace),
                                     operations.data(),
                                     static_cast<uint32_t>(operations.size()),
                                     KvConsistency::linearizable,
                                     0};
    last = {};
    query_interface<KvVersioned>(caller.get())->submit(entry().loop(), &request, &last);
    EXPECT_TRUE(world.run_until([this] { return last.code.has_value(); }));
    return last.code.value_or(KvCode::internal);
  }
  KvCode run(const KvVersionedOperation& operation) { return run(ops::List{operation}); }
  // Returns the keyspace's revision.
  int64_t must(const KvVersionedOperation& operation) {
    EXPECT_EQ(run(operation), KvCode::ok);
    return last.status.revision;
  }
  Lines all_items(int64_t revision = 0) {
    must(ops::range("", ops::kNoEnd, revision));
    return last.items;
  }
  // Returns once it has opened or ended.
  void watch(KeyspaceWatcher* watcher, std::string_view key, std::string_view end,
             int64_t from = 0) {
    const KvVersionedWatchRequest request{
        sizeof(request), kKvCreateKeyspace, view_of("k"), view_of(key), view_of(end), from, 0};
    watcher->watch = Ref<KvVersionedWatch>::adopt(
        query_interface<KvVersioned>(caller.get())->watch(entry().loop(), &request, watcher));
    EXPECT_TRUE(world.run_until([watcher] { return watcher->is_open || watcher->end; }));
  }
  JsonAnswer act(const char* name, const std::string& body = "{}") {
    JsonAnswer answer;
    query_interface<KvService>(caller.get())
        ->act(entry().loop(), name, view_of(body), world.now_ns + 5'000'000'000, &answer);
    EXPECT_TRUE(world.run_until([&] { return answer.calls != 0; }));
    return answer;
  }

  int shards = 1;
  std::string keyspace = "k";  // of run()
  AccessRules rules{1, KvAccessMode::enforced, false, {}, {}, {}};
  Ref<KvCaller> caller;
  KeyspaceResponse last;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_TESTING_KEYSPACE_FIXTURE_H_
