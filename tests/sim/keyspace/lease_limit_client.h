// Keeps the cluster at max_leases with the leases of one keyspace, which needs the census of
// lease/lease_limit.h. A second keyspace has a few in another shard.
#ifndef GREY_TESTS_SIM_KEYSPACE_LEASE_LIMIT_CLIENT_H_
#define GREY_TESTS_SIM_KEYSPACE_LEASE_LIMIT_CLIENT_H_

#include <map>
#include <set>
#include <string>

#include "change_observer.h"
#include "keyspace/keyspace_call.h"

namespace grey::sim {

// The run fails if a shard miscounts its leases, or grants one above the limit. A census can be
// outdated, so the cluster's total must be exact only once the faults have ended.
class LeaseLimitClient {
 public:
  LeaseLimitClient(SimCluster* cluster, ChangeObserver* observer);

  void start();
  // It continues until has_converged(), and then revokes its leases.
  void stop() { is_stopped_ = true; }
  // Whether several grants in a row have succeeded below the limit, and been refused at it.
  bool has_converged() const { return exact_refusals_ >= kExactRefusals; }

 private:
  static constexpr uint32_t kExactRefusals = 5;

  struct Tenant {
    std::string keyspace;
    std::set<int64_t> leases;
  };

  void applied(uint32_t group, const CommittedEntry& entry, const ShardReplay& replay);
  void step();
  void grant(const Tenant& tenant);
  void revoke(const Tenant& tenant);
  uint64_t total() const;

  SimCluster* cluster_;
  testkit::SimRandom random_;
  Tenant large_;
  Tenant small_;
  std::map<uint32_t, uint64_t> counts_;  // by group
  int64_t last_id_ = 0;
  uint32_t exact_refusals_ = 0;
  bool is_stopped_ = false;
};

}  // namespace grey::sim

#endif  // GREY_TESTS_SIM_KEYSPACE_LEASE_LIMIT_CLIENT_H_
