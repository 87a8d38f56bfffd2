// Divides max_leases among the shards.
//
// Each has a share by its slots, which needs no coordination. Once a shard has used its share, as
// a keyspace's soon does, the loop counts the leases of all shards, and each may have what the
// others leave. A loop that has met no such shard still gives the others their shares.
#ifndef GREY_SERVICE_KV_LEASE_LEASE_LIMIT_H_
#define GREY_SERVICE_KV_LEASE_LEASE_LIMIT_H_

#include <cstdint>
#include <map>

#include "runtime/scope.h"

namespace grey::kv {

class Router;

inline constexpr char kTooManyLeases[] =
    "too many leases: the cluster has reached plugins.options.kv.max_leases. Revoke unused leases "
    "or raise the limit";

// On the router's loop.
class LeaseLimit {
 public:
  LeaseLimit(Router* router, uint64_t max_leases) : router_(router), max_leases_(max_leases) {}

  // A grant is refused if the shard has this many.
  uint64_t of(uint32_t group);
  void count_grant(uint32_t group);
  // A grant has been refused at the limit `refused_at`. Returns whether the limit has risen.
  Async<bool> reconsider(uint32_t group, uint64_t refused_at);

 private:
  uint64_t share_of(uint32_t group) const;
  bool is_census_due() const;
  Async<> take_census();
  Async<> count_leases(uint32_t group);

  Router* const router_;
  const uint64_t max_leases_;
  bool uses_census_ = false;
  std::map<uint32_t, uint64_t> counts_;  // by group
  uint64_t total_ = 0;
  uint64_t next_census_ns_ = 0;
  bool is_counting_ = false;
  Signal counted_;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_LEASE_LEASE_LIMIT_H_
