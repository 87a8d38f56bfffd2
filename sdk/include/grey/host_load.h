// Optional interfaces of the host for sharing a busy event loop. Obtain them with query(); each
// shares the reference count of the object that was asked. No method blocks or fails.
#ifndef GREY_HOST_LOAD_H_
#define GREY_HOST_LOAD_H_

#include <cstdint>

#include "grey/object.h"

namespace grey {

// An optional interface of Loop; call it only on that loop. The figures are moving averages.
class LoopLoad : public Object {
 public:
  static constexpr char kInterfaceId[] = "grey.loop_load/1";

  // The length of the iteration that an event meets when it arrives. An idle loop counts as 0.
  virtual uint64_t lag_ns() noexcept = 0;
  // The share of time in which the loop was not waiting for events, from 0 to 100.
  virtual uint32_t busy_percent() noexcept = 0;
  // Whether client connections may go on working in this iteration. Their time starts with its
  // first call, which returns 1.
  virtual uint32_t has_client_time() noexcept = 0;

 protected:
  ~LoopLoad() = default;
};

// An optional interface of Stream; call it only on the stream's loop. greyd uses it for peer links,
// so a transport that wraps a stream should pass the query on.
class StreamPriority : public Object {
 public:
  static constexpr char kInterfaceId[] = "grey.stream_priority/1";

  // From now on, each loop iteration reads much more from this stream than from a client's,
  // and its large writes do not take turns with those of clients.
  virtual void prioritize() noexcept = 0;

 protected:
  ~StreamPriority() = default;
};

}  // namespace grey

#endif  // GREY_HOST_LOAD_H_
