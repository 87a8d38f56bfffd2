// Where revisions continue after history was lost (docs/formats/revisions.md).
//
// The lost revisions are unknown, so a restore, a recovery or a lossy repair jumps to a floor that
// rises with wall time faster than a shard can write. The constants are part of the log's meaning.
#ifndef GREY_SERVICE_KV_LAYOUT_REVISION_FLOOR_H_
#define GREY_SERVICE_KV_LAYOUT_REVISION_FLOOR_H_

#include <algorithm>
#include <cstdint>

#include "layout/settings.h"

namespace grey::kv {

inline constexpr uint32_t kRevisionFloorLevel = 4;  // the feature level

inline constexpr uint64_t kFloorOriginMs = 1'672'531'200'000;  // 2023-01-01 00:00 UTC
inline constexpr uint64_t kFloorPerMs = 1024;
// Above the constant jumps of lower feature levels.
inline constexpr uint64_t kLowestFloor = uint64_t{1} << 47;
// Watch positions hold 51 bits of a revision. The rest is left for writes and constant jumps.
inline constexpr uint64_t kFloorLimit = (uint64_t{1} << 51) - (uint64_t{1} << 46);
inline constexpr uint64_t kHighestMinRevision = uint64_t{1} << 50;

// `lead` is RevisionStart::lead. A time outside the floor's range counts as its origin.
constexpr uint64_t revision_floor(uint64_t wall_ms, uint64_t lead) {
  const uint64_t base = kLowestFloor + lead;
  if (wall_ms < kFloorOriginMs || base >= kFloorLimit) return base;
  const uint64_t elapsed_ms = wall_ms - kFloorOriginMs;
  return elapsed_ms < (kFloorLimit - base) / kFloorPerMs ? base + elapsed_ms * kFloorPerMs : base;
}

// Keyspaces have a floor of their own, which stays below 10^14 until 2071: Lua's JSON encoders
// write only 14 digits. It rises by 64 per millisecond.
inline constexpr uint64_t kLowestShortFloor = uint64_t{1} << 40;
inline constexpr uint64_t kShortFloorDivisor = 16;

// The short floor at the time of a shard's jump to `revision`.
constexpr uint64_t shortened_floor(uint64_t revision) {
  if (revision < kLowestFloor) return revision;
  return kLowestShortFloor + (revision - kLowestFloor) / kShortFloorDivisor;
}

constexpr uint64_t short_floor(uint64_t wall_ms) {
  return shortened_floor(revision_floor(wall_ms, 0));
}

// A floor that is not above a known revision shows a wrong clock. The jump is then constant.
constexpr uint64_t revision_after_loss(uint64_t known, uint64_t floor) {
  return floor > known ? floor : known + kRevisionJump;
}

// What an offline restore knows about earlier revisions.
struct RestoredRevisions {
  uint64_t highest = 0;   // of the backup
  uint64_t taken_ms = 0;  // of the backup
  uint64_t minimum = 0;   // from --min-revision
};

// Agreed at the bootstrap of a restored cluster. Otherwise both are 0.
struct RevisionStart {
  uint64_t first = 0;  // of all restored keys; each shard's log starts after this index
  uint64_t lead = 0;   // how far this cluster's floor is permanently ahead of the common one
};

// A lead is measured at the time of the backup, so that each repeated restore starts higher.
constexpr uint64_t lead_after_restore(const RestoredRevisions& from) {
  const uint64_t floor_then = revision_floor(from.taken_ms, 0);
  const uint64_t known = std::max(from.highest, from.minimum);
  if (known > floor_then) return known - floor_then;
  // With any lead, keyspaces use the shards' floor, which satisfies this minimum.
  return from.minimum > short_floor(from.taken_ms) ? 1 : 0;
}

constexpr RevisionStart revisions_after_restore(const RestoredRevisions& from, uint64_t now_ms) {
  const uint64_t known = std::max(from.highest, from.minimum);
  const uint64_t first =
      revision_after_loss(known, revision_floor(now_ms, lead_after_restore(from)));
  const uint64_t floor_now = revision_floor(now_ms, 0);
  return {first, first > floor_now ? first - floor_now : 0};
}

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_LAYOUT_REVISION_FLOOR_H_
