// Examines another thread of this process.
#ifndef GREY_KERNEL_CONTAINMENT_THREAD_PROBE_H_
#define GREY_KERNEL_CONTAINMENT_THREAD_PROBE_H_

#include <pthread.h>
#include <sys/types.h>

#include <string>
#include <vector>

namespace greyd {

struct ThreadStack {
  std::string plugin;  // whose code it runs; empty for the kernel, or if that is unknown
  std::vector<void*> frames;

  // One line per frame, with its file and offset.
  std::vector<std::string> describe() const;
};

// Interrupts the thread with a signal, so a call such as sleep() returns early there. The result is
// empty if the thread does not handle the signal in time. One call at a time.
ThreadStack capture_stack(pthread_t thread);

// Whether the operating system holds the thread: in an uninterruptible wait, as for a disk, or
// stopped by a debugger.
bool is_held_by_system(pid_t thread_id);

}  // namespace greyd

#endif  // GREY_KERNEL_CONTAINMENT_THREAD_PROBE_H_
