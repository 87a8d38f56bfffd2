// One request of a transaction client, and how it is submitted to a node's service.
#ifndef GREY_TESTS_SIM_TXN_CALL_H_
#define GREY_TESTS_SIM_TXN_CALL_H_

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "grey/kv_transactions.h"
#include "lease_id.h"

namespace grey::sim {

struct TxnCall {
  // A plain request or a listing performs the only operation of `then`.
  enum class Api { transaction, plain, listing };
  struct Compare {
    KvCompareKind kind = KvCompareKind::exists;
    std::string key;
    uint64_t operand = 0;
    std::string value = {};
  };
  struct Operation {
    KvTxnVerb verb = KvTxnVerb::get;
    std::string key;
    std::string value = {};
    uint32_t flags = 0;
    uint64_t ttl_ms = 0;
    LeaseId lease = {};
  };

  bool writes() const;
  // Adds an operation that always fails, and makes that abort the transaction.
  void spoil(const std::string& missing_key);

  Api api = Api::transaction;
  std::vector<Compare> compares;
  std::vector<Operation> then;
  std::vector<Operation> otherwise;
  bool abort_on_error = false;
  uint64_t session = 0;  // 0: none
  uint64_t serial = 0;
  uint64_t timeout_ms = 0;
};

struct TxnResponse {
  struct Result {
    KvCode code = KvCode::ok;
    uint64_t revision = 0;
    std::string value;
  };

  bool took_effect() const { return code == KvCode::ok && !aborted; }
  bool in_doubt() const { return code == KvCode::unknown_outcome || code == KvCode::internal; }

  KvCode code = KvCode::unknown_outcome;
  bool held = true;
  bool aborted = false;
  std::vector<Result> results = {};  // a repeated response has them only if it has an add
  bool repeated = false;
};

using TxnResponder = std::function<void(const TxnResponse&)>;

// On `loop`, where `done` is called later.
void submit_call(KvService* service, Loop* loop, const TxnCall& call, TxnResponder done);

}  // namespace grey::sim

#endif  // GREY_TESTS_SIM_TXN_CALL_H_
