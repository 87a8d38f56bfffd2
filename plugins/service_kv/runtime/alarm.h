// A deadline that can be moved, for work that both events and time trigger.
#ifndef GREY_SERVICE_KV_RUNTIME_ALARM_H_
#define GREY_SERVICE_KV_RUNTIME_ALARM_H_

#include <functional>
#include <utility>

#include "runtime/scope.h"

namespace grey::kv {

// Never rings inside a call, or after the scope has stopped.
class Alarm {
 public:
  Alarm(Scope* scope, std::function<void()> ring) : scope_(scope), ring_(std::move(ring)) {}

  // Replaces the previous deadline.
  void set(uint64_t delay_ns) {
    cancel();
    scope_->spawn(ring_at(scope_->now_ns() + delay_ns));
  }
  void cancel() { cancelled_.notify(); }

 private:
  Async<> ring_at(uint64_t deadline_ns) {
    const bool is_cancelled = co_await scope_->wait(&cancelled_, deadline_ns);
    if (!is_cancelled && !scope_->stopping()) ring_();
  }

  Scope* const scope_;
  const std::function<void()> ring_;
  Signal cancelled_;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_RUNTIME_ALARM_H_
