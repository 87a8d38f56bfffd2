// Builds transactions for KvTransactions, and runs them to their response.
#ifndef GREY_SERVICE_KV_TXN_CLIENT_H_
#define GREY_SERVICE_KV_TXN_CLIENT_H_

#include <string>
#include <string_view>
#include <vector>

#include "grey/kv_transactions.h"
#include "testing/service_fixture.h"

namespace grey::kv {

// Compares and operations borrow their keys and values.
struct TxnClient final : KvTransactionDone {
  static BufferRef borrow(std::string_view text) {
    return {view_of(text).data, text.size(), nullptr};
  }
  static KvTxnOperation operation(KvTxnVerb verb, std::string_view key, uint32_t flags = 0) {
    return {verb, flags, 0, {}, borrow(key), borrow("value")};
  }
  static KvTxnOperation version_get(std::string_view key) {
    return operation(KvTxnVerb::get, key, kKvGetVersion);
  }
  static KvCompare version_is(std::string_view key, std::string_view version) {
    return {KvCompareKind{kKvVersionIs}, 0, 0, borrow(key), borrow(version)};
  }

  // `service` is a node's, or a signed-in caller.
  KvCode run(World* world, Object* service, Loop* loop, const std::vector<KvCompare>& compares,
             const std::vector<KvTxnOperation>& then, const KvTxnOptions* options = nullptr) {
    KvTxnRequest request{};
    request.struct_size = sizeof(request);
    request.compares = compares.data();
    request.compare_count = static_cast<uint32_t>(compares.size());
    request.then_operations = then.data();
    request.then_count = static_cast<uint32_t>(then.size());
    ended = false;
    query_interface<KvTransactions>(service)->submit(loop, &request, options, this);
    EXPECT_TRUE(world->run_until([&] { return ended; }));
    return code;
  }

  void done(const KvTxnResponse* response) noexcept override {
    ended = true;
    code = response->code;
    message = response->message;
    held = response->held != 0;
    values.clear();
    for (uint32_t i = 0; i < response->result_count; ++i) {
      values.push_back(string_of(response->results[i].value));
    }
  }

  bool ended = false;
  KvCode code = KvCode::internal;
  std::string message;
  bool held = false;
  std::vector<std::string> values;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_TXN_CLIENT_H_
