// Random transactions, leases, compactions and watches in one keyspace, checked against a model.
#ifndef GREY_TESTS_SIM_KEYSPACE_KEYSPACE_WORKLOAD_H_
#define GREY_TESTS_SIM_KEYSPACE_KEYSPACE_WORKLOAD_H_

#include <deque>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "keyspace/keyspace_call.h"
#include "keyspace/keyspace_candidate.h"
#include "keyspace/keyspace_lister.h"
#include "keyspace/keyspace_restorer.h"
#include "keyspace/keyspace_truth.h"
#include "keyspace/keyspace_watcher.h"

namespace grey::sim {

// No check is suspended during a recovery: it may lose revisions, but must not reuse or hide that.
class KeyspaceWorkload {
 public:
  KeyspaceWorkload(SimCluster* cluster, ChangeObserver* observer, const std::string& name);

  void start();
  void step();
  void stop();
  // After stop(). Returns what is wrong or still missing, or "".
  std::string wind_up() const;
  void finish();

 private:
  ModelOperation choose_range(KvVersionedVerb verb);
  ModelOperation choose_operation(bool may_write);
  int64_t choose_revision();
  std::string choose_value();
  void send_transaction();
  void check_transaction(const ModelRequest& request, int64_t floor,
                         const KeyspaceResponse& response);
  void check_refusal(const ModelRequest& request, const KeyspaceResponse& response);
  void send_upkeep();
  void send(const ModelRequest& request, const KeyspaceResponder& done);

  SimCluster* cluster_;
  testkit::SimRandom random_;
  KeyspaceTruth truth_;
  std::deque<KeyspaceWatcher> watchers_;
  std::optional<KeyspaceRestorer> restorer_;
  std::optional<KeyspaceLister> lister_;
  std::deque<KeyspaceCandidate> candidates_;
  std::set<int64_t> acknowledged_;  // the revisions of writes
  std::vector<std::string> refused_values_;
  uint64_t values_ = 0;
  int64_t leases_ = 0;
};

}  // namespace grey::sim

#endif  // GREY_TESTS_SIM_KEYSPACE_KEYSPACE_WORKLOAD_H_
