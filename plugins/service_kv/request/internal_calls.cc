#include "request/internal_calls.h"

#include <memory>

namespace grey::kv {

// Deletes itself.
struct InternalCalls::Sink final : OperationSink {
  Sink(InternalCalls* owner, Done callback) : calls(owner), done(std::move(callback)) {}
  void operation_done(Operation* operation) noexcept override {
    const std::unique_ptr<Sink> self(this);
    const std::unique_ptr<Operation> answer(operation);
    done(*answer);
    done = nullptr;
    calls->leave();
  }
  InternalCalls* calls;
  Done done;
};

// Deletes itself.
struct InternalCalls::Delay final : Task {
  Delay(InternalCalls* owner, std::function<void()> callback)
      : calls(owner),
        function(std::move(callback)),
        timer(Ref<Timer>::adopt(owner->loop()->make_timer(this))) {}
  void run() noexcept override {
    const std::unique_ptr<Delay> self(this);
    std::exchange(function, nullptr)();
    calls->leave();
  }
  InternalCalls* calls;
  std::function<void()> function;
  Ref<Timer> timer;
};

void InternalCalls::submit(InternalCall call, OperationSink* sink) {
  auto* operation = new Operation(call.kind);
  operation->group = call.group;
  operation->payload = std::move(call.payload);
  operation->deadline_ns = call.deadline_ns;
  operation->session = call.idempotent;
  operation->allowance_bytes = call.allowance_bytes;
  operation->consistency = call.consistency;
  operation->key = call.key;
  if (call.leader_only) operation->read().not_here = true;
  operation->sink = sink;
  submit_(operation);
}

Async<ShardReply> InternalCalls::ask_shard(InternalCall call) {
  struct Reply final : Awaited<Operation*>, OperationSink {
    void operation_done(Operation* operation) noexcept override { set(operation); }
  } reply;
  submit(std::move(call), &reply);
  Operation* finished = co_await reply;
  co_return ShardReply(finished);
}

void InternalCalls::call(InternalCall call, Done done) {
  enter();
  submit(std::move(call), new Sink(this, std::move(done)));
}

void InternalCalls::soon(std::function<void()> function) {
  enter();
  auto run = [this, function = std::move(function)] {
    function();
    leave();
  };
  loop()->defer(TurnPhase::step, new OnceTask<decltype(run)>(std::move(run)));
}

void InternalCalls::after(uint64_t delay_ns, std::function<void()> function) {
  enter();
  (new Delay(this, std::move(function)))->timer->arm(loop()->now_ns() + delay_ns);
}

std::function<void()> InternalCalls::delay_drain() {
  enter();
  return [this] { leave(); };
}

}  // namespace grey::kv
