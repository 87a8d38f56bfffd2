// The messages of a stale backup (docs/formats/service-messages.md, 70 and 71).
#ifndef GREY_SERVICE_KV_STALE_MESSAGE_H_
#define GREY_SERVICE_KV_STALE_MESSAGE_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "layout/slots.h"
#include "shard/fence.h"

namespace grey::kv {

// Places a copy among those of its ancestors and descendants, which the coordinator may not know.
struct StaleLineage {
  SlotRange slots;
  bool committed = false;  // the node knows that the group serves, or has served
  uint64_t inherited = 0;  // of a child: the revision at which its parent was sealed
  uint64_t revision = 0;   // of its last entry, including the offset; of a sealed group, the seal's
};

// What one replica can contribute to a stale backup.
struct StaleCopy {
  uint32_t group = 0;
  bool readable = false;
  // Of the last log entry that the copy includes.
  uint64_t term = 0;
  uint64_t index = 0;
  uint64_t timestamp_ms = 0;
  uint64_t unconfirmed = 0;  // included entries that the replica does not know to be committed
  bool outvoted = false;     // verify found that it differs from a majority
  // None: a bootstrap shard without a seal or a revision offset.
  std::optional<StaleLineage> lineage = std::nullopt;
};

struct StaleOffer {
  FenceId backup{};
  bool complete = false;  // false: the node is still preparing its views
  std::vector<StaleCopy> copies;
};

std::string encode_stale_request(const FenceId& backup);
bool decode_stale_request(ByteView message, FenceId* backup);

std::string encode_stale_offer(const StaleOffer& offer);
bool decode_stale_offer(ByteView message, StaleOffer* out);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_STALE_MESSAGE_H_
