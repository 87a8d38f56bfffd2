// Gives memory back to the system that has been freed.
#ifndef GREY_KERNEL_DAEMON_FREED_MEMORY_H_
#define GREY_KERNEL_DAEMON_FREED_MEMORY_H_

#include <cstdint>
#include <memory>
#include <vector>

#include "host/loop_group.h"
#include "host/memory_release.h"

namespace greyd {

// An allocator that keeps freed pages for a while looks at them only when it is used there again:
// what a burst of large answers has taken would stay with a process that falls idle.
class FreedMemory {
 public:
  FreedMemory(LoopGroup* loops, MemoryRelease release);
  ~FreedMemory();  // after the loops have ended
  // While they run, once.
  void start();

 private:
  struct OnLoop;
  std::vector<std::unique_ptr<OnLoop>> on_loops_;
};

}  // namespace greyd

#endif  // GREY_KERNEL_DAEMON_FREED_MEMORY_H_
