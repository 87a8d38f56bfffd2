// A client that writes each key once and lists them all. Unlike an overwritten register, a key that
// is lost stays missing, so any later listing exposes the loss.
#ifndef GREY_TESTS_SIM_LEDGER_CLIENT_H_
#define GREY_TESTS_SIM_LEDGER_CLIENT_H_

#include <map>
#include <set>
#include <string>
#include <vector>

#include "sim_cluster.h"

namespace grey::sim {

class LedgerClient {
 public:
  explicit LedgerClient(SimCluster* cluster);

  // Writes and audits until stop(). Revisions must increase within each shard, and
  // from a parent to its children.
  void start();
  void stop() { stopped_ = true; }

  // Requests a listing. If it succeeds, it must hold every key acknowledged before this call.
  void audit();
  uint64_t completed_audits() const { return completed_audits_; }

  // The operator confirmed that `group` may lose the writes acknowledged between `wall_ms`, on the
  // clock of `machine`, and now. `since_split`: it keeps those that it has inherited.
  void accept_loss(uint32_t group, uint32_t machine, uint64_t wall_ms, bool since_split);

 private:
  struct Write {
    std::string key;
    uint32_t group = 0;             // that had its slot at the acknowledgement
    std::vector<uint64_t> wall_ms;  // of the acknowledgement, on each machine's clock
    bool may_be_lost = false;
  };

  void write();

  SimCluster* cluster_;
  testkit::SimRandom random_;
  std::vector<Write> acknowledged_;
  std::map<uint32_t, uint64_t> highest_revision_;  // by group
  uint64_t sent_ = 0;
  uint64_t completed_audits_ = 0;
  bool stopped_ = false;
};

}  // namespace grey::sim

#endif  // GREY_TESTS_SIM_LEDGER_CLIENT_H_
