// The clients, checkers and operators that only the kv target has.
#ifndef GREY_TESTS_SIM_KV_ACTORS_H_
#define GREY_TESTS_SIM_KV_ACTORS_H_

#include "ledger_client.h"
#include "operations_checker.h"
#include "partial_faults.h"
#include "pipeline_client.h"
#include "recovery_operator.h"

namespace grey::sim {

struct KvActors {
  explicit KvActors(SimCluster* cluster)
      : pipelines(cluster),
        ledger(cluster),
        operations(cluster),
        recovery(cluster, &ledger),
        partial_faults(cluster) {}

  PipelineClient pipelines;
  LedgerClient ledger;
  OperationsChecker operations;
  RecoveryOperator recovery;
  PartialFaults partial_faults;
};

}  // namespace grey::sim

#endif  // GREY_TESTS_SIM_KV_ACTORS_H_
