// The parts of a fake service that the testkit lacks.
#ifndef GREY_PLUGINS_API_RESP_TESTING_SERVICE_H_
#define GREY_PLUGINS_API_RESP_TESTING_SERVICE_H_

#include <cstdint>
#include <functional>
#include <span>
#include <string>
#include <vector>

#include "context.h"
#include "grey/testkit/fake_kv.h"

namespace grey::resp {

// Keys of the same length share a shard.
class FakeBatching final : public testkit::Service<KvBatching> {
 public:
  uint32_t shard_of(ByteView key) noexcept override { return static_cast<uint32_t>(key.size); }
  uint32_t has_watch_flags() noexcept override { return watch_flags ? 1 : 0; }
  void refund(uint64_t requests) noexcept override { refunded += requests; }
  KvCode charge(uint64_t /*requests*/, const char** /*message*/) noexcept override {
    return KvCode::ok;
  }

  bool watch_flags = true;
  uint64_t refunded = 0;
};

// Responds with `results` if there are any, and otherwise as if each operation had succeeded.
class FakeTransactions final : public testkit::Service<KvTransactions> {
 public:
  Object* query(const char* id) noexcept override {
    return std::string_view(id) == KvBatching::kInterfaceId ? &batching : nullptr;
  }
  void submit(Loop* loop, const KvTxnRequest* request, const KvTxnOptions* options,
              KvTransactionDone* done) noexcept override {
    std::string& text = asked.emplace_back(options->abort_on_error != 0 ? "abort;" : "");
    for (const KvCompare& compare : std::span(request->compares, request->compare_count)) {
      text += "if" + std::to_string(static_cast<uint32_t>(compare.kind)) + " " +
              string_of(view_of(compare.key)) + ";";
    }
    last_deadline_ns = request->deadline_ns;
    bool declines = false;
    for (const KvTxnOperation& each : std::span(request->then_operations, request->then_count)) {
      declines = declines || (each.flags & declined_flags) != 0;
      constexpr const char* kVerbs[] = {"get ", "put ", "erase ", "add ", "append ", "touch "};
      text += (each.flags == kKvGetVersion ? "version " : kVerbs[static_cast<size_t>(each.verb)]) +
              string_of(view_of(each.key)) + ";";
    }
    const auto respond = [this, done, declines, count = request->then_count,
                          may_abort = options->abort_on_error != 0] {
      std::vector<KvTxnResult> all = results;
      all.resize(count, {KvCode::ok, 0, 12, 0, view_of("5")});
      KvTxnResponse response{sizeof(response),
                             code,
                             "because",
                             held && !declines ? 1U : 0U,
                             0,
                             may_abort && aborts ? 1U : 0U,
                             0,
                             all.data(),
                             held && !declines ? count : 0,
                             0};
      done->done(&response);
    };
    hold ? waiting.push_back(respond) : post(loop, respond);
  }

  KvCode code = KvCode::ok;
  FakeBatching batching;
  uint32_t declined_flags = 0;
  bool held = true;
  bool aborts = false;
  bool hold = false;  // responses then stay in `waiting` until the test calls them
  std::vector<std::function<void()>> waiting;
  std::vector<KvTxnResult> results;
  std::vector<std::string> asked;  // one per transaction
  uint64_t last_deadline_ns = 0;
};

class FakeNamespaces final : public testkit::Service<KvNamespaces> {
 public:
  uint32_t feature_level(Loop* /*loop*/) noexcept override { return level; }
  uint32_t write_quorum(Loop* /*loop*/) noexcept override { return 2; }
  void inspect(Loop* loop, const char* name, KvConsistency /*consistency*/,
               KvNamespaceDone* done) noexcept override {
    reserve(loop, name, done);
  }
  void renew(Loop* loop, const char* name, KvNamespaceDone* done) noexcept override {
    reserve(loop, name, done);
  }
  void reserve(Loop* loop, const char* /*name*/, KvNamespaceDone* done) noexcept override {
    post(loop, [this, done] { done->done(code, "because", state); });
  }

  uint32_t level = 3;
  KvCode code = KvCode::ok;
  KvNamespaceState state = KvNamespaceState::reserved;
};

// A node without access rules yet: it refuses final checks, and leaves the others to the service.
class LoadingAccess final : public testkit::Service<KvAccess> {
 public:
  LoadingAccess(KvService* kv, KvTransactions* txns) : caller_(kv, txns) {}
  KvCaller* sign_in(Loop* /*loop*/, const KvCredentials* /*credentials*/) noexcept override {
    return &caller_;
  }

 private:
  struct Caller final : testkit::Service<KvCaller> {
    Caller(KvService* service, KvTransactions* transactions) : kv(service), txns(transactions) {}
    Object* query(const char* id) noexcept override {
      Object* found = nullptr;
      if (std::string_view(id) == KvService::kInterfaceId) found = kv;
      if (std::string_view(id) == KvTransactions::kInterfaceId) found = txns;
      if (found) found->retain();
      return found;
    }
    KvCode check(const KvCheck* check, const char** message) noexcept override {
      *message = "no rules";
      return check->is_final != 0 ? KvCode::starting : KvCode::ok;
    }
    KvAccessMode mode() noexcept override { return KvAccessMode::off; }
    const char* identity() noexcept override { return "anonymous"; }

    KvService* kv;
    KvTransactions* txns;
  } caller_;
};

}  // namespace grey::resp

#endif  // GREY_PLUGINS_API_RESP_TESTING_SERVICE_H_
