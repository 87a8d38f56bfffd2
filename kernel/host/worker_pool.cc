#include "host/worker_pool.h"

#include <ctime>
#include <utility>

#include "grey/common/thread_priority.h"
#include "host/running_task.h"
#include "host/signal_stack.h"
#include "host/system_clock.h"
#include "host/thread_name.h"

namespace greyd {
namespace {

// For sem_timedwait(). The release build's glibc has no wait on the monotonic clock.
timespec wall_time_after(uint64_t delay_ns) {
  constexpr uint64_t kSecondNs = 1'000'000'000;
  timespec now{};
  ::clock_gettime(CLOCK_REALTIME, &now);
  const uint64_t sum_ns = static_cast<uint64_t>(now.tv_nsec) + delay_ns;
  return {now.tv_sec + static_cast<time_t>(sum_ns / kSecondNs),
          static_cast<int64_t>(sum_ns % kSecondNs)};
}

}  // namespace

WorkerPool::WorkerPool(WorkerOptions options) : options_(std::move(options)) {
  ::sem_init(&wakeups_, 0, 0);
}

WorkerPool::~WorkerPool() {
  {
    const std::lock_guard lock(threads_mutex_);
    stopping_ = true;
  }
  for (size_t i = 0; i < threads_.size(); ++i) ::sem_post(&wakeups_);
  for (std::thread& thread : threads_) thread.join();
  ::sem_destroy(&wakeups_);
}

bool WorkerPool::submit(grey::Task* task) noexcept {
  size_t queued = queued_;
  do {
    if (queued >= options_.queue_limit) return false;
  } while (!queued_.compare_exchange_weak(queued, queued + 1));
  if (++unfinished_ > started_ && started_ < options_.threads) add_thread();
  {
    Queue& queue = queues_.of_this_thread();
    const std::lock_guard lock(queue.mutex);
    queue.tasks.push_back(task);
    queue.has_tasks = true;
  }
  ::sem_post(&wakeups_);
  return true;
}

void WorkerPool::add_thread() {
  const std::lock_guard lock(threads_mutex_);
  if (stopping_ || threads_.size() == options_.threads) return;
  threads_.emplace_back([this] { work(); });
  ++started_;
}

bool WorkerPool::wait(uint64_t deadline_ns) {
  if (deadline_ns == 0) {
    while (::sem_wait(&wakeups_) != 0) {  // a signal has interrupted it
    }
    return true;
  }
  for (uint64_t now_ns = monotonic_now_ns(); now_ns < deadline_ns; now_ns = monotonic_now_ns()) {
    const timespec until = wall_time_after(deadline_ns - now_ns);
    if (::sem_timedwait(&wakeups_, &until) == 0) return true;
  }
  return false;
}

grey::Task* WorkerPool::take(size_t* next_queue) {
  while (queued_ != 0) {
    Queue& queue = queues_.of_key((*next_queue)++);
    if (!queue.has_tasks) continue;
    const std::lock_guard lock(queue.mutex);
    if (queue.tasks.empty()) continue;
    grey::Task* task = queue.tasks.front();
    queue.tasks.pop_front();
    queue.has_tasks = !queue.tasks.empty();
    --queued_;
    return task;
  }
  return nullptr;
}

void WorkerPool::work() {
  name_this_thread(options_.thread_name);
  grey::lower_thread_priority();
  const SignalStack signal_stack;
  size_t next_queue = 0;
  const MemoryRelease& memory = options_.memory_release;
  uint64_t release_at_ns = 0;
  while (true) {
    if (!wait(release_at_ns)) {
      memory.release();
      release_at_ns = 0;
      continue;
    }
    grey::Task* task = take(&next_queue);
    if (!task) return;
    run_task(task);
    if (memory.release && release_at_ns == 0) {
      release_at_ns = monotonic_now_ns() + memory.interval_ns;
    }
    finished_.fetch_add(1, std::memory_order_relaxed);
    --unfinished_;
  }
}

}  // namespace greyd
