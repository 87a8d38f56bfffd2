// Whether a cluster's keyspaces use the short revision floor (docs/formats/revisions.md).
//
// That floor is below the revisions of any keyspace that has used the shards' floor. A cluster
// therefore adopts it only if no shard has ever jumped, or if a restore says so.
#ifndef GREY_SERVICE_KV_LAYOUT_SHORT_REVISIONS_H_
#define GREY_SERVICE_KV_LAYOUT_SHORT_REVISIONS_H_

#include "layout/control_state.h"
#include "layout/keyspace_levels.h"

namespace grey::kv {

inline constexpr char kShortRevisionsKey[] = "short-keyspace-revisions";

inline bool has_short_revisions(const ControlState& state) {
  return state.cluster.level >= kKeyspaceExtensionsLevel &&
         state.others.contains(kShortRevisionsKey);
}

inline void adopt_short_revisions(ControlState* state) {
  state->others[kShortRevisionsKey] = "1";
}

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_LAYOUT_SHORT_REVISIONS_H_
