// Limits the appends and touches that a shard's leader has proposed and not yet applied.
//
// Such an entry is small, but every replica writes the whole value again. Its size is unknown until
// then, so the window starts small, doubles with each round, and collapses after a large batch.
// Other writes pass those that wait here, which they could not do in the log.
#ifndef GREY_SERVICE_KV_REQUEST_REWRITE_WINDOW_H_
#define GREY_SERVICE_KV_REQUEST_REWRITE_WINDOW_H_

#include <cstdint>

#include "request/operation.h"

namespace grey::kv {

// On the group's loop.
class RewriteWindow {
 public:
  static constexpr uint32_t kInitialSize = 4;

  // Whether the write may be proposed now.
  bool admits(Operation* operation, uint64_t now_ns);
  void proposed(const Operation& operation);
  void resolved(const Operation& operation, uint64_t now_ns);
  // The replica has written a batch of this size.
  void applied(uint64_t bytes);

 private:
  uint32_t size_ = kInitialSize;
  uint32_t in_flight_ = 0;
  uint32_t peak_ = 0;  // of in_flight_; the window does not grow beyond twice that
  uint64_t resolved_ns_ = 0;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_REQUEST_REWRITE_WINDOW_H_
