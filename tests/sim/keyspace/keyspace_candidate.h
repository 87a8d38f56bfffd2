// Competes for a lock in a keyspace, with the transactions of etcd's Lock and Election services.
#ifndef GREY_TESTS_SIM_KEYSPACE_KEYSPACE_CANDIDATE_H_
#define GREY_TESTS_SIM_KEYSPACE_KEYSPACE_CANDIDATE_H_

#include <string>

#include "keyspace/keyspace_call.h"
#include "keyspace/keyspace_truth.h"

namespace grey::sim {

// The run fails if it acquires the lock, or writes as its owner, while an older candidate exists.
class KeyspaceCandidate {
 public:
  // Its leases have the ids above `lease`.
  KeyspaceCandidate(SimCluster* cluster, const KeyspaceTruth* truth, int64_t lease);

  void start();
  void stop() { is_stopped_ = true; }

 private:
  void enter();
  void await_turn();
  void position_read(const KeyspaceResponse& response);
  void proclaim();
  void resign();
  void require_ownership(int64_t revision);
  // After a random pause.
  void send(const ModelRequest& request, const KeyspaceResponder& done);
  std::string key() const { return "m" + std::to_string(lease_); }
  ModelOperation next_put();
  ModelOperation still_has_key() const;

  SimCluster* cluster_;
  testkit::SimRandom random_;
  const KeyspaceTruth* truth_;
  int64_t lease_;
  int64_t created_at_ = 0;  // a revision, like the next
  int64_t acquired_at_ = 0;
  uint64_t values_ = 0;
  bool is_stopped_ = false;
};

}  // namespace grey::sim

#endif  // GREY_TESTS_SIM_KEYSPACE_KEYSPACE_CANDIDATE_H_
