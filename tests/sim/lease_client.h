// Grants, renews and revokes leases, and shows everything that it learns to a LeaseChecker.
#ifndef GREY_TESTS_SIM_LEASE_CLIENT_H_
#define GREY_TESTS_SIM_LEASE_CLIENT_H_

#include <functional>
#include <memory>
#include <string>

#include "change_observer.h"
#include "lease_call.h"
#include "lease_checker.h"
#include "served_time.h"

namespace grey::sim {

struct HeldLease {
  LeaseId id = {};
  uint64_t ttl_ms = 0;
  uint64_t renew_every_ms = 0;
  bool paused = false;    // its holder sends no keep-alives for now
  bool released = false;  // nor ever again
};
using LeasePtr = std::shared_ptr<HeldLease>;

class LeaseClient {
 public:
  LeaseClient(SimCluster* cluster, const ChangeObserver* truth);

  // Calls `done` once, later, with null if the grant fails. The lease is then kept alive. An empty
  // `near_key` leaves the home shard to the service.
  void grant(uint64_t ttl_ms, const std::string& near_key, std::function<void(LeasePtr)> done);
  // Revokes the lease or abandons it.
  void release(const LeasePtr& lease);

  // `evidence` shows that the lease has ended.
  void saw_end(const LeaseId& lease, const std::string& evidence);
  // See ChangeObserver::on_update.
  void on_update(const KeyUpdate& update, bool swept);
  // While writes may be lost nothing is checked, and afterwards only new leases are.
  void set_checking(bool checking);

 private:
  void keep_alive(const LeasePtr& lease);
  void ask(KvLeaseVerb verb, const LeasePtr& lease);
  void revoke(const LeaseId& lease, uint32_t attempts);
  uint64_t home_time_ns(const LeaseId& lease);
  void check(const std::string& violation);

  SimCluster* cluster_;
  const ChangeObserver* truth_;
  testkit::SimRandom random_;
  ServedTime time_;
  LeaseChecker checker_;
  bool checking_ = true;
  uint64_t checking_since_ns_ = 0;
};

}  // namespace grey::sim

#endif  // GREY_TESTS_SIM_LEASE_CLIENT_H_
