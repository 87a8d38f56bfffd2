// Decides when the process returns freed memory to the system. Without mimalloc, nothing changes.
#ifndef GREY_KERNEL_ALLOCATOR_H_
#define GREY_KERNEL_ALLOCATOR_H_

#include <cstdint>

#include "host/memory_release.h"

namespace greyd {

// `memory_bytes` is runtime.memory.
MemoryRelease configure_allocator(int64_t memory_bytes);

}  // namespace greyd

#endif  // GREY_KERNEL_ALLOCATOR_H_
