// An entry of a shard's log that marks one moment of the shard (docs/formats/commands.md,
// "Fences"): whoever applies it opens a view of exactly the state up to it. Fences in all shards,
// with nothing proposed behind any of them before all are committed, make one cut of the whole
// store.
#ifndef GREY_SERVICE_KV_FENCE_H_
#define GREY_SERVICE_KV_FENCE_H_

#include <array>
#include <cstdint>
#include <optional>

#include "grey/glue/bytes.h"
#include "grey/glue/ref.h"
#include "grey/host.h"
#include "grey/status.h"
#include "grey/storage.h"
#include "shard/journal_table.h"
#include "shard/shard_clock.h"

namespace grey::kv {

// Random; the same in all shards of one cut.
using FenceId = std::array<uint8_t, 16>;

FenceId new_fence_id(Random* random);
inline ByteView bytes_of(const FenceId& id) {
  return {id.data(), id.size()};
}

struct Fence {
  FenceId id{};
  // The leader proposes no write behind it until it is released or its time is over.
  bool holds = false;
  std::optional<JournalMark> mark = std::nullopt;
};

Buffer encode_fence(const Fence& fence);
// By its type alone.
bool is_fence(ByteView command);
// `corruption`, or `incompatible` when a newer build wrote it.
Status decode_fence(ByteView bytes, Fence* out);

// The state that a fence marks.
struct FencedView {
  Ref<StorageView> view;
  ShardTime time = 0;       // of the shard, in it
  uint64_t generation = 0;  // see ReplicaHealth::generation()
  bool stale = false;       // of a stale backup, which has already chosen the best replica
};

// Who wants the views.
class FenceObserver {
 public:
  // The replica of `group` here has applied the fence. On the group's loop.
  virtual void fenced(uint32_t group, const FenceId& id, FencedView view) noexcept = 0;

 protected:
  ~FenceObserver() = default;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_FENCE_H_
