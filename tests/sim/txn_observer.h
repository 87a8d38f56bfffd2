// Watches the transaction protocol in the shards' logs and engines.
#ifndef GREY_TESTS_SIM_TXN_OBSERVER_H_
#define GREY_TESTS_SIM_TXN_OBSERVER_H_

#include <functional>
#include <map>
#include <set>
#include <utility>

#include "change_observer.h"
#include "shard/txn_id.h"
#include "sim_cluster.h"
#include "txn_faults.h"

namespace grey::sim {

class TxnObserver {
 public:
  // `on_step` is called when a leader applies a step that it has proposed. The run fails if a
  // shard's log has two prepares with one id, except those that a seal has refused, or if a batch
  // has members of several homes without shared_commits=any_home. `truth` observes entries first,
  // and may be null in a run without splits.
  TxnObserver(SimCluster* cluster, const ChangeObserver* truth,
              std::function<void(const TxnEvent&)> on_step);

  // Looks for locks and decisions in the leaders' engines.
  void inspect_engines();
  // Whether an inspection of each shard has found none.
  bool engines_are_clean() const;
  void forget_inspections() { clean_groups_.clear(); }

 private:
  void applying(uint32_t machine, uint32_t group, const CommittedEntry& entry);

  SimCluster* cluster_;
  const ChangeObserver* truth_;
  const std::function<void(const TxnEvent&)> on_step_;
  std::map<std::pair<uint32_t, kv::TxnId>, uint64_t> prepares_;  // their indexes, by group and id
  std::set<uint32_t> clean_groups_;
};

}  // namespace grey::sim

#endif  // GREY_TESTS_SIM_TXN_OBSERVER_H_
