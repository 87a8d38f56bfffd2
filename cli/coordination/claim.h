// What a contender knows about its claim to a lock.
#ifndef GREY_CLI_COORDINATION_CLAIM_H_
#define GREY_CLI_COORDINATION_CLAIM_H_

#include <optional>
#include <string>

#include "coordination/lease.h"
#include "coordination/lock_queue.h"
#include "failure.h"

namespace greyctl {

// State without I/O. A claim that was held and has ended is never held again.
struct Claim {
  Lease lease;                     // Its id is empty before the grant.
  std::string holder;              // The key of the last other holder that was seen.
  std::optional<Ticket> held;      // Set once the lock is acquired.
  std::string lost;                // Why the key or lease is gone; empty if it is not.
  std::optional<Failure> failure;  // An error that trying again would not resolve.
  std::string refusal;             // The last error response, for a report.

  // Records a successful keep-alive that was sent at `sent`, unless it is too late for a holder.
  void renew(BootTime sent, BootTime now);

  // Takes the lock with a ticket that is first in the queue. False if the lease must be renewed
  // first.
  bool acquire(const Ticket& ticket, BootTime now);

  // Why the claim has ended, or an empty string. A waiter, unlike a holder, outlasts an outage.
  std::string end_reason(BootTime now) const;
};

}  // namespace greyctl

#endif  // GREY_CLI_COORDINATION_CLAIM_H_
