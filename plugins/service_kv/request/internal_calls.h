// Lets the service's own protocols run operations and timers with callbacks. The router does not
// stop before all callbacks have run, so they may refer to anything that it owns.
#ifndef GREY_SERVICE_KV_INTERNAL_CALLS_H_
#define GREY_SERVICE_KV_INTERNAL_CALLS_H_

#include <cstdint>
#include <functional>
#include <utility>

#include "request/operation.h"

namespace grey::kv {

struct InternalCall {
  OperationKind kind;
  uint32_t group;
  Buffer payload;
  uint64_t deadline_ns;
  bool idempotent = false;  // a write that may be sent again after an unknown outcome
  uint64_t allowance_bytes = UINT64_MAX;
  KvConsistency consistency = KvConsistency::linearizable;
  ByteView key{nullptr, 0};  // within the payload; the operation follows it across splits
};

// On one loop. Callbacks never run inside the call.
class InternalCalls {
 public:
  using Done = std::function<void(const Operation&)>;

  InternalCalls(Loop* loop, std::function<void(Operation*)> submit)
      : loop_(loop), submit_(std::move(submit)) {}

  Loop* loop() const { return loop_; }
  void call(InternalCall call, Done done);
  // Later in this loop iteration if possible, and before its messages are sent.
  void soon(std::function<void()> function);
  // The delay should be short, because it holds up a shutdown.
  void after(uint64_t delay_ns, std::function<void()> function);

  // Delays drain() until the returned function is called, which must happen once.
  std::function<void()> delay_drain();

  // Callers then start nothing new.
  bool stopping() const { return stopping_; }
  void stop() { stopping_ = true; }
  // Calls `done` when no callback is outstanding, possibly at once.
  void drain(std::function<void()> done);

 private:
  struct Sink;
  struct Delay;

  void ended();

  Loop* const loop_;
  const std::function<void(Operation*)> submit_;
  uint64_t outstanding_ = 0;
  bool stopping_ = false;
  std::function<void()> drained_;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_INTERNAL_CALLS_H_
