// The log command that takes a parent and its children through a split (docs/formats/splits.md).
#ifndef GREY_SERVICE_KV_SHARD_SPLIT_COMMAND_H_
#define GREY_SERVICE_KV_SHARD_SPLIT_COMMAND_H_

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "grey/glue/bytes.h"
#include "grey/storage.h"
#include "layout/slots.h"
#include "shard/shard_clock.h"
#include "shard/split_state.h"

namespace grey::kv {

enum class SplitVerb : uint8_t {
  // In the parent. The outcome is condition_failed if they have no effect.
  begin = 0,
  seal = 1,
  abort = 2,
  // In a child. The outcome's value is its Intake.
  load = 3,
  open = 4,  // completes a child whose parent no longer exists, with the data that it has
};

// A cursor is a stage followed by an engine key of the parent, so cursors rise as loading proceeds.
inline constexpr char kForkedStage = 0;  // as the next, without the records that a fork has copied
inline constexpr char kCopyStage =
    1;  // the parent's records, each as it was at some time after `begin`
inline constexpr char kReplayStage = 2;  // the pieces of its journal

inline std::string first_split_cursor() {
  return {kCopyStage, '\0'};
}

inline std::string forked_split_cursor() {
  return {kForkedStage, '\0'};
}

inline bool is_before_replay(std::string_view cursor) {
  return !cursor.empty() && cursor.front() < kReplayStage;
}

// Views borrow from what it was decoded from.
struct SplitCommand {
  SplitVerb verb = SplitVerb::load;
  uint64_t attempt = 0;  // not of `begin`; of `open`, the revision floor

  // Of `begin`.
  SplitPlanId plan = {};
  uint64_t bytes = 0;
  bool forks = false;

  // Of `seal`. Only for a parent that has already been replaced, whose locks nothing resolves.
  bool ignores_locks = false;

  // Of `load`. One with an empty `from` only starts the attempt, or asks for the Intake.
  uint32_t parent = 0;
  SlotRange slots = {};  // of the child
  std::string_view from = {};
  std::string_view to = {};
  ShardTime time = 0;  // of the parent
  std::vector<ScanItem> records = {};
  uint64_t seal_revision = 0;  // not 0 in the last load, which also has Handover::tables
  std::string_view tables = {};
};

Buffer encode_split_command(const SplitCommand& command);
// `corruption`, or `incompatible` when a newer version wrote it.
Status decode_split_command(ByteView bytes, SplitCommand* out);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_SHARD_SPLIT_COMMAND_H_
