// Decides which lists read their next parts. If all took equal turns, a burst of long lists would
// finish together, after their deadlines.
//
// A list has a turn only while one of its reads is in flight, so one that waits for its client or
// has ended holds nothing. The next turn goes to the connection with the fewest, and among equals
// to the oldest list.
#ifndef GREY_PLUGINS_API_ETCD_CALLS_LIST_QUEUE_H_
#define GREY_PLUGINS_API_ETCD_CALLS_LIST_QUEUE_H_

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <unordered_map>

#include "grey/loop.h"
#include "grey/memory_account.h"

namespace grey::etcd {

// On its loop. It outlives its turns.
class ListQueue {
 public:
  static constexpr uint32_t kMaxTurns = 8;
  // A read that takes longer is waiting for a leader or for memory, and stops counting.
  static constexpr uint64_t kMaxTurnNs = 2'000'000'000;

  // It ends with its last copy, which may start other lists' reads.
  using Turn = std::shared_ptr<const void>;
  using Start = std::function<void(Turn)>;

  // Identifies a list and gives its age.
  uint64_t new_list() { return ++last_list_; }
  // Calls `start` once, possibly before it returns. A list waits for one turn at a time. The
  // connection's account must outlive the turn.
  void wait(Loop* loop, uint64_t list, MemoryAccount* connection, Start start);
  // Does nothing unless the list is waiting.
  void cancel(uint64_t list) { waiting_.erase(list); }
  // Waiting lists call it about once a second.
  void tick();

 private:
  struct Waiting {
    MemoryAccount* connection;
    Start start;
  };
  struct Running {
    MemoryAccount* connection;
    uint64_t since_ns;
  };
  using WaitingLists = std::map<uint64_t, Waiting>;
  class TurnEnd;

  void start_waiting();
  bool has_free_turn();
  WaitingLists::iterator choose();
  void end_turn(uint64_t turn);
  void forget(const Running& turn);

  Loop* loop_ = nullptr;
  WaitingLists waiting_;
  std::map<uint64_t, Running> running_;                    // by turn
  std::unordered_map<MemoryAccount*, uint32_t> turns_of_;  // no zeros
  uint64_t last_list_ = 0;
  uint64_t last_turn_ = 0;
  uint64_t next_tick_ns_ = 0;
  bool is_starting_ = false;
};

}  // namespace grey::etcd

#endif  // GREY_PLUGINS_API_ETCD_CALLS_LIST_QUEUE_H_
