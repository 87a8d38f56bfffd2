// Sends conditions and steps to the service as one transaction.
#ifndef GREY_PLUGINS_API_RESP_TRANSACTION_H_
#define GREY_PLUGINS_API_RESP_TRANSACTION_H_

#include <cstdint>
#include <span>

#include "context.h"
#include "plan.h"

namespace grey::resp {

struct Transaction {
  std::span<const Condition> conditions;
  std::span<const Step> steps;
  uint64_t deadline_ns = 0;
  uint64_t commands = 1;  // for the rate limit; 0: it continues one that has been counted
  bool abort_on_error = false;
};

// The transaction is copied. `done` is called later, on `loop`.
void submit_transaction(Context* context, const Login& login, Loop* loop,
                        const Transaction& transaction, KvCalls::TransactionAnswer done);

inline std::span<const KvTxnResult> results_of(const KvTxnResponse& response) {
  return {response.results, response.code == KvCode::ok ? response.result_count : 0};
}

}  // namespace grey::resp

#endif  // GREY_PLUGINS_API_RESP_TRANSACTION_H_
