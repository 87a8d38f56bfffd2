// Limits the requests that the pipelining clients of one event loop have in flight.
//
// At its full size, clients get equal shares of the window. That makes long iterations, so it
// shrinks while the loop lags and an interactive client is active. Equal shares would then be too
// small to batch system calls, so whole pipelines take turns, by start-time fair queueing.
#ifndef GREY_SDK_COMMON_PIPELINE_WINDOW_H_
#define GREY_SDK_COMMON_PIPELINE_WINDOW_H_

#include <cstdint>
#include <map>

#include "grey/glue/ref.h"
#include "grey/host_load.h"
#include "grey/loop.h"

namespace grey {

// On its loop. Without LoopLoad, the window keeps its full size and is never overloaded.
class PipelineWindow final : private Task {
 public:
  static constexpr uint32_t kMaxRequests = 4096;
  static constexpr uint32_t kMinRequests = 256;
  static constexpr uint32_t kOverloadPipelines = 16;

  // The state of one connection, which only the window changes. It must end without requests, and
  // outside the queue.
  struct Client {
    uint32_t requests = 0;
    bool is_pipelining = false;  // since it last had no request
    uint64_t bulk_until_ns = 0;  // after that it counts as interactive
    uint64_t virtual_time = 0;   // advances with each request
    Task* waiter = nullptr;      // while it is queued
    std::multimap<uint64_t, Client*>::iterator place;
  };

  explicit PipelineWindow(Loop* loop) : loop_(loop), load_(query_interface<LoopLoad>(loop)) {}

  void set_requests(Client* client, uint32_t requests);
  // See MemoryAccount::may_pipeline().
  bool admits(Client* client, uint32_t requests, Task* waiter);
  void leave_queue(Client* client);
  // Whether pipelines are slow because they compete, rather than because of a distant leader.
  // It is asked for each late request, and is true only once those have kept coming for seconds.
  bool is_overloaded();

 private:
  bool takes_turns() const { return size_ < kMaxRequests; }
  bool has_free_turn() const { return requests_ < size_ || !takes_turns(); }
  void adapt();
  void schedule();
  void run() noexcept override;

  Loop* const loop_;
  const Ref<LoopLoad> load_;
  uint32_t size_ = kMaxRequests;
  uint32_t requests_ = 0;
  uint32_t busy_clients_ = 0;  // with requests
  uint32_t pipelines_ = 0;     // those of them that are pipelining
  uint64_t adapted_ns_ = 0;
  uint64_t interactive_until_ns_ = 0;
  uint64_t congested_since_ns_ = 0;
  uint64_t congested_until_ns_ = 0;

  std::multimap<uint64_t, Client*> queue_;  // by virtual time
  const Client* current_ = nullptr;         // has the turn
  uint64_t virtual_time_ = 0;               // at the start of the latest turn
  uint64_t queue_moved_ns_ = 0;
  Ref<Timer> timer_;  // only while clients are queued
};

}  // namespace grey

#endif  // GREY_SDK_COMMON_PIPELINE_WINDOW_H_
