// Two-phase commit over the shards' logs (docs/architecture.md, "Transactions").
//
// Every shard but the home prepares its part and locks its keys. Then one entry in the home's log
// runs the last part and decides. The coordinator stores nothing, so any shard can end the
// transaction without it.
#ifndef GREY_SERVICE_KV_COORDINATOR_H_
#define GREY_SERVICE_KV_COORDINATOR_H_

#include <cstdint>
#include <optional>
#include <vector>

#include "request/router.h"
#include "txn/txn_plan.h"

namespace grey::kv {

struct TxnSettings {
  uint64_t deadline_ns = 0;
  bool abort_on_error = false;
  std::optional<CommandSession> session;
  bool recalls_results = false;  // see kKvRecallResults
  // It aborts, unless its session has the result of an earlier attempt.
  bool must_not_write = false;
  bool may_lock = true;  // see kKvWithoutLocks
};

// The state of a client's transaction, which outlives the response. On the router's loop.
struct TxnJob {
  TxnJob(Router* own_router, const Txn& txn, const TxnSettings& initial)
      : router(own_router), settings(initial), plan(std::in_place, txn, router->map()) {}

  Router* const router;
  TxnSettings settings;
  std::optional<TxnPlan> plan;  // always set; a split replaces it
  RequestSteps steps{router->own_loop()->now_ns()};
  ResultMemory memory;
  bool in_doubt = false;  // an attempt may have been applied, before a split or by a combiner
  std::vector<PartReply> replies;  // by part; a TxnAnswer borrows from them
};

// Always suspends.
Async<TxnAnswer> coordinate_txn(TxnJob* job);

// One attempt for a job with several parts, without a combiner. The prepares and the commit get at
// most `step_limit_ns` each. Always suspends.
Async<TxnAnswer> attempt_txn(TxnJob* job, uint64_t age, uint64_t step_limit_ns);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_COORDINATOR_H_
