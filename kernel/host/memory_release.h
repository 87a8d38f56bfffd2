// How threads return the free pages of their heaps to the system. The allocator keeps one heap per
// thread, and does not revisit the pages of an idle one.
#ifndef GREY_KERNEL_HOST_MEMORY_RELEASE_H_
#define GREY_KERNEL_HOST_MEMORY_RELEASE_H_

#include <cstdint>

namespace greyd {

struct MemoryRelease {
  void (*release)() = nullptr;  // for the calling thread; null if the allocator needs no help
  uint64_t interval_ns = 0;
};

}  // namespace greyd

#endif  // GREY_KERNEL_HOST_MEMORY_RELEASE_H_
