// Which Raft group serves each key.
//
// A group's slots never change. A split replaces a group by two new ones, so a request that was
// routed by an outdated map is refused by its group, and never served by the wrong one.
#ifndef GREY_SERVICE_KV_LAYOUT_SHARD_MAP_H_
#define GREY_SERVICE_KV_LAYOUT_SHARD_MAP_H_

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "grey/bytes.h"
#include "layout/slots.h"
#include "layout/split_record.h"

namespace grey::kv {

enum class GroupPhase : uint8_t {
  live,     // it serves clients; the control group always does
  loading,  // a child of a split that is not committed
  retired,  // a parent whose children serve
  gone,     // a deleted parent or an abandoned child; it has no replicas
};

// Immutable.
class ShardMap {
 public:
  // Bootstrap shard s has the slots for which `slot * shards / kSlots` is s.
  explicit ShardMap(uint32_t bootstrap_shards = 0, const Splits& splits = {});

  // Empty, or why the splits contradict each other. The map ignores those that do.
  const std::string& fault() const { return fault_; }

  // All group numbers that were allocated, including the control group's.
  uint32_t groups() const { return static_cast<uint32_t>(groups_.size()); }
  // The groups of the live shards, in order of their slots.
  const std::vector<uint32_t>& live() const { return live_; }
  uint32_t shards() const { return static_cast<uint32_t>(live_.size()); }

  // A position in live().
  uint32_t index_of_slot(uint32_t slot) const;
  uint32_t group_of_slot(uint32_t slot) const { return live_[index_of_slot(slot)]; }
  uint32_t group_of(ByteView key) const { return group_of_slot(slot_of(key)); }
  // The live groups that can have keys from `start` to before `end`: one, or all.
  std::span<const uint32_t> groups_of_range(ByteView start, ByteView end) const;
  // The live groups that have the slots of `group`.
  std::span<const uint32_t> heirs_of(uint32_t group) const;

  // The following accept any number. An unknown group is `loading`, and has no slots.
  GroupPhase phase(uint32_t group) const { return entry(group).phase; }
  bool is_live(uint32_t group) const { return phase(group) == GroupPhase::live; }
  bool is_gone(uint32_t group) const { return phase(group) == GroupPhase::gone; }
  // It will never serve again.
  bool has_ended(uint32_t group) const { return phase(group) >= GroupPhase::retired; }
  SlotRange slots(uint32_t group) const { return entry(group).slots; }
  // 0 for a bootstrap group.
  uint32_t parent_of(uint32_t group) const { return entry(group).parent; }
  // The key in Splits of the group's split, unless that was abandoned; otherwise 0.
  uint32_t children_of(uint32_t group) const { return entry(group).children; }
  // Split::seal_revision of a parent that has ended; otherwise 0.
  uint64_t seal_revision(uint32_t group) const { return entry(group).seal_revision; }

 private:
  struct Entry {
    SlotRange slots;
    GroupPhase phase = GroupPhase::loading;
    uint32_t parent = 0;
    uint32_t children = 0;
    uint64_t seal_revision = 0;
  };

  const Entry& entry(uint32_t group) const {
    return group < groups_.size() ? groups_[group] : unknown_;
  }
  bool add(uint32_t children, const Split& split);

  uint32_t bootstrap_shards_;
  std::vector<Entry> groups_;
  Entry unknown_;
  std::vector<uint32_t> live_;
  std::vector<uint16_t> first_slots_;  // of live_
  std::string fault_;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_LAYOUT_SHARD_MAP_H_
