// Checks that no lease ends early, and that a revoke removes the keys.
#ifndef GREY_TESTS_SIM_LEASE_CHECKER_H_
#define GREY_TESTS_SIM_LEASE_CHECKER_H_

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "lease_id.h"

namespace grey::sim {

// Times are those of the lease's home shard (see ServedTime). Methods that return a string return a
// violation, or "". Leases that were not reported as granted are ignored.
class LeaseChecker {
 public:
  // The service rounds to milliseconds, and ServedTime takes samples.
  static constexpr uint64_t kToleranceNs = 3'000'000;

  void granted(const LeaseId& lease, uint64_t ttl_ms, uint64_t sent_ns);
  // A keep-alive has succeeded. Its response may arrive after evidence of the end.
  std::string renewed(const LeaseId& lease, uint64_t sent_ns);
  // `evidence` shows that the lease had ended by `now_ns`.
  std::string ended(const LeaseId& lease, uint64_t now_ns, const std::string& evidence);
  // From now on the lease may end at any time.
  void revoke_sent(const LeaseId& lease);
  std::string revoked(const LeaseId& lease, uint64_t now_ns);
  // A shard has written or erased the key. kNoLease: it is not attached now.
  std::string key_changed(const std::string& key, const LeaseId& lease);

 private:
  struct Lease {
    uint64_t ttl_ns = 0;
    uint64_t renewed_ns = 0;
    bool revoke_sent = false;
    std::optional<uint64_t> revoked_ns = std::nullopt;
    std::optional<uint64_t> ended_ns = std::nullopt;  // the first evidence, unless revoke_sent
    std::string evidence = {};
  };

  static std::string check_lifetime(const LeaseId& id, const Lease& lease);

  std::map<LeaseId, Lease> leases_;
  std::map<std::string, LeaseId> attached_;  // by key
};

}  // namespace grey::sim

#endif  // GREY_TESTS_SIM_LEASE_CHECKER_H_
