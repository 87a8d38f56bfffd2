// What a node contributes to the documents cluster/stats and cluster/diagnostics beyond its report,
// and the wire format (docs/formats/service-messages.md).
#ifndef GREY_SERVICE_KV_DIAGNOSTICS_NODE_FACTS_H_
#define GREY_SERVICE_KV_DIAGNOSTICS_NODE_FACTS_H_

#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "grey/bytes.h"
#include "grey/membership.h"
#include "request/shard_load.h"
#include "sampling/busiest.h"

namespace grey::kv {

// Nodes whose highest feature level is lower count a request for facts as malformed.
inline constexpr uint32_t kFactsLevel = 3;
inline constexpr uint64_t kMaxFactsBytes = 1 << 20;

enum class FactsKind : uint8_t { traffic = 0, health = 1 };

inline constexpr std::array<uint32_t, 17> kLatencyBoundsUs = {
    50,     100,     250,     500,     1'000,     2'500,     5'000,     10'000,    25'000,
    50'000, 100'000, 250'000, 500'000, 1'000'000, 2'500'000, 5'000'000, 10'000'000};

// Observations per bucket. The last bucket has no upper bound.
using LatencyCounts = std::array<uint64_t, kLatencyBoundsUs.size() + 1>;

struct TrafficFacts {
  LatencyCounts latency{};  // of client data requests since the start
  uint64_t errors = 0;
  uint64_t load_window_ms = 0;
  LoadByGroup load;                               // of this node's clients
  std::optional<Busiest> busiest = std::nullopt;  // an older release sends none

  bool operator==(const TrafficFacts&) const = default;
};

enum class LinkState : uint8_t { down = 0, direct = 1, relayed = 2 };

struct LinkFacts {
  LinkState state = LinkState::down;
  std::optional<MemberHealth> gossip;

  bool operator==(const LinkFacts&) const = default;
};

struct LookupFacts {
  std::string host;
  std::vector<std::string> addresses;
  std::string error;  // can accompany addresses, which are then from an earlier lookup

  bool operator==(const LookupFacts&) const = default;
};

struct SyncFacts {
  uint64_t window_ms = 0;
  uint64_t count = 0;
  uint64_t mean_us = 0;
  uint64_t p99_us = 0;

  bool operator==(const SyncFacts&) const = default;
};

struct LimitFacts {
  uint64_t used = 0;
  uint64_t capacity = 0;

  bool operator==(const LimitFacts&) const = default;
};

struct HealthFacts {
  bool restart_pending = false;
  bool disk_nearly_full = false;
  bool disk_slow = false;
  bool disk_failed = false;
  bool disk_hung = false;
  SyncFacts syncs;
  uint64_t last_backup_ms = 0;  // 0: none
  uint64_t open_files = 0;      // 0: unknown
  uint64_t file_limit = 0;      // likewise
  uint64_t connections_refused = 0;
  std::map<uint32_t, LinkFacts> links;           // by member
  std::map<uint32_t, LookupFacts> lookups;       // by member
  std::map<std::string, uint64_t> certificates;  // expiry in Unix ms, by configuration key
  std::map<std::string, std::string> config;     // empty: unknown
  std::string plugins_json;                      // not validated
  std::map<std::string, LimitFacts> limits;      // by name; an older release sends none

  bool operator==(const HealthFacts&) const = default;
};

// Only the part of the requested kind is filled.
struct NodeFacts {
  uint64_t started_ms = 0;
  uint64_t wall_ms = 0;  // the sender's clock when it replied
  uint64_t held_ns = 0;  // from the request's arrival until then
  TrafficFacts traffic;
  HealthFacts health;

  bool operator==(const NodeFacts&) const = default;
};

std::string encode_facts(FactsKind kind, const NodeFacts& facts);
// Rejects text that is not UTF-8, since it ends up in JSON. Keys are bytes, not text.
bool decode_facts(FactsKind kind, ByteView bytes, NodeFacts* out);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_DIAGNOSTICS_NODE_FACTS_H_
