// The text with which a watch is resumed (docs/formats/watch.md).
#ifndef GREY_SERVICE_KV_WATCH_TOKEN_H_
#define GREY_SERVICE_KV_WATCH_TOKEN_H_

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "shard/change_set.h"

namespace grey::kv {

struct WatchToken {
  uint64_t cluster = 0;  // the first half of its id
  uint32_t first_shard = 0;
  std::vector<HistoryPosition> positions;  // of consecutive bootstrap shards, or of `shards`
  // Instead of `first_shard`, once the watch has passed a split (version 2). Ascending.
  std::vector<uint32_t> shards = {};
  uint64_t epoch = 0;  // with `shards`: the cluster's

  uint32_t shard_at(uint32_t index) const {
    return shards.empty() ? first_shard + index : shards[index];
  }
  bool operator==(const WatchToken&) const = default;
};

std::string encode_watch_token(const WatchToken& token);
// It has a checksum, because an altered position would silently skip events.
bool decode_watch_token(std::string_view text, WatchToken* out);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_WATCH_TOKEN_H_
