// Where the keys of split shards are, according to the surviving replicas.
//
// A survey shows applied entries only. A log can hold more, so a child that looks incomplete is
// recovered like any shard before anything is decided that would delete it.
#ifndef GREY_SERVICE_KV_RECOVERY_SPLIT_REMAINS_H_
#define GREY_SERVICE_KV_RECOVERY_SPLIT_REMAINS_H_

#include <vector>

#include "layout/shard_map.h"
#include "recovery/plan.h"
#include "recovery/survivors.h"

namespace grey::kv {

// Borrows its arguments. `survivors` has an element for each group of the map.
class SplitRemains {
 public:
  SplitRemains(const ShardMap& map, const std::vector<Survivors>& survivors)
      : map_(map), survivors_(survivors) {}

  // Whether it has everything that it inherits. A bootstrap group inherits nothing.
  bool is_complete(uint32_t group) const;
  // Whether it is sealed for a split that no survivor knows, and whose children may have served.
  bool has_lost_split(uint32_t group) const;
  // Whether it is a retired parent that can be deleted without a loss.
  bool is_redundant(uint32_t group) const;
  // For a group without a quorum.
  SplitData data_of(uint32_t group) const;

  // The following take a group that has children.

  // Whether no child's log holds anything that could change the answers below.
  bool knows_children(uint32_t parent) const;
  bool has_needy_child(uint32_t parent) const;
  // The revision of the seal at which a child was completed; 0: neither is complete.
  uint64_t seal_revision(uint32_t parent) const;

 private:
  bool has_sound_copy(uint32_t child) const;
  bool is_sealed(uint32_t group) const;
  bool is_current(uint32_t group) const;
  bool can_reload(uint32_t child) const;
  bool may_have_handed_over(uint32_t parent) const;

  const ShardMap& map_;
  const std::vector<Survivors>& survivors_;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_RECOVERY_SPLIT_REMAINS_H_
