// Lets concurrent callers share the result of one job, so that more callers add no work.
#ifndef GREY_SERVICE_KV_RUNTIME_SHARED_ROUNDS_H_
#define GREY_SERVICE_KV_RUNTIME_SHARED_ROUNDS_H_

#include <functional>
#include <memory>
#include <utility>
#include <vector>

#include "runtime/scope.h"

namespace grey::kv {

template <typename T>
class SharedRounds {
 public:
  using Result = std::shared_ptr<const T>;

  // `round` runs in `scope`, one at a time. It must not suspend if it starts after the scope's
  // stop.
  SharedRounds(Scope* scope, std::function<Async<T>()> round)
      : scope_(scope), round_(std::move(round)) {}

  bool running() const { return !waiting_.empty(); }

  // The result of the running round, or else of a new one.
  Async<Result> current() {
    Awaited<Result> result;
    waiting_.push_back(&result);
    if (waiting_.size() == 1) scope_->spawn(run());
    co_return co_await result;
  }

  // The result of a round that has not begun yet.
  Async<Result> next() {
    if (running()) co_await current();
    co_return co_await current();
  }

 private:
  Async<> run() {
    T value = co_await round_();
    const Result result = std::make_shared<T>(std::move(value));
    for (Awaited<Result>* waiter : std::exchange(waiting_, {})) waiter->set(result);
  }

  Scope* const scope_;
  const std::function<Async<T>()> round_;
  std::vector<Awaited<Result>*> waiting_;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_RUNTIME_SHARED_ROUNDS_H_
