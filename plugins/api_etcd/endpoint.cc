#include "endpoint.h"

#include <algorithm>

#include "grey/glue/crc32c.h"
#include "grey/glue/wire.h"

namespace grey::etcd {

Endpoint::Ids Endpoint::ids() {
  if (own_number_ == 0) {
    Identity identity{};
    identity.struct_size = sizeof(identity);
    host->identity(&identity);
    if (identity.number == 0) return {};
    // Each keyspace is a cluster of its own to its clients.
    cluster_id_ = WireReader({identity.cluster_id, sizeof(uint64_t)}).number<uint64_t>() ^
                  crc32c(view_of(keyspace));
    own_number_ = identity.number;
  }
  return {cluster_id_, member_id(own_number_)};
}

uint64_t Endpoint::member_id(uint32_t node_number) {
  // The low half is the node's member number, so that an operator can tell which node it is.
  return (cluster_id_ & ~uint64_t{UINT32_MAX}) | node_number;
}

void Endpoint::note_write(uint64_t now_ns) {
  constexpr uint64_t kRecentNs = 500'000'000;
  // Rarely stored, because all loops share it.
  if (!has_recent_write(now_ns + kRecentNs)) recent_until_ns_ = now_ns + 2 * kRecentNs;
}

uint64_t Endpoint::raise_term(uint64_t term) {
  uint64_t known = term_.load(std::memory_order_relaxed);
  while (known < term && !term_.compare_exchange_weak(known, term)) {
  }
  return std::max(known, term);
}

}  // namespace grey::etcd
