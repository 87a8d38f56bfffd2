#include "lease_checker.h"

#include <algorithm>

namespace grey::sim {

void LeaseChecker::granted(const LeaseId& lease, uint64_t ttl_ms, uint64_t sent_ns) {
  leases_[lease] = {ttl_ms * 1'000'000, sent_ns};
}

std::string LeaseChecker::check_lifetime(const LeaseId& id, const Lease& lease) {
  const uint64_t due_ns = lease.renewed_ns + lease.ttl_ns;
  if (!lease.ended_ns || *lease.ended_ns + kToleranceNs >= due_ns) return "";
  return "lease " + hex_of(id) + " ended early by " +
         std::to_string((due_ns - *lease.ended_ns) / 1'000'000) + " ms: " + lease.evidence;
}

std::string LeaseChecker::renewed(const LeaseId& lease, uint64_t sent_ns) {
  const auto found = leases_.find(lease);
  if (found == leases_.end()) return "";
  Lease& known = found->second;
  if (known.revoked_ns && sent_ns > *known.revoked_ns) {
    return "lease " + hex_of(lease) + " was kept alive after its revoke";
  }
  known.renewed_ns = std::max(known.renewed_ns, sent_ns);
  return check_lifetime(lease, known);
}

std::string LeaseChecker::ended(const LeaseId& lease, uint64_t now_ns,
                                const std::string& evidence) {
  const auto found = leases_.find(lease);
  if (found == leases_.end() || found->second.revoke_sent || found->second.ended_ns) return "";
  found->second.ended_ns = now_ns;
  found->second.evidence = evidence;
  return check_lifetime(lease, found->second);
}

void LeaseChecker::revoke_sent(const LeaseId& lease) {
  if (const auto found = leases_.find(lease); found != leases_.end()) {
    found->second.revoke_sent = true;
  }
}

std::string LeaseChecker::revoked(const LeaseId& lease, uint64_t now_ns) {
  const auto found = leases_.find(lease);
  if (found == leases_.end() || found->second.revoked_ns) return "";
  found->second.revoked_ns = now_ns;
  const auto left =
      std::ranges::find_if(attached_, [&](const auto& each) { return each.second == lease; });
  if (left == attached_.end()) return "";
  return left->first + " outlives the revoke of lease " + hex_of(lease);
}

std::string LeaseChecker::key_changed(const std::string& key, const LeaseId& lease) {
  attached_.erase(key);
  const auto found = leases_.find(lease);
  if (found == leases_.end()) return "";
  attached_[key] = lease;
  return found->second.revoked_ns ? key + " is attached after the revoke of lease " + hex_of(lease)
                                  : "";
}

}  // namespace grey::sim
