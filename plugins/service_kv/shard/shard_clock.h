// Time as a shard knows it, and what of it is due (docs/formats/commands.md, "Time").
//
// It moves by entries of the shard's log alone. So all replicas agree at each index on what has
// expired; it stands still while nobody leads, and no node's wall clock can make it run.
#ifndef GREY_SERVICE_KV_SHARD_CLOCK_H_
#define GREY_SERVICE_KV_SHARD_CLOCK_H_

#include <cstdint>
#include <string>
#include <vector>

#include "grey/glue/bytes.h"
#include "grey/status.h"
#include "shard/lease_id.h"

namespace grey::kv {

// The lowest feature level at which commands about time may be proposed.
inline constexpr uint32_t kTimeLevel = 2;

// Milliseconds; 0: nothing in the shard ever had a time to live.
using ShardTime = uint64_t;
inline constexpr uint64_t kNsPerMs = 1'000'000;

// Of commands: the flag that a stamp follows.
inline constexpr uint8_t kStamped = 2;

// --- Records in the shard's partition, beside the users' keys.

std::string clock_key();
std::string encode_clock(ShardTime now);
// `corruption` or, for a newer version, `incompatible`.
Status decode_clock(ByteView bytes, ShardTime* now);

// What a timer or an item of a sweep is for. See lease_records.h for all but the first.
enum class DueKind : uint8_t {
  key = 0,
  lease = 1,
  lease_reference = 2,
  ended_lease = 3,
  // Only in a sweep, with the time of an ended lease's timer.
  attachment = 4,
  emptied_lease = 5,  // replaces ended_lease if the sweep lists all its remaining attachments
};

// A key that is due at a time. A hint: the key's own record decides, which may be younger.
struct DueKey {
  ShardTime expires = 0;
  std::string key;  // the user's; empty in a lease's timer
  DueKind kind = DueKind::key;
  LeaseId lease{};

  bool operator==(const DueKey&) const = default;
};
// Before the user's key in that of its timer.
inline constexpr uint64_t kTimerPrefixBytes = 2 + 8 + 1;
// Timers are in order of time; their records are empty.
std::string timer_key(ShardTime expires, ByteView key);
std::string lease_timer_key(ShardTime expires, DueKind kind, const LeaseId& id);
// At or below all timers of that time, and above all before it.
std::string timer_bound(ShardTime expires);
// False: no timer that this version knows.
bool decode_timer_key(ByteView engine_key, DueKey* out);

// --- Commands.

// Moves the clock to `stamp`, if that is later; with 0 it only asks for an entry.
Buffer encode_time(ShardTime stamp);
Status decode_time(ByteView bytes, ShardTime* stamp);

// Moves the clock like that, and then erases these timers, and each of the keys whose record has
// this expiry still, and has expired.
inline constexpr uint32_t kMostSwept = 256;
Buffer encode_sweep(ShardTime stamp, const std::vector<DueKey>& due);
Status decode_sweep(ByteView bytes, ShardTime* stamp, std::vector<DueKey>* due);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_SHARD_CLOCK_H_
