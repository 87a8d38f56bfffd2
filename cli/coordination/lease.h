// The client side of a lease.
#ifndef GREY_CLI_COORDINATION_LEASE_H_
#define GREY_CLI_COORDINATION_LEASE_H_

#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "api.h"
#include "coordination/boot_clock.h"
#include "failure.h"

namespace greyctl {

struct Lease {
  std::string id;
  std::chrono::milliseconds ttl{0};
  // When the last successful grant or keep-alive was sent. The cluster's TTL started after that.
  BootTime renewed{0};

  BootTime renew_at() const { return renewed + ttl / 3; }
  // From then on, too little of the TTL is left to start work.
  BootTime stale_at() const { return renewed + ttl / 2; }
  // Work under the lease is asked to stop, and then killed, before the lease can expire.
  BootTime terminate_at() const { return renewed + ttl * 2 / 3; }
  BootTime kill_at() const { return renewed + ttl * 9 / 10; }
};

// Returns `text`. Throws Failure(kUsage) unless it is 32 hexadecimal digits.
std::string checked_lease_id(const std::string& text);

// Throws Failure(kUsage) unless `text` is a TTL that a lease can have.
std::chrono::milliseconds parse_lease_ttl(const std::string& text);

// The error for a lease that does not exist, with kNotFound.
Failure no_such_lease(const std::string& id);

// The following make one attempt, which is safe to repeat, and throw as Api::call().

// The lease is stored in the shard of `near_key`, unless that is empty.
HttpResponse grant_lease(Api& api, std::chrono::milliseconds ttl, const std::string& near_key);

// Sends `method` to /v1/leases/ID. Null if the lease does not exist.
std::optional<HttpResponse> call_lease(Api& api, const char* method, const std::string& id);

// The lease in the response to a request that was sent at `sent`.
Lease lease_of(const HttpResponse& response, BootTime sent);

// Keeps a lease alive over a connection of its own.
class LeaseRenewer {
 public:
  // The timeout of `api` is the longest that one attempt may take.
  LeaseRenewer(const Api& api, const Lease& lease);

  // Renews the lease every third of its TTL, through any transient failures. Calls `on_renewed`
  // with Lease::renewed each time. Returns when the lease has ended.
  void run(const std::function<void(BootTime)>& on_renewed);

  // Its current endpoint is the one most likely to work.
  const Api& api() const { return *api_; }

 private:
  bool renew();
  void set_timeout(std::chrono::milliseconds timeout);

  Lease lease_;
  const std::chrono::milliseconds shortest_timeout_;
  const std::chrono::milliseconds longest_timeout_;
  std::unique_ptr<Api> api_;
};

}  // namespace greyctl

#endif  // GREY_CLI_COORDINATION_LEASE_H_
