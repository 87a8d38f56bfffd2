// The control state's records of replicas that a recovery has discarded
// (docs/formats/control-state.md).
#ifndef GREY_SERVICE_KV_LAYOUT_SUPERSEDED_REPLICAS_H_
#define GREY_SERVICE_KV_LAYOUT_SUPERSEDED_REPLICAS_H_

#include <cstdlib>
#include <string>

#include "layout/control_state.h"

namespace grey::kv {

// The record holds a replica id, a space and the epoch of the recovery that wrote it.
inline std::string superseded_key(uint32_t node, uint32_t group) {
  return "superseded/" + std::to_string(node) + "/" + std::to_string(group);
}

// A recovery has discarded the node's replicas of the group that have a lower id than this.
inline uint64_t lowest_valid_replica(const ControlState& state, uint32_t node, uint32_t group) {
  if (state.cluster.epoch == 0) return 0;
  const auto record = state.others.find(superseded_key(node, group));
  return record == state.others.end() ? 0 : std::strtoull(record->second.c_str(), nullptr, 10);
}

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_LAYOUT_SUPERSEDED_REPLICAS_H_
