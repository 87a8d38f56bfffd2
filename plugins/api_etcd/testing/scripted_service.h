// A keyspace whose responses and watch callbacks happen when the test says so. It keeps a history
// for the watches, but requests do not change it.
#ifndef GREY_PLUGINS_API_ETCD_TESTING_SCRIPTED_SERVICE_H_
#define GREY_PLUGINS_API_ETCD_TESTING_SCRIPTED_SERVICE_H_

#include <cstdint>
#include <deque>
#include <string>
#include <string_view>
#include <vector>

#include "grey/glue/ref.h"
#include "grey/kv_access.h"
#include "grey/kv_versioned.h"
#include "grey/testkit/service.h"
#include "testing/scripted_probe.h"

namespace grey::etcd {

class ScriptedService;

class ScriptedWatch final : public Implements<KvVersionedWatch> {
 public:
  ScriptedWatch(ScriptedService* service, const KvVersionedWatchRequest& request,
                KvVersionedWatcher* watcher);

  void resume() noexcept override { is_paused = false; }
  int64_t progress() noexcept override { return is_open && !is_paused ? after_ : 0; }
  uint64_t silent_ms() noexcept override;

  // The watcher may destroy it in both. step() opens it or offers the next revisions, and returns
  // false if there was nothing to do.
  bool step();
  void end(KvCode code);

  const std::string key;
  const std::string range_end;
  const uint32_t flags;
  bool is_open = false;
  bool is_paused = false;

 private:
  ~ScriptedWatch() override;

  ScriptedService* const service_;
  KvVersionedWatcher* const watcher_;
  int64_t after_;  // it has delivered this revision; negative: it starts when it opens
};

class ScriptedService final : public testkit::Service<KvVersioned> {
 public:
  struct Request {
    std::vector<KvVersionedOperation> operations;  // without their bytes
    std::string key;                               // of the first one
    KvConsistency consistency;
    uint64_t timeout_ns;
    KvVersionedDone* done;
  };
  struct Change {
    std::string key;
    std::string value;  // empty: a deletion
    int64_t revision = 0;
    const Change* previous = nullptr;
  };

  bool is_serving(Loop* /*loop*/) noexcept override { return is_member; }
  void submit(Loop* loop, const KvVersionedRequest* request,
              KvVersionedDone* done) noexcept override;
  KvVersionedWatch* watch(Loop* loop, const KvVersionedWatchRequest* request,
                          KvVersionedWatcher* watcher) noexcept override;
  KvAccess* access() { return &access_; }
  KvKeyspaceReport& report() { return access_.caller.probe.report; }
  const std::string& last_token() const { return access_.last_token; }

  // Adds one revision to the history.
  void commit(std::vector<Change> changes);
  void put(std::string key, std::string value) { commit({{std::move(key), std::move(value)}}); }
  // A range finds the key "k" with `range_value`. Compares hold, and leases have a TTL of 10 s.
  void respond(size_t index = 0, KvCode code = KvCode::ok);
  // The same, but its ranges find these keys, one each. An empty key is none.
  struct Found {
    std::string key;
    int64_t create_revision = 0;
  };
  void respond_with(std::vector<Found> found);
  // Responds to all requests, and steps each watch. False: there was nothing to do.
  bool step();

  std::deque<Request> requests;         // that wait for their responses
  std::vector<ScriptedWatch*> watches;  // until they are released
  std::deque<Change> history;
  KvKeyspaceStatus status{
      .revision = 1, .compacted = 0, .term = 1, .keys = 0, .bytes = 0, .history_bytes = 0};
  std::string range_value = "v";
  // Unless it is empty, a range with kKvInParts finds these sorted keys instead, two at a time.
  std::vector<std::string> listed_keys;
  int64_t revisions_per_batch = 1;
  uint64_t leader_silent_ms = 0;
  bool is_member = true;

 private:
  // Every client has all permissions.
  struct Identity final : testkit::Service<KvCaller> {
    explicit Identity(KvVersioned* service) : keyspaces(service) {}
    Object* query(const char* interface_id) noexcept override {
      if (std::string_view(interface_id) == KvKeyspaceProbe::kInterfaceId) return &probe;
      return std::string_view(interface_id) == KvVersioned::kInterfaceId ? keyspaces : nullptr;
    }
    KvCode check(const KvCheck*, const char**) noexcept override { return KvCode::ok; }
    KvAccessMode mode() noexcept override { return KvAccessMode::off; }
    const char* identity() noexcept override { return "anonymous"; }

    KvVersioned* const keyspaces;
    ScriptedProbe probe;
  };
  struct Access final : testkit::Service<KvAccess> {
    explicit Access(KvVersioned* service) : caller(service) {}
    KvCaller* sign_in(Loop* loop, const KvCredentials* credentials) noexcept override;

    Identity caller;
    std::string last_token;
  };

  void respond_with_part(const Request& request);

  Access access_{this};
  std::vector<Found> found_;  // for the next response
};

}  // namespace grey::etcd

#endif  // GREY_PLUGINS_API_ETCD_TESTING_SCRIPTED_SERVICE_H_
