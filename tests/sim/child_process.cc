#include "child_process.h"

#include <sys/time.h>
#include <sys/wait.h>
#include <unistd.h>

#include <csignal>
#include <cstdio>
#include <cstring>

#include "sim_run.h"

namespace grey::sim {
namespace {

constexpr time_t kCpuSecondsPerChild = 120;
// For a plugin that blocks. It is long, so that a busy machine does not fail a seed.
constexpr unsigned kRealSecondsPerChild = 1200;

void on_fatal_signal(int number) {
  std::printf("the simulated code died of signal %d (%s); the last of the trace:\n", number,
              ::strsignal(number));
  print_trace_of_current_run();
  ::_exit(100);
}

[[noreturn]] void be_child(const std::function<std::string()>& body, int out) {
  for (const int number : {SIGABRT, SIGSEGV, SIGBUS, SIGFPE, SIGILL, SIGALRM, SIGPROF}) {
    std::signal(number, on_fatal_signal);
  }
  ::alarm(kRealSecondsPerChild);
  const itimerval cpu_limit{.it_interval = {}, .it_value = {kCpuSecondsPerChild, 0}};
  ::setitimer(ITIMER_PROF, &cpu_limit, nullptr);
  const std::string text = body();
  const ssize_t written = ::write(out, text.data(), text.size());
  std::fflush(stdout);
  ::_exit(written == static_cast<ssize_t>(text.size()) ? 0 : 101);
}

}  // namespace

std::string run_in_child(const std::function<std::string()>& body) {
  int ends[2];
  if (::pipe(ends) != 0) {
    std::perror("greysim: pipe");
    return "";
  }
  std::fflush(stdout);
  const pid_t child = ::fork();
  if (child == 0) be_child(body, ends[1]);
  if (child < 0) std::perror("greysim: fork");
  ::close(ends[1]);
  std::string text;
  char bytes[4096];
  for (ssize_t got = 0; (got = ::read(ends[0], bytes, sizeof(bytes))) > 0;) {
    text.append(bytes, static_cast<size_t>(got));
  }
  ::close(ends[0]);
  if (child > 0) ::waitpid(child, nullptr, 0);
  return text;
}

}  // namespace grey::sim
