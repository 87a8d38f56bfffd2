// Limits the blocking reads that one loop has in the engine, and queues the others.
//
// The limit keeps space in the workers' queue for the reads of the replicas themselves. Reads also
// queue once a loop iteration has copied many bytes.
//
// A value's size is unknown until it is read. So that a burst of large ones cannot occupy the
// workers for seconds, the usable slots start low, grow with each read and shrink with a large one.
//
// Other reads may keep a slot for many pages, so two gets can always run beyond that limit.
#ifndef GREY_SERVICE_KV_REQUEST_FETCH_QUEUE_H_
#define GREY_SERVICE_KV_REQUEST_FETCH_QUEUE_H_

#include <cstdint>
#include <list>

#include "grey/glue/plugin.h"
#include "request/long_read_turns.h"
#include "request/operation.h"

namespace grey::kv {

// Over all loops, this is half of what the workers queue.
uint32_t fetch_slots_per_loop(uint32_t loops);

// The queue in which a read waits for a slot. A get reads a single key, outside a transaction.
enum class FetchLane : uint8_t { gets, others };

FetchLane lane_of(const Operation& operation);

// On its loop.
class FetchQueue final : private Task {
 public:
  FetchQueue(Loop* loop, uint32_t slots);

  // False if no slot is free, or earlier reads wait for one. Otherwise release() must follow, with
  // the same lane.
  bool try_acquire(FetchLane lane = FetchLane::others);
  // For a read that would lose its progress by waiting. It passes the queue, into extra slots.
  bool try_acquire_ahead();
  void release(FetchLane lane = FetchLane::others);

  // A read is about to fetch so many bytes at a time.
  void expect(uint64_t bytes);
  // A read has handled so many bytes on the loop.
  void spend(uint64_t bytes);
  // Whether further reads must wait for another loop iteration.
  bool is_spent() const { return spent_bytes_ >= kIterationBytes && spent_ns_ == loop_->now_ns(); }
  // Whether a replica may go on in this iteration with values that it has fetched. Replicas have
  // their own limit, so that clients cannot starve them.
  bool may_evaluate(uint64_t bytes);

  // Calls read_resumed() of the operation's engine handler when try_acquire() would succeed.
  void wait(Operation* operation);
  // Removes a waiting operation.
  void leave(Operation* operation);

  // For reads that keep their slots for many pages.
  LongReadTurns* long_reads() { return &long_reads_; }

 private:
  static constexpr uint64_t kIterationBytes = 4 << 20;

  std::list<Operation*>& waiters(FetchLane lane) {
    return lane == FetchLane::gets ? waiting_gets_ : waiting_others_;
  }
  bool has_waiters() const { return !waiting_gets_.empty() || !waiting_others_.empty(); }
  bool has_slot(FetchLane lane) const;
  // Null if no waiting read would get a slot.
  Operation* next_to_resume();
  void schedule();
  void run() noexcept override;

  Loop* const loop_;
  const uint32_t slots_;
  uint32_t window_;  // the slots that may be used now
  uint64_t released_ns_ = 0;
  uint32_t used_ = 0;
  uint32_t used_by_gets_ = 0;
  uint64_t spent_bytes_ = 0;
  uint64_t spent_ns_ = 0;  // the loop's time, which identifies the iteration
  uint64_t evaluated_bytes_ = 0;
  uint64_t evaluated_ns_ = 0;
  // Gets and other reads take turns, so that a get never waits behind whole listings.
  std::list<Operation*> waiting_gets_;
  std::list<Operation*> waiting_others_;
  FetchLane next_lane_ = FetchLane::gets;
  Ref<Timer> timer_;  // only while reads wait
  bool resuming_ = false;
  LongReadTurns long_reads_;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_REQUEST_FETCH_QUEUE_H_
