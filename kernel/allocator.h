// Decides when the process returns freed memory to the system. Without mimalloc, nothing changes.
#ifndef GREY_KERNEL_ALLOCATOR_H_
#define GREY_KERNEL_ALLOCATOR_H_

#include <cstdint>

namespace greyd {

// `memory_bytes` is runtime.memory.
void configure_allocator(int64_t memory_bytes);

// Returns the free pages of the calling thread's heap.
void give_back_memory();

}  // namespace greyd

#endif  // GREY_KERNEL_ALLOCATOR_H_
