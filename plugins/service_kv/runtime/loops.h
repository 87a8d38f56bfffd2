// Runs functions on other threads. The calling job stays on its own event loop, `home`, and waits
// even at shutdown, so the function may refer to the job's variables.
#ifndef GREY_SERVICE_KV_RUNTIME_LOOPS_H_
#define GREY_SERVICE_KV_RUNTIME_LOOPS_H_

#include <functional>
#include <vector>

#include "grey/host.h"
#include "runtime/async.h"
#include "runtime/scope.h"

namespace grey::kv {

// The function never runs inside the call, even if `target` is `home`.
Async<> on_loop(Loop* home, Loop* target, std::function<void()> function);

// Starts a job on the event loop of `target`, which owns it, and waits for its end.
Async<> in_scope(Loop* home, Scope* target, std::function<Async<>()> start);

// False: the workers' queue is full, and the function did not run.
Async<bool> on_worker(Loop* home, Workers* workers, std::function<void()> function);

// Calls `function` on all event loops concurrently, with the loop's index.
Async<> on_every_loop(Loop* home, Host* host, std::function<void(uint32_t)> function);

// Likewise, and returns the results by index.
template <typename Function, typename T = std::invoke_result_t<Function, uint32_t>>
Async<std::vector<T>> ask_every_loop(Loop* home, Host* host, Function function) {
  static_assert(!std::is_same_v<T, bool>, "threads cannot share a std::vector<bool>");
  std::vector<T> results(host->loop_count());
  const auto store = [&](uint32_t index) { results[index] = function(index); };
  co_await on_every_loop(home, host, store);
  co_return results;
}

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_RUNTIME_LOOPS_H_
