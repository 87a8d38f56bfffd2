// One request about a lease, and how it is sent to a node.
#ifndef GREY_TESTS_SIM_LEASE_CALL_H_
#define GREY_TESTS_SIM_LEASE_CALL_H_

#include <functional>
#include <string>

#include "grey/kv_leases.h"
#include "lease_id.h"
#include "sim_cluster.h"

namespace grey::sim {

struct LeaseCall {
  KvLeaseVerb verb = KvLeaseVerb::grant;
  LeaseId lease = {};
  uint64_t ttl_ms = 0;
  std::string near_key = {};
  uint64_t session = 0;  // of a grant, which is its only request; 0: none
};

struct LeaseResponse {
  KvCode code = KvCode::unknown_outcome;
  LeaseId lease = {};
};

using LeaseResponder = std::function<void(const LeaseResponse&)>;

// Asks a random node, and calls `done` once, later.
void send_lease_call(SimCluster* cluster, testkit::SimRandom* random, const LeaseCall& call,
                     LeaseResponder done);

}  // namespace grey::sim

#endif  // GREY_TESTS_SIM_LEASE_CALL_H_
