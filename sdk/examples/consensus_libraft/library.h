// libraft's header, and conversions to its types. libraft frees whatever it is given.
#ifndef GREY_LIBRAFT_LIBRARY_H_
#define GREY_LIBRAFT_LIBRARY_H_

extern "C" {
#include <raft.h>
}

#include <cstdlib>

#include "log_file.h"

namespace libraft {

// For calls that can fail only for lack of memory.
inline void require(int result) {
  if (result != 0) std::abort();
}

template <typename T>
T* allocate(size_t count = 1) {
  void* memory = count == 0 ? nullptr : raft_calloc(count, sizeof(T));
  if (count != 0 && !memory) std::abort();
  return static_cast<T*>(memory);
}

// libraft's entries have no timestamp, so a command is the timestamp followed by the payload.
raft_buffer to_command(uint64_t timestamp_ms, const grey::Buffer& payload);
// Received entries must share one allocation.
raft_entry* to_batch(const std::vector<Entry>& entries);
raft_entry* to_loaded(const LogState& state, const std::deque<Entry>& entries);
// The storage engine holds the state, so libraft's snapshots have a position but no content.
raft_snapshot* to_snapshot(const LogState& state);

}  // namespace libraft

#endif  // GREY_LIBRAFT_LIBRARY_H_
