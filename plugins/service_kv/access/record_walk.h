// Visits the metadata records below one prefix, shard by shard, for one page of a listing.
#ifndef GREY_SERVICE_KV_RECORD_WALK_H_
#define GREY_SERVICE_KV_RECORD_WALK_H_

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "request/router.h"
#include "shard/shard_clock.h"

namespace grey::kv {

// Shards are visited in order of their slots, and the records of one in order of name. A record's
// name is its engine key without the prefix.
//
// A position names slots and not shards, so it stays valid when shards split: each child continues
// from the name that its parent had reached.
struct WalkPosition {
  struct Mark {
    uint32_t end_slot = 0;  // it applies to the shards from `slot` to before this one
    std::string name;       // inclusive
  };

  uint32_t slot = 0;        // the shards before it are done
  std::vector<Mark> marks;  // by ascending end_slot; a shard uses the first that applies
};

struct RecordWalk {
  std::vector<SlotRange> slots;  // only the shards that have some of these are read
  std::string prefix;
  WalkPosition start;
  uint64_t deadline_ns = 0;
  // No read starts after this time, except the first; the walk ends with a position instead.
  uint64_t pause_ns = 0;
  // The first wanted name that is not below `name`, if there is one. No position reveals a name
  // that is not wanted. Null: all names are wanted.
  std::function<std::optional<std::string>(std::string_view name)> seek;
  // Returns false, without taking the record, if the page is full.
  std::function<bool(std::string_view name, ByteView value, ShardTime now)> visit;
};

struct WalkEnd {
  KvCode code = KvCode::ok;
  std::string message;               // of a failure; it names the shard
  std::optional<WalkPosition> next;  // if records may remain
};

// "shard 3: ...", for an operation that has failed.
std::string shard_failure_message(uint32_t group, KvCode code, const char* message);

// Holds at most 16 pages of records at a time.
Async<WalkEnd> walk_records(Router* router, RecordWalk walk);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_RECORD_WALK_H_
