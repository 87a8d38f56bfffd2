// Finds a watch's positions in a token, which may be older or newer than this node's shard map.
#ifndef GREY_SERVICE_KV_WATCH_TOKEN_FIT_H_
#define GREY_SERVICE_KV_WATCH_TOKEN_FIT_H_

#include <cstdint>
#include <optional>
#include <vector>

#include "layout/shard_map.h"
#include "watch/watch_token.h"

namespace grey::kv {

enum class TokenFit : uint8_t {
  fits,
  other_keys,  // its shards do not have each of the watch's slots once
  lost,        // it is from a history that a recovery has discarded
  too_new,     // it names the children of a split whose commit this node has not seen
};

struct ShardPosition {
  uint32_t shard = 0;
  HistoryPosition position = 0;

  bool operator==(const ShardPosition&) const = default;
};

// `epoch` is the cluster's. `slot` is that of all watched keys, if they share one. With `fits`,
// `out` has live or split shards, in order of their numbers.
TokenFit fit_token(const WatchToken& token, const ShardMap& map, uint64_t epoch,
                   std::optional<uint32_t> slot, std::vector<ShardPosition>* out);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_WATCH_TOKEN_FIT_H_
