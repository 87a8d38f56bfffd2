// The last second of a shard's history in memory, while watchers are polling this replica. They
// then need no engine read, and a burst that exceeds the stored history does not end their watches.
#ifndef GREY_SERVICE_KV_HISTORY_TAIL_H_
#define GREY_SERVICE_KV_HISTORY_TAIL_H_

#include <cstdint>
#include <deque>

#include "grey/glue/bytes.h"
#include "grey/glue/plugin.h"
#include "grey/glue/ref.h"
#include "shard/change_set.h"

namespace grey::kv {

// Not replicated. On the group's loop.
class HistoryTail final : private Task {
 public:
  struct Item {
    uint8_t area;
    HistoryPosition position;
    Buffer set;
    uint64_t added_ns;
  };

  explicit HistoryTail(Loop* loop)
      : loop_(loop), timer_(Ref<Timer>::adopt(loop->make_timer(this))) {}

  // Keeps it active for a few seconds. No change set after `recorded` has been added yet.
  void follow(HistoryPosition recorded);
  bool active() const { return active_; }
  void add(uint8_t area, HistoryPosition position, ByteView set);
  void clear();

  // Whether items() has all change sets after the position.
  bool reaches(HistoryPosition position) const { return active_ && complete_after_ <= position; }
  // In order of position. The last ones may not be in the engine yet.
  const std::deque<Item>& items() const { return items_; }

 private:
  void trim();
  void run() noexcept override;

  Loop* const loop_;
  Ref<Timer> timer_;
  bool active_ = false;
  uint64_t followed_ns_ = 0;
  HistoryPosition complete_after_ = 0;
  std::deque<Item> items_;
  uint64_t bytes_ = 0;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_HISTORY_TAIL_H_
