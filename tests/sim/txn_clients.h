// The transaction workloads of a run, with their faults and final checks.
#ifndef GREY_TESTS_SIM_TXN_CLIENTS_H_
#define GREY_TESTS_SIM_TXN_CLIENTS_H_

#include <deque>
#include <functional>
#include <string>

#include "bank_workload.h"
#include "list_workload.h"
#include "txn_faults.h"
#include "txn_observer.h"

namespace grey::sim {

class TxnClients {
 public:
  // See TxnObserver for `truth`.
  TxnClients(SimCluster* cluster, const ChangeObserver* truth);

  // Sends requests until stop().
  void start();
  void stop() { stopped_ = true; }
  TxnFaults& faults() { return faults_; }
  const TxnSender::Counts& counts() const { return sender_.counts(); }

  // Checks the history so far. Requests continue unchecked, so that a recovery meets open locks.
  void expect_data_loss();
  // Continues with new keys and a new history.
  void end_data_loss();

  // After stop(), advances the final reads and the search for leftover locks and decisions.
  // Returns what is still missing, or "".
  std::string wind_up();
  // Repeats that search, until it returns "". For an idle cluster, because wind_up() cannot see
  // the writes that the service has not passed to the engine yet.
  std::string find_late_leftovers();
  // Fails the run if the history has an anomaly.
  void check_history();

 private:
  struct Workloads {
    Workloads(SimCluster* cluster, TxnSender* sender, const std::string& prefix)
        : bank(cluster, sender, prefix), lists(cluster, sender, prefix) {}

    BankWorkload bank;
    ListWorkload lists;
  };

  void watch_key();

  SimCluster* cluster_;
  testkit::SimRandom random_;
  const uint64_t mean_pause_us_;
  TxnSender sender_;
  TxnFaults faults_;
  TxnObserver observer_;
  std::deque<Workloads> workloads_;  // the last is current; the others may still get responses
  bool stopped_ = false;
  bool searches_again_ = false;
  bool may_lose_writes_ = false;
};

}  // namespace grey::sim

#endif  // GREY_TESTS_SIM_TXN_CLIENTS_H_
