// The shards' targets while the placer works on them. It plans where everything should stand in the
// end, as if fills cost nothing, and then writes as much of it into targets as may be filled at the
// same time; so the next look goes on with the same plan.
#ifndef GREY_SERVICE_KV_PLACEMENT_DRAFT_H_
#define GREY_SERVICE_KV_PLACEMENT_DRAFT_H_

#include <cstdint>
#include <string>
#include <vector>

#include "control/observations.h"
#include "control/placer_memory.h"
#include "layout/control_state.h"

namespace grey::kv {

// No replica is moved to where the disk would then be fuller.
inline constexpr uint64_t kFullDiskPercent = 85;
// With less a node soon writes no more (`min_free` of the consensus); it is given nothing.
inline constexpr uint64_t kLeastFreeBytes = 128 << 20;

// Nodes are meant by their position in PlacementDraft::nodes; a set of them is a bit each.
using NodeSet = uint64_t;
static_assert(kMaxMembers <= 64);
inline constexpr uint32_t kNoNode = UINT32_MAX;

constexpr NodeSet only(uint32_t node) {
  return NodeSet{1} << node;
}

struct DraftNode {
  const Member* member = nullptr;
  bool takes = false;     // it may be given replicas: active, linked to all, with some space
  uint32_t zone = 0;      // the same for all of one zone; a node without one is a zone by itself
  uint32_t replicas = 0;  // this and what follows: by the draft
  uint32_t leads = 0;     // how many shards it should lead
  uint64_t bytes = 0;
  uint64_t disk_bytes = 0;  // 0: unknown
  uint64_t disk_used = 0;   // with what is still to come
  bool is_up = false;       // active, and linked to all
  bool is_dead = false;     // its replicas are being rebuilt on other nodes

  bool leaves() const { return member->state == MemberPhase::draining; }
};

enum class MoveReason { leaving, dead, too_few, zones, replicas, bytes };

// A replica that needs to be filled. Those for bytes come in pairs, which are exchanged.
struct Move {
  uint32_t shard = 0;
  uint32_t from = kNoNode;  // kNoNode: one more replica
  uint32_t to = kNoNode;
  MoveReason why = MoveReason::leaving;
};

struct DraftShard {
  uint32_t group = 0;
  const GroupTarget* target = nullptr;
  const ObservedGroup* seen = nullptr;
  uint64_t bytes = 0;
  // Its leader is unknown, or changes its replicas just now, or nobody is left: not to be touched.
  bool fixed = false;
  bool arrived = false;         // the configuration in force is what the target wants
  bool moves = false;           // there is a Move of it
  bool keeps_leader = false;    // balancing must not transfer its leadership
  bool splits = false;          // only a repair may move it
  NodeSet voters = 0;           // of the configuration in force, without lost nodes
  NodeSet live = 0;             // of these
  NodeSet holds = 0;            // `nodes` as a set
  std::vector<uint32_t> nodes;  // where it should stand in the end, the first to lead
  std::vector<uint32_t> begun;  // where the target that is written now puts it
  std::string reason;           // of that target, for a person
};

class PlacementDraft {
 public:
  // Begins with the targets as they are, without lost nodes; where that leaves fewer than `factor`,
  // whoever votes now stays. All arguments outlive the draft.
  PlacementDraft(const ControlState& state, const Observations& seen, const PlacerMemory& memory,
                 uint32_t factor);

  std::vector<DraftNode> nodes;
  std::vector<DraftShard> shards;
  std::vector<Move> moves;

  uint32_t number(uint32_t node) const { return nodes[node].member->number; }
  const PlacerMemory& memory() const { return memory_; }
  uint32_t factor() const { return factor_; }
  // The cluster setting; 0 for a majority.
  uint32_t write_quorum() const { return write_quorum_; }

  // How many pairs of the shard's replicas share a zone after this move; either may be kNoNode.
  uint32_t crowding(const DraftShard& shard, uint32_t from = kNoNode, uint32_t to = kNoNode) const;
  bool can_take(const DraftShard& shard, uint32_t node) const;
  // The best node for the replica that `from` gives, or for one more; kNoNode: nobody can take it.
  // `also_stuck`: where a replica of it got stuck of late, too.
  uint32_t best_for(const DraftShard& shard, uint32_t from, bool also_stuck = false) const;

  void move(DraftShard* shard, uint32_t from, uint32_t to, MoveReason why);
  void drop(DraftShard* shard, uint32_t node);  // at once: nothing has to be filled
  void lead(DraftShard* shard, uint32_t node);  // likewise
  // Like lead(), but leaves the target unchanged, so leadership still returns to its first replica.
  void count_as_leader(DraftShard* shard, uint32_t node);

 private:
  void add_nodes(const ControlState& state, const Observations& seen);
  void add_shard(uint32_t group, const GroupTarget& target, const ObservedGroup& seen);
  void reserve_for_split(const GroupTarget& children, uint64_t bytes);
  bool has_room(const DraftShard& shard, uint32_t node) const;
  void keep_voters(DraftShard* shard) const;
  uint32_t position_of(uint32_t number) const;

  const PlacerMemory& memory_;
  const uint32_t factor_;
  const uint32_t write_quorum_;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_PLACEMENT_DRAFT_H_
