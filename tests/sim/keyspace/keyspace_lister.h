// Lists a lease's keys, and reads a keyspace in parts as etcd's Snapshot and a streamed Range do.
#ifndef GREY_TESTS_SIM_KEYSPACE_KEYSPACE_LISTER_H_
#define GREY_TESTS_SIM_KEYSPACE_KEYSPACE_LISTER_H_

#include <set>
#include <string>

#include "keyspace/keyspace_call.h"
#include "keyspace/keyspace_truth.h"

namespace grey::sim {

// The parts come from any replicas, and must add up to the keys of one current revision. A listing
// of leases or of their keys must have all that existed throughout, and none that never did.
class KeyspaceLister {
 public:
  KeyspaceLister(SimCluster* cluster, ChangeObserver* observer, const KeyspaceTruth* truth);

  void start();
  void stop() { is_stopped_ = true; }

 private:
  void list_lease_keys();
  void check_lease_keys(int64_t lease, const KeyspaceResponse& response);
  void begin_list();
  void list_leases();
  void read_part();
  void part_read(const KeyspaceResponse& response);
  // After a random pause.
  void send(const ModelRequest& request, const KeyspaceResponder& done);
  void fail(const std::string& violation);

  SimCluster* cluster_;
  testkit::SimRandom random_;
  const KeyspaceTruth* truth_;
  std::set<int64_t> leases_;
  // Of the current list.
  std::set<int64_t> constant_leases_;
  std::set<int64_t> possible_leases_;
  int64_t revision_ = 0;  // 0 until the first response
  ModelKeys listed_;
  bool is_stopped_ = false;
};

}  // namespace grey::sim

#endif  // GREY_TESTS_SIM_KEYSPACE_KEYSPACE_LISTER_H_
