// A shard's replicated part in splits: as the child of one, and as the parent of the next
// (docs/formats/splits.md).
#ifndef GREY_SERVICE_KV_SHARD_SPLIT_STATE_H_
#define GREY_SERVICE_KV_SHARD_SPLIT_STATE_H_

#include <cstdint>
#include <string>

#include "grey/glue/wire.h"
#include "grey/kv.h"
#include "grey/status.h"
#include "shard/internal_codes.h"

namespace grey::kv {

// Names a record of the control state. A recovery can undo a plan and reuse its group numbers.
struct SplitPlanId {
  uint32_t children = 0;
  uint64_t epoch = 0;

  bool operator==(const SplitPlanId&) const = default;
  bool follows(const SplitPlanId& other) const {
    return epoch != other.epoch ? epoch > other.epoch : children > other.children;
  }
};

enum class HandoverPhase : uint8_t {
  none = 0,
  copying = 1,  // the journal has everything after `attempt`
  sealed = 2,   // no entry changes anything, except an abort
};

// In a parent.
struct Handover {
  HandoverPhase phase = HandoverPhase::none;
  SplitPlanId plan;
  uint64_t attempt = 0;  // the revision of the entry that began it
  uint64_t bytes = 0;    // to be copied, for progress reports
  // Once sealed.
  uint64_t seal_revision = 0;
  std::string tables = {};  // encoded InheritedTables

  bool operator==(const Handover&) const = default;
};

// In a child.
struct Intake {
  uint64_t attempt = 0;     // of the parent; 0: loading has not started
  std::string cursor = {};  // where the next load must start; see split_command.h
  uint64_t bytes = 0;       // loaded so far
  bool complete = false;    // permanently
  uint64_t seal_revision = 0;

  bool operator==(const Intake&) const = default;
};

// In a parent: the latest entry at which its replicas were to fork. A plan has only one, because
// children that were forked at different entries would differ at the same log position.
struct ForkPoint {
  SplitPlanId plan = {};
  uint64_t attempt = 0;  // 0: there is none

  bool operator==(const ForkPoint&) const = default;
};

struct SplitState {
  Handover handover = {};
  Intake intake = {};
  ForkPoint fork = {};

  bool operator==(const SplitState&) const = default;
};

void write_intake(const Intake& intake, WireWriter<>* writer);
Intake read_intake(WireReader* reader);

std::string encode_split_state(const SplitState& state);
// `corruption`, or `incompatible` when a newer version wrote it.
Status decode_split_state(ByteView bytes, SplitState* out);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_SHARD_SPLIT_STATE_H_
