// Additions to the files and streams of SDK 1.0. The stream interfaces are optional: query()
// returns null where the transport or a test host lacks them.
#ifndef GREY_HOST_EXTRAS_H_
#define GREY_HOST_EXTRAS_H_

#include <cstdint>

#include "grey/object.h"

namespace grey {

// For Files::open() with kFileCreate: only the owner may read a new file.
inline constexpr uint32_t kFilePrivate = 8;

// Answered by query() of a Stream. A transport that wraps streams should pass the query on.
class StreamEndpoint : public Object {
 public:
  static constexpr char kInterfaceId[] = "grey.stream_endpoint/1";

  // This side's address, in the form of Stream::remote_address(). Empty if the stream has closed.
  // Valid until the next call; on the stream's loop.
  virtual const char* local_address() noexcept = 0;

 protected:
  ~StreamEndpoint() = default;
};

// Answered by query() of a Stream, like StreamEndpoint.
class StreamBuffering : public Object {
 public:
  static constexpr char kInterfaceId[] = "grey.stream_buffering/1";

  // Limits what the operating system buffers for a peer that is not reading, which is otherwise
  // several megabytes. Data in flight does not count. On the stream's loop.
  virtual void limit_unsent(uint32_t bytes) noexcept = 0;

 protected:
  ~StreamBuffering() = default;
};

}  // namespace grey

#endif  // GREY_HOST_EXTRAS_H_
