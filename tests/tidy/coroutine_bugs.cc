// Prints which coroutine forms the compiler gets wrong, and fails if a permitted one is among them.
// The self-test of tidy_test.py expects a finding on exactly the lines marked "rejected".
#include <sys/wait.h>
#include <unistd.h>

#include <cstdio>
#include <functional>
#include <set>

#include "runtime/async.h"

namespace {

using grey::kv::Async;

std::set<const void*> live;
int errors = 0;
int steps = 0;
grey::kv::Resumer* suspended = nullptr;

struct Tracked {
  Tracked() { live.insert(this); }
  Tracked(const Tracked& /*other*/) : Tracked() {}
  ~Tracked() { errors += live.erase(this) == 0 ? 1 : 0; }
};

struct Aggregate {
  Tracked member;
};

// Suspends, and returns true the first time.
template <typename T>
Async<bool> step(T /*argument*/) {
  grey::kv::Resumer resumer;
  suspended = &resumer;
  co_await resumer;
  co_return ++steps == 1;
}

Async<bool> step_with_default(Aggregate argument = {}) {  // rejected
  return step(&argument);
}

Async<bool> braces() {
  co_return co_await step<Aggregate>({Tracked()});  // rejected
}

Async<bool> lambda() {
  const Tracked tracked;
  co_return co_await step<std::function<void()>>([tracked] {});  // rejected
}

Async<bool> default_argument() {
  co_return co_await step_with_default();
}

Async<bool> conditional() {
  const Tracked tracked;
  co_return co_await step(steps == 0 ? tracked : Tracked());  // rejected
}

Async<bool> skips_step() {
  co_return steps == 0 || co_await step(0);  // rejected
}

Async<bool> short_circuit() {
  co_await skips_step();
  co_return steps == 0;
}

Async<bool> do_while() {
  int rounds = 0;
  do {
    if (++rounds == 1) continue;
  } while (co_await step(0));  // rejected
  co_return rounds == 2;
}

Async<bool> no_variables() {
  if (co_await step(0)) co_return true;  // rejected
  co_return false;
}

Async<bool> permitted() {
  const Aggregate aggregate{Tracked()};
  const auto function = [aggregate] {};
  while (co_await step(aggregate)) {
    if (steps == 1 && errors == 0) co_await step<std::function<void()>>(function);
  }
  if (co_await step(Tracked())) co_return false;
  co_return steps == 4;
}

bool runs_correctly(Async<bool> (*form)()) {
  Async<bool> job = form();
  while (suspended) std::exchange(suspended, nullptr)->resume();
  return job.await_ready() && job.await_resume();
}

// In a child process, because it may crash or hang.
bool report(const char* name, Async<bool> (*form)()) {
  if (fork() == 0) {
    alarm(60);
    _exit(runs_correctly(form) && errors == 0 && live.empty() ? 0 : 1);
  }
  int status = 1;
  wait(&status);
  std::printf("%s: %s\n", name, status == 0 ? "correct" : "miscompiled");
  return status == 0;
}

}  // namespace

int main() {
  report("braces", braces);
  report("lambda", lambda);
  report("default argument", default_argument);
  report("conditional operator", conditional);
  report("short circuit", short_circuit);
  report("do-while", do_while);
  report("condition without local variables", no_variables);
  return report("permitted forms", permitted) ? 0 : 1;
}
