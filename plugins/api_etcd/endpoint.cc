#include "endpoint.h"

#include <algorithm>
#include <utility>

#include "grey/glue/crc32c.h"
#include "grey/glue/wire.h"
#include "monitoring/call_stats.h"
#include "monitoring/log_sync_times.h"

namespace grey::etcd {

namespace {

template <typename Number>
Number raise_to(Number value, std::atomic<Number>* highest) {
  Number known = highest->load(std::memory_order_relaxed);
  while (known < value && !highest->compare_exchange_weak(known, value)) {
  }
  return std::max(known, value);
}

}  // namespace

bool is_etcd_version(std::string_view text) {
  return text.find_first_not_of("0123456789.") == text.npos && std::ranges::count(text, '.') == 2 &&
         text.front() != '.' && text.back() != '.' && text.find("..") == text.npos;
}

Endpoint::Endpoint(Host* owner, Settings limits, std::string name, std::string listen_address)
    : host(owner),
      settings(std::move(limits)),
      keyspace(std::move(name)),
      address(std::move(listen_address)),
      stats(std::make_shared<CallStats>(owner->loop_count())),
      log_sync_times(std::make_shared<LogSyncTimes>()) {}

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
  return raise_to(term, &term_);
}

int64_t Endpoint::raise_revision(int64_t revision) {
  return raise_to(revision, &revision_);
}

}  // namespace grey::etcd
