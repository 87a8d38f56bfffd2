#include "runtime/loops.h"

#include <utility>

#include "grey/glue/plugin.h"

namespace grey::kv {
namespace {

// Another thread posts it to the job's loop.
struct ReturnHome final : Resumer, Task {
  void run() noexcept override { resume(); }
};

Async<> post_after(Async<> job, Loop* home, Task* task) {
  co_await job;
  job = {};  // its arguments may refer to the waiting job
  home->post(task);
}

}  // namespace

Async<> on_loop(Loop* home, Loop* target, std::function<void()> function) {
  ReturnHome done;
  post(target, [&] {
    function();
    home->post(&done);
  });
  co_await done;
}

Async<> in_scope(Loop* home, Scope* target, std::function<Async<>()> start) {
  ReturnHome done;
  post(target->loop(), [&, target] { target->spawn(post_after(start(), home, &done)); });
  co_await done;
}

Async<bool> on_worker(Loop* home, Workers* workers, std::function<void()> function) {
  ReturnHome done;
  const bool is_queued = submit(workers, [&] {
    function();
    home->post(&done);
  });
  if (is_queued) co_await done;
  co_return is_queued;
}

Async<> on_every_loop(Loop* home, Host* host, std::function<void(uint32_t)> function) {
  std::vector<Async<>> parts;
  parts.reserve(host->loop_count());
  for (uint32_t index = 0; index < host->loop_count(); ++index) {
    parts.push_back(on_loop(home, host->loop(index), [&function, index] { function(index); }));
  }
  co_await when_all(std::move(parts));
}

}  // namespace grey::kv
