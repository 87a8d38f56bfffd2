// Assigns Raft groups and log lanes to event loops.
#ifndef GREY_CONSENSUS_RAFT_SHARING_LOOP_MAP_H_
#define GREY_CONSENSUS_RAFT_SHARING_LOOP_MAP_H_

#include <cstdint>
#include <vector>

namespace grey::raft {

// A group's slot is its number modulo slots(), and all groups of a slot run on one loop. Liveness
// messages list slots. Equal nodes compute equal maps, so a message arrives on its group's loop.
// Immutable; any thread.
class LoopMap {
 public:
  static constexpr uint32_t kMaxSlots = 64;  // the limit of a liveness message
  // Each lane syncs separately, and one loop encodes all its entries.
  static constexpr uint32_t default_lanes(uint32_t loops) { return (loops + 15) / 16; }

  // `founders` is the number of nodes at bootstrap. Each of them leads every founders-th shard,
  // which must not put all its leaders on a few loops.
  LoopMap(uint32_t loops, uint32_t lanes, uint32_t founders);

  uint32_t slots() const { return static_cast<uint32_t>(loop_by_slot_.size()); }
  uint32_t loop_of_group(uint32_t group) const { return loop_by_slot_[group % slots()]; }
  uint32_t lane_of_group(uint32_t group) const { return group % lanes_; }
  // The loop that writes the lane. On a large node, the loops of the default lanes run no groups.
  uint32_t loop_of_lane(uint32_t lane) const;
  bool slot_uses_lane(uint32_t slot, uint32_t lane) const;
  // A bit for each loop that can run a group of another node's slot.
  uint64_t loops_of_peer_slot(uint32_t slot, uint32_t peer_slots) const;

 private:
  uint32_t lanes_;
  uint32_t writers_;  // the last loops, which run no groups
  uint32_t first_writer_;
  std::vector<uint32_t> loop_by_slot_;
};

}  // namespace grey::raft

#endif  // GREY_CONSENSUS_RAFT_SHARING_LOOP_MAP_H_
