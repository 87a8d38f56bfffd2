// CPU priority of threads that compete with the event loops.
#ifndef GREY_COMMON_THREAD_PRIORITY_H_
#define GREY_COMMON_THREAD_PRIORITY_H_

#include <sys/resource.h>
#include <sys/syscall.h>
#include <unistd.h>

namespace grey {

inline constexpr int kBackgroundNiceIncrement = 7;

// Permanently gives the calling thread about a fifth of the main thread's scheduling weight. On
// busy cores, a dozen equal threads would stretch a loop iteration to an election timeout. It has
// no effect on the main thread, when repeated, or where the system forbids it.
inline void lower_thread_priority() {
  const auto main_thread = static_cast<id_t>(::getpid());
  const auto thread = static_cast<id_t>(::syscall(SYS_gettid));
  if (thread == main_thread) return;
  (void)::setpriority(PRIO_PROCESS, thread,
                      ::getpriority(PRIO_PROCESS, main_thread) + kBackgroundNiceIncrement);
}

}  // namespace grey

#endif  // GREY_COMMON_THREAD_PRIORITY_H_
