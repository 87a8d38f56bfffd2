#include "coordination/claim.h"

#include <algorithm>

namespace greyctl {

void Claim::renew(BootTime sent, BootTime now) {
  if (end_reason(now).empty()) lease.renewed = std::max(lease.renewed, sent);
}

bool Claim::acquire(const Ticket& ticket, BootTime now) {
  if (now >= lease.stale_at()) return false;
  held = ticket;
  return true;
}

std::string Claim::end_reason(BootTime now) const {
  if (failure) return failure->what();
  if (!lost.empty()) return lost;
  if (held && now >= lease.terminate_at()) {
    return "no keep-alive succeeded for two thirds of the TTL";
  }
  return "";
}

}  // namespace greyctl
