// Owns jobs, and ends them at shutdown.
#ifndef GREY_SERVICE_KV_RUNTIME_SCOPE_H_
#define GREY_SERVICE_KV_RUNTIME_SCOPE_H_

#include <cstdint>
#include <functional>
#include <list>
#include <memory>
#include <optional>
#include <utility>

#include "grey/loop.h"
#include "runtime/async.h"

namespace grey::kv {

inline constexpr uint64_t kNoDeadline = UINT64_MAX;

// A condition variable for the jobs of one event loop; see Scope::wait.
class Signal {
 public:
  Signal() = default;
  Signal(const Signal&) = delete;
  Signal& operator=(const Signal&) = delete;
  ~Signal() { assert(waiters_.empty()); }

  // Runs the jobs that are waiting now, oldest first, inside the call. They may destroy the signal.
  void notify();
  bool has_waiters() const { return !waiters_.empty(); }

 private:
  friend class Scope;
  class Subscription;

  std::list<Subscription*> waiters_;
};

// On one event loop. Stopping interrupts sleeps, waits and peer calls. It never destroys a job:
// engine, worker and shard calls run to their end, and the job then returns by itself.
class Scope {
 public:
  explicit Scope(Loop* loop);
  // For jobs that can be cancelled separately. It also stops with `parent`, one of whose jobs must
  // own it and join() it.
  explicit Scope(Scope* parent);
  ~Scope();

  Loop* loop() const { return loop_; }
  uint64_t now_ns() const { return loop_->now_ns(); }

  // Keeps the job until it returns.
  void spawn(Async<> job);
  // Likewise, and passes its result to `done`, inside the call if the job has not suspended.
  template <typename T, typename Done>
  void spawn(Async<T> job, Done done) {
    spawn(deliver<T>(std::move(job), std::move(done)));
  }
  // Calls `tick` after each period, until the scope stops.
  void every(uint64_t period_ns, std::function<void()> tick);
  bool idle() const { return jobs_ == 0; }

  // These return false if the scope stops, and without suspending if it has stopped already.
  Async<bool> sleep(uint64_t delay_ns) { return sleep_until(now_ns() + delay_ns); }
  Async<bool> sleep_until(uint64_t deadline_ns);
  // The pause between two attempts. Also false, at once, if it would not end before the deadline.
  Async<bool> retry_after(uint64_t pause_ns, uint64_t deadline_ns);
  // For the next notification. Also false at the deadline.
  Async<bool> wait(Signal* signal, uint64_t deadline_ns = kNoDeadline);
  // Tests `condition` now and after each notification. Returns its last result.
  Async<bool> wait_until(Signal* signal, std::function<bool()> condition,
                         uint64_t deadline_ns = kNoDeadline);

  // The job's result, or nothing at the deadline or when the scope stops. The job then continues
  // in this scope, so it must not refer to the caller's variables.
  template <typename T>
  Async<std::optional<T>> with_deadline(Async<T> job, uint64_t deadline_ns) {
    const auto state = std::make_shared<std::pair<std::optional<T>, Signal>>();
    spawn(std::move(job), [state](T result) {
      state->first = std::move(result);
      state->second.notify();
    });
    if (!state->first) co_await wait(&state->second, deadline_ns);
    co_return std::move(state->first);
  }

  // Always suspends. Continues in this loop iteration if possible, before its messages are sent.
  Async<> yield();

  // Jobs then start nothing new.
  bool stopping() const { return stopping_; }
  // Runs the interrupted jobs inside the call.
  void stop();
  // Stops, and calls `done` when no job is left, possibly inside the call.
  void close(std::function<void()> done);
  // Waits until no job is left. There can be one close() or join() at a time.
  Async<> join();

 protected:
  // For callbacks that close() must wait for.
  void enter() { ++jobs_; }
  void leave();

 private:
  struct Detached;

  Detached run(Async<> job);
  Async<> repeat(uint64_t period_ns, std::function<void()> tick);
  template <typename T>
  static Async<> deliver(Async<T> job, std::function<void(T)> done) {
    T result = co_await job;
    done(std::move(result));
  }

  Loop* const loop_;
  uint64_t jobs_ = 0;
  bool stopping_ = false;
  Signal stopped_;
  std::function<void()> drained_;
  std::unique_ptr<Signal::Subscription> parent_stop_;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_RUNTIME_SCOPE_H_
