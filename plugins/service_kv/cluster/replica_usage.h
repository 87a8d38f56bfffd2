// The estimated key counts and sizes of a node's shard replicas, and their wire format
// (docs/formats/service-messages.md).
#ifndef GREY_SERVICE_KV_CLUSTER_REPLICA_USAGE_H_
#define GREY_SERVICE_KV_CLUSTER_REPLICA_USAGE_H_

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "grey/bytes.h"

namespace grey::kv {

// Follows the id of a report request to ask for the usage instead. Older nodes reject it.
inline constexpr uint8_t kUsageRequestTail = 1;
// Nodes whose highest feature level is at least this one understand that request.
inline constexpr uint32_t kUsageLevel = 3;

// A field without a value is unknown.
struct Usage {
  std::optional<uint64_t> keys;
  std::optional<uint64_t> bytes;

  bool operator==(const Usage&) const = default;
};

using NodeUsage = std::map<uint32_t, Usage>;  // by group

std::string encode_usage(const NodeUsage& usage);
bool decode_usage(ByteView bytes, NodeUsage* out);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_CLUSTER_REPLICA_USAGE_H_
