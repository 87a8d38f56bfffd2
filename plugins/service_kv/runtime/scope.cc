#include "runtime/scope.h"

#include "grey/glue/ref.h"

namespace grey::kv {

// Calls `wake` at the next notification, unless it is destroyed first.
class Signal::Subscription {
 public:
  Subscription(Signal* signal, std::function<void()> wake)
      : wake_(std::move(wake)),
        list_(&signal->waiters_),
        position_(list_->insert(list_->end(), this)) {}
  Subscription(const Subscription&) = delete;
  Subscription& operator=(const Subscription&) = delete;
  ~Subscription() {
    if (list_) list_->erase(position_);
  }

 private:
  friend class Signal;

  std::function<void()> wake_;
  std::list<Subscription*>* list_;  // null once it is woken
  const std::list<Subscription*>::iterator position_;
};

// A woken job may end the waits of others, wait again, or destroy this signal.
void Signal::notify() {
  std::list<Subscription*> due;
  due.splice(due.end(), waiters_);
  for (Subscription* each : due) each->list_ = &due;
  while (!due.empty()) {
    Subscription* first = due.front();
    due.pop_front();
    first->list_ = nullptr;
    std::exchange(first->wake_, nullptr)();
  }
}

// A coroutine that frees its own frame.
struct Scope::Detached {
  struct promise_type {
    Detached get_return_object() { return {}; }
    std::suspend_never initial_suspend() noexcept { return {}; }
    std::suspend_never final_suspend() noexcept { return {}; }
    void return_void() {}
    void unhandled_exception() { std::terminate(); }
  };
};

Scope::Scope(Loop* loop) : loop_(loop) {}

Scope::Scope(Scope* parent)
    : loop_(parent->loop_),
      stopping_(parent->stopping_),
      parent_stop_(std::make_unique<Signal::Subscription>(&parent->stopped_, [this] { stop(); })) {}

Scope::~Scope() {
  assert(jobs_ == 0 && "a scope was destroyed before it was closed");
}

void Scope::spawn(Async<> job) {
  if (!job.await_ready()) run(std::move(job));
}

Scope::Detached Scope::run(Async<> job) {
  enter();
  co_await job;
  job = {};  // its arguments may refer to the scope's owner, which leave() can destroy
  leave();
}

void Scope::leave() {
  assert(jobs_ > 0);
  if (--jobs_ == 0 && drained_) std::exchange(drained_, nullptr)();
}

void Scope::every(uint64_t period_ns, std::function<void()> tick) {
  spawn(repeat(period_ns, std::move(tick)));
}

Async<> Scope::repeat(uint64_t period_ns, std::function<void()> tick) {
  while (!stopping_) {
    co_await sleep(period_ns);
    if (!stopping_) tick();
  }
}

Async<bool> Scope::wait(Signal* signal, uint64_t deadline_ns) {
  if (stopping_) co_return false;
  struct Wait final : Awaited<bool>, Task {
    void run() noexcept override { set(false); }
  } notified;
  const Signal::Subscription on_signal(signal, [&notified] { notified.set(true); });
  const Signal::Subscription on_stop(&stopped_, [&notified] { notified.set(false); });
  Ref<Timer> timer;
  if (deadline_ns != kNoDeadline) {
    timer = Ref<Timer>::adopt(loop_->make_timer(&notified));
    timer->arm(deadline_ns);
  }
  const bool was_notified = co_await notified;
  co_return was_notified && !stopping_;
}

Async<bool> Scope::sleep_until(uint64_t deadline_ns) {
  Signal never;
  co_await wait(&never, deadline_ns);
  co_return !stopping_;
}

Async<bool> Scope::retry_after(uint64_t pause_ns, uint64_t deadline_ns) {
  if (now_ns() + pause_ns >= deadline_ns) co_return false;
  co_return co_await sleep(pause_ns);
}

Async<bool> Scope::wait_until(Signal* signal, std::function<bool()> condition,
                              uint64_t deadline_ns) {
  while (!condition()) {
    const bool notified = co_await wait(signal, deadline_ns);
    if (!notified) co_return false;
  }
  co_return true;
}

Async<> Scope::yield() {
  struct Step final : Resumer, Task {
    void run() noexcept override { resume(); }
  } step;
  loop_->defer(TurnPhase::step, &step);
  co_await step;
}

void Scope::stop() {
  stopping_ = true;
  stopped_.notify();
}

void Scope::close(std::function<void()> done) {
  assert(!drained_);
  drained_ = std::move(done);
  enter();
  stop();
  leave();
}

Async<> Scope::join() {
  if (idle()) co_return;
  assert(!drained_);
  Resumer drained;
  drained_ = [&drained] { drained.resume(); };
  co_await drained;
}

}  // namespace grey::kv
