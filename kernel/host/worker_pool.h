// Threads that may block.
#ifndef GREY_KERNEL_HOST_WORKER_POOL_H_
#define GREY_KERNEL_HOST_WORKER_POOL_H_

#include <semaphore.h>

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

#include "grey/common/striped_mutex.h"
#include "grey/loop.h"
#include "host/borrowed.h"
#include "host/memory_release.h"

namespace greyd {

struct WorkerOptions {
  uint32_t threads = 4;
  size_t queue_limit = 1024;  // tasks that wait, those that run not counted
  std::string thread_name = "worker";
  // At most once per interval in each thread, and only after that thread has run a task.
  MemoryRelease memory_release = {};
};

// Threads are made when they are first needed. Destruction waits for every task that was accepted.
// Submitting threads use different queues, and every worker serves all queues in turn.
class WorkerPool final : public Borrowed<grey::Workers> {
 public:
  explicit WorkerPool(WorkerOptions options = {});
  ~WorkerPool();

  bool submit(grey::Task* task) noexcept override;

  // Tasks that wait. Any thread.
  size_t queued() const { return queued_; }
  // Tasks that wait or run, and tasks that have run. Any thread.
  size_t unfinished() const { return unfinished_; }
  uint64_t finished() const { return finished_.load(std::memory_order_relaxed); }

 private:
  struct Queue {
    std::mutex mutex;
    std::deque<grey::Task*> tasks;
    std::atomic<bool> has_tasks{false};
  };

  void add_thread();
  // Waits until a task is queued or the pool stops. False: `deadline_ns` came first; 0 is none.
  bool wait(uint64_t deadline_ns);
  // After wait(). Null when the pool stops and no task is left.
  grey::Task* take(size_t* next_queue);
  void work();

  grey::Striped<Queue> queues_;
  const WorkerOptions options_;
  // One per queued task, and one per thread at the end. libstdc++ 12's semaphore can lose wake-ups.
  sem_t wakeups_{};
  std::atomic<size_t> queued_{0};
  std::atomic<size_t> unfinished_{0};  // queued or running
  std::atomic<uint64_t> finished_{0};
  std::atomic<size_t> started_{0};     // threads
  std::mutex threads_mutex_;           // guards the rest
  std::vector<std::thread> threads_;
  bool stopping_ = false;
};

}  // namespace greyd

#endif  // GREY_KERNEL_HOST_WORKER_POOL_H_
