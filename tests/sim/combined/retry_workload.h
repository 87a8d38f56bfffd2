// Increments and lease grants that are retried in a session, and must return their first results.
#ifndef GREY_TESTS_SIM_COMBINED_RETRY_WORKLOAD_H_
#define GREY_TESTS_SIM_COMBINED_RETRY_WORKLOAD_H_

#include <cstdint>
#include <set>
#include <string>
#include <tuple>

#include "shard_replay.h"
#include "txn_sender.h"

namespace grey::sim {

class RetryWorkload {
 public:
  RetryWorkload(SimCluster* cluster, TxnSender* sender);

  // Sends one random request.
  void step();
  void on_update(const KeyUpdate& update);
  // A recovery may lose writes and sessions, so nothing is checked from here on.
  void expect_data_loss() { checking_ = false; }
  // Once all writes have ended. Returns a result that no write had, or "".
  std::string check() const;

 private:
  using Sum = std::tuple<std::string, uint64_t, std::string>;  // key, revision and value

  void increment();
  void grant_twice();

  SimCluster* cluster_;
  TxnSender* sender_;
  testkit::SimRandom random_;
  std::set<Sum> stored_;
  std::set<Sum> returned_;
  uint64_t grants_ = 0;
  bool checking_ = true;
};

}  // namespace grey::sim

#endif  // GREY_TESTS_SIM_COMBINED_RETRY_WORKLOAD_H_
