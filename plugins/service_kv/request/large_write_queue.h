// Orders the keyspace writes of one event loop that have exceeded their first allowance.
//
// Such a write needs several attempts, each with a larger allowance. If every attempt joined the
// end of a queue, a burst of these writes would advance together, and all would miss their
// deadlines. Here a write keeps its place for all its attempts, so the oldest ones finish first.
//
// Each keyspace has its own queue. The allowances of its attempts in flight stay within a limit,
// except that one attempt of any size fits. The oldest active write never waits, because a younger
// one of its connection may have a turn and be waiting for the oldest one's memory.
//
// Other instances pace single attempts: the first ones of large commands, by their size, and the
// repeated revocations that are too cheap to wait for other large writes.
#ifndef GREY_SERVICE_KV_REQUEST_LARGE_WRITE_QUEUE_H_
#define GREY_SERVICE_KV_REQUEST_LARGE_WRITE_QUEUE_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "grey/glue/ref.h"
#include "runtime/scope.h"

namespace grey::kv {

// On the scope's loop. It outlives its places.
class LargeWriteQueue {
 public:
  // An attempt that takes longer is probably waiting for a leader or memory, and steps aside.
  static constexpr uint64_t kMaxTurnNs = 2'000'000'000;

  class Place;

  LargeWriteQueue(Scope* scope, std::function<uint64_t()> limit_bytes)
      : scope_(scope), limit_bytes_(std::move(limit_bytes)) {}

  // The number of keyspaces that have a place.
  size_t keyspace_count() const { return keyspaces_.size(); }

 private:
  struct Keyspace {
    size_t place_count = 0;
    std::set<uint64_t> active;  // the numbers of the places that have not stepped aside
    uint64_t running_bytes = 0;
    std::map<uint64_t, Place*> waiting;  // by number
  };
  using Keyspaces = std::map<std::string, Keyspace>;

  void start_waiting(Keyspace* keyspace);

  Scope* const scope_;
  const std::function<uint64_t()> limit_bytes_;
  Keyspaces keyspaces_;
  uint64_t last_number_ = 0;
};

// One write's position in the queue. A new place is last.
class LargeWriteQueue::Place final : private Task {
 public:
  Place(LargeWriteQueue* queue, std::string_view keyspace);
  Place(const Place&) = delete;
  Place& operator=(const Place&) = delete;
  ~Place();

  // Ends the previous turn, and waits for one of this size. False at the deadline, or if the scope
  // stops.
  Async<bool> take_turn(uint64_t bytes, uint64_t deadline_ns);
  // Ends the turn, and lets a younger write count as the oldest until the next take_turn(). The
  // write keeps its age, which must agree with the order of its connection's memory claims.
  void step_aside();

 private:
  friend class LargeWriteQueue;

  enum class State { idle, waiting, running };

  void begin_turn();
  void release();
  void run() noexcept override { step_aside(); }

  LargeWriteQueue* const queue_;
  const Keyspaces::iterator keyspace_;
  const uint64_t number_;
  const Ref<Timer> turn_timer_;
  State state_ = State::idle;
  uint64_t bytes_ = 0;  // of the turn that it has or waits for
  Signal turn_begun_;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_REQUEST_LARGE_WRITE_QUEUE_H_
