// The revision bound in a backup's heading (docs/formats/revisions.md, "Backups").
#ifndef GREY_SERVICE_KV_BACKUP_REVISION_BOUND_H_
#define GREY_SERVICE_KV_BACKUP_REVISION_BOUND_H_

#include <algorithm>

#include "grey/backup/format.h"
#include "layout/topology.h"

namespace grey::kv {

// `heading` has its time and the highest revision seen. `exact`: that includes the shards' offsets,
// which one computed from a log position lacks.
inline uint64_t revision_bound(const Topology& topology, const backup::Heading& heading,
                               bool exact) {
  const uint64_t lead = topology.record.revisions.lead;
  const uint64_t floor = revision_floor(heading.taken_ms, lead);
  const ClusterWish& cluster = topology.control->cluster;
  if (!exact && cluster.epoch != 0 && cluster.level >= kRevisionFloorLevel) return floor;
  return lead == 0 ? heading.highest_index : std::max(heading.highest_index, floor);
}

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_BACKUP_REVISION_BOUND_H_
