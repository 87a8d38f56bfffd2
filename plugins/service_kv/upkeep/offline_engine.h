// Reads and writes the service's own records in the engine of a stopped node.
#ifndef GREY_SERVICE_KV_UPKEEP_OFFLINE_ENGINE_H_
#define GREY_SERVICE_KV_UPKEEP_OFFLINE_ENGINE_H_

#include <cstdint>

#include "grey/host.h"
#include "grey/state_machine.h"
#include "grey/storage.h"
#include "layout/control_state.h"
#include "shard/split_state.h"

namespace grey::kv {

struct StoredShard {
  AppliedState applied{};
  uint64_t revision_offset = 0;
  SplitState split;
  bool lacks_old_data = false;  // it was rebuilt from a log that had been compacted

  uint64_t revision() const { return applied.index + revision_offset; }  // in epoch 0
};

// Blocking, on one thread that is no loop's.
class OfflineEngine {
 public:
  OfflineEngine(Host* host, Storage* storage) : loop_(host->loop(0)), storage_(storage) {}

  Status position(uint32_t group, AppliedState* out) const;
  // Leaves `out` as it is if the engine has no control state.
  Status read_control_state(ControlState* out) const;
  // `corruption` for a malformed record; `out` then has the rest.
  Status read_shard(uint32_t group, StoredShard* out) const;
  // Atomically, with the position.
  Status write_shard(uint32_t group, const StoredShard& shard) const;

 private:
  // A missing record leaves `value` empty.
  Status get(uint32_t group, const std::string& key, std::string* value) const;

  Loop* const loop_;
  Storage* const storage_;
};

// Whether its splits and groups fit each other. A state that is written whole always does.
bool has_whole_map(const ControlState& state);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_UPKEEP_OFFLINE_ENGINE_H_
