#include "transaction.h"

#include <utility>
#include <vector>

namespace grey::resp {

void submit_transaction(Context* context, const Login& login, Loop* loop,
                        const Transaction& transaction, KvCalls::TransactionAnswer done) {
  std::vector<KvCompare> compares;
  compares.reserve(transaction.conditions.size());
  for (const Condition& each : transaction.conditions) {
    compares.push_back({each.kind, 0, each.revision, each.key.ref(), each.value.ref()});
  }
  const uint64_t now_ms = context->host->clock()->wall_ms();
  std::vector<KvTxnOperation> operations;
  operations.reserve(transaction.steps.size());
  for (const Step& step : transaction.steps) {
    operations.push_back(
        {step.verb, step.flags, step.ttl_at(now_ms), {}, step.key.ref(), step.value.ref()});
  }
  KvTxnRequest request{};
  request.struct_size = sizeof(request);
  request.deadline_ns = transaction.deadline_ns;
  request.compares = compares.data();
  request.compare_count = static_cast<uint32_t>(compares.size());
  request.then_operations = operations.data();
  request.then_count = static_cast<uint32_t>(operations.size());
  KvTxnOptions options{};
  options.struct_size = sizeof(options);
  options.abort_on_error = transaction.abort_on_error ? 1 : 0;
  options.request_count =
      transaction.commands == 0 && login.batching ? kKvAlreadyCounted : transaction.commands;
  context->calls->submit(loop, login.txns, request, options, std::move(done));
}

}  // namespace grey::resp
