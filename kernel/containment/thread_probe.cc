#include "containment/thread_probe.h"

#include <execinfo.h>
#include <semaphore.h>

#include <atomic>
#include <cerrno>
#include <csignal>
#include <cstdlib>
#include <ctime>
#include <fstream>
#include <memory>

#include "plugin/blame.h"

namespace greyd {
namespace {

constexpr int kCaptureSignal = SIGURG;  // nothing else in the process uses it
constexpr int kMaxCapturedFrames = 32;
constexpr int kHandlerFrames = 2;  // the handler and the signal trampoline

// The handler claims a request by clearing `wanted`, so a late signal changes nothing.
struct Capture {
  std::atomic<pthread_t> wanted{};
  sem_t finished{};
  void* frames[kMaxCapturedFrames] = {};
  int frame_count = 0;
  const char* plugin = nullptr;
};
Capture capture;

void on_capture_signal(int /*signal_number*/) {
  pthread_t self = ::pthread_self();
  if (!capture.wanted.compare_exchange_strong(self, pthread_t{})) return;
  const int saved_errno = errno;
  capture.frame_count = ::backtrace(capture.frames, kMaxCapturedFrames);
  capture.plugin = plugin_on_stack();
  ::sem_post(&capture.finished);
  errno = saved_errno;
}

bool install_capture_handler() {
  void* frame = nullptr;
  ::backtrace(&frame, 1);  // the first call allocates, which a handler must not
  ::sem_init(&capture.finished, 0, 0);
  struct sigaction action {};
  action.sa_handler = on_capture_signal;
  action.sa_flags = SA_RESTART;
  return ::sigaction(kCaptureSignal, &action, nullptr) == 0;
}

bool wait_for_capture() {
  timespec deadline{std::time(nullptr) + 2, 0};
  while (::sem_timedwait(&capture.finished, &deadline) != 0) {
    if (errno != EINTR) return false;
  }
  return true;
}

}  // namespace

std::vector<std::string> ThreadStack::describe() const {
  const std::unique_ptr<char*, decltype(&std::free)> symbols(
      ::backtrace_symbols(frames.data(), static_cast<int>(frames.size())), std::free);
  if (!symbols) return {};
  return {symbols.get(), symbols.get() + frames.size()};
}

ThreadStack capture_stack(pthread_t thread) {
  static bool is_usable = install_capture_handler();
  if (!is_usable) return {};
  capture.wanted = thread;
  ::pthread_kill(thread, kCaptureSignal);
  if (!wait_for_capture()) {
    if (capture.wanted.exchange(pthread_t{}) == thread) return {};
    // The handler has begun. If it never ends, it still owns the buffer.
    is_usable = wait_for_capture();
    if (!is_usable) return {};
  }
  ThreadStack stack{capture.plugin ? capture.plugin : "", {}};
  for (int i = kHandlerFrames; i < capture.frame_count; ++i) {
    stack.frames.push_back(capture.frames[i]);
  }
  return stack;
}

bool is_held_by_system(pid_t thread_id) {
  std::string stat;
  std::getline(std::ifstream("/proc/self/task/" + std::to_string(thread_id) + "/stat"), stat);
  // The state follows the thread's name, which is in parentheses.
  const size_t name_end = stat.rfind(") ");
  return name_end != std::string::npos && stat.find_first_of("DTt", name_end) == name_end + 2;
}

}  // namespace greyd
