// Lets the service's own protocols send operations to shards. It is also the scope of an event
// loop's jobs: the router stops after them, so they may refer to anything that it owns.
#ifndef GREY_SERVICE_KV_INTERNAL_CALLS_H_
#define GREY_SERVICE_KV_INTERNAL_CALLS_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <utility>

#include "request/operation.h"
#include "runtime/scope.h"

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
  bool leader_only = false;  // a read of something that only the leader knows
};

// A finished operation.
using ShardReply = std::unique_ptr<const Operation>;

// On one loop. Callbacks never run inside the call.
class InternalCalls final : public Scope {
 public:
  using Done = std::function<void(const Operation&)>;

  InternalCalls(Loop* loop, std::function<void(Operation*)> submit)
      : Scope(loop), submit_(std::move(submit)) {}

  // Always suspends, and waits for the reply even at shutdown. For the jobs of any scope.
  Async<ShardReply> ask_shard(InternalCall call);

  // The rest is for the paths that use callbacks.
  void call(InternalCall call, Done done);
  // Later in this loop iteration if possible, and before its messages are sent.
  void soon(std::function<void()> function);
  // The delay should be short, because it holds up a shutdown.
  void after(uint64_t delay_ns, std::function<void()> function);

  // Delays close() until the returned function is called, which must happen once.
  std::function<void()> delay_drain();

 private:
  struct Sink;
  struct Delay;

  void submit(InternalCall call, OperationSink* sink);

  const std::function<void(Operation*)> submit_;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_INTERNAL_CALLS_H_
