// The reads that serve watches, between loops and between nodes (docs/formats/watch.md).
#ifndef GREY_SERVICE_KV_WATCH_MESSAGE_H_
#define GREY_SERVICE_KV_WATCH_MESSAGE_H_

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "grey/glue/bytes.h"
#include "shard/change_set.h"

namespace grey::kv {

inline constexpr uint32_t kJointPollLevel = 5;  // the feature level
inline constexpr size_t kMaxPollParts = 32;

// One of the polls in a joint poll. The texts are borrowed.
struct PollPart {
  std::string_view area;
  std::string_view prefix;
  HistoryPosition after = 0;
};

// The payload of the operation kinds `watch_start`, `watch_list` and `watch_changes`.
struct WatchRead {
  std::string area;
  KeyFilter filter = {};
  // Of changes: those after `after`, up to `until`. If there are none, it waits up to `wait_ms`.
  HistoryPosition after = 0;
  HistoryPosition until = UINT64_MAX;
  uint32_t wait_ms = 0;
  std::string listed = {};  // of a listing: it continues after this key; empty: from the start
  // Of a joint poll, which has only `wait_ms` besides. In place of change sets, its reply has the
  // index and the encoded page of each part with news. No page means that the part must ask alone.
  std::vector<PollPart> parts = {};
};

struct PositionedSet {
  HistoryPosition position;
  ByteView set;  // see change_set.h; borrowed
};

struct WatchPage {
  // Of a start and a listing: the state that was read. Of changes: none is missing up to here.
  HistoryPosition through = 0;
  std::vector<PositionedSet> sets = {};  // a listing has at most one
  bool more = false;
  bool compacted = false;
  std::string listed = {};  // the last key that a listing has passed

  // The state that was read was `age_ms` old, `waited_ms` after the request had arrived.
  uint64_t age_ms = 0;
  uint64_t waited_ms = 0;

  // Of a start: Area::complete_after of the requested area and of the one for all keys.
  std::optional<HistoryPosition> own_area = std::nullopt;
  std::optional<HistoryPosition> catch_all_area = std::nullopt;
  bool areas_full = false;
};

Buffer encode_watch_read(const WatchRead& read);
bool decode_watch_read(ByteView bytes, WatchRead* out);
Buffer encode_watch_page(const WatchPage& page);
bool decode_watch_page(ByteView bytes, WatchPage* out);

// The bounds of the keys that the filter matches. An empty end is no limit.
std::pair<std::string, std::string> key_range_of(const KeyFilter& filter);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_WATCH_MESSAGE_H_
