// One attempt to split a shard: the control state's record `split/GROUP`, named after its first
// child (docs/formats/splits.md).
#ifndef GREY_SERVICE_KV_LAYOUT_SPLIT_RECORD_H_
#define GREY_SERVICE_KV_LAYOUT_SPLIT_RECORD_H_

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "layout/field_codec.h"
#include "layout/slots.h"

namespace grey::kv {

inline constexpr uint32_t kSplitLevel = 4;  // the feature level
inline constexpr uint32_t kForkLevel = 6;   // likewise
// The position of a forked child's first state, in term kBeginTerm.
inline constexpr uint64_t kForkIndex = 1;
// Each attempt takes two group numbers. Only a recovery that loses a plan frees them.
inline constexpr uint32_t kMaxGroups = 65'536;

enum class SplitPhase : uint8_t {
  copying = 0,    // the parent serves
  committed = 1,  // the children serve; the parent still has its data
  finished = 2,   // the parent is deleted
  abandoned = 3,  // the children are deleted
};

struct Split {
  uint32_t parent = 0;    // a group
  uint32_t boundary = 0;  // the first slot of the second child
  SplitPhase phase = SplitPhase::copying;
  // Asks the parent's leader to abandon it. Only that leader knows whether this is still safe.
  bool cancelled = false;
  bool failed = false;         // it was abandoned, and another attempt would fail too
  uint64_t epoch = 0;          // of the cluster, when it was planned
  uint64_t job = 0;            // that it belongs to
  uint64_t bytes = 0;          // of the parent, as estimated when planned or abandoned
  uint64_t seal_revision = 0;  // the parent's last, once committed; the children's are higher
  uint64_t changed_ms = 0;     // the wall time at which it entered the phase
  std::string note = {};       // why it was cancelled or abandoned
  // The nodes that build the children from their own replica of the parent. If there are none, the
  // children start empty and load everything through their logs.
  std::vector<uint32_t> fork_nodes = {};

  bool forks() const { return !fork_nodes.empty(); }
  bool is_committed() const {
    return phase == SplitPhase::committed || phase == SplitPhase::finished;
  }
  bool operator==(const Split&) const = default;
};

// By the group of the first child. The second child has the next number.
using Splits = std::map<uint32_t, Split>;

inline constexpr auto kSplitFields = [](auto& codec, Is<Split> auto& split) {
  constexpr uint8_t kForksFlag = 0x80;  // in the byte of the phase
  auto phase = static_cast<uint8_t>(split.phase);
  if (split.forks()) phase |= kForksFlag;
  codec(split.parent, split.boundary, phase, split.cancelled, split.failed, split.epoch, split.job,
        split.bytes, split.seal_revision, split.changed_ms, split.note);
  codec.derive(split.phase, static_cast<SplitPhase>(phase & ~kForksFlag));
  codec.require(split.parent != 0 && split.boundary < kSlots);
  codec.require(split.phase <= SplitPhase::abandoned);
  if ((phase & kForksFlag) == 0) return;
  codec.template list<uint8_t>(split.fork_nodes);
  codec.require(split.forks());
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_LAYOUT_SPLIT_RECORD_H_
