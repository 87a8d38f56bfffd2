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
    calls->ended();
  }
  InternalCalls* calls;
  Done done;
};

// Deletes itself.
struct InternalCalls::Delay final : Task {
  Delay(InternalCalls* owner, std::function<void()> callback)
      : calls(owner),
        function(std::move(callback)),
        timer(Ref<Timer>::adopt(owner->loop_->make_timer(this))) {}
  void run() noexcept override {
    const std::unique_ptr<Delay> self(this);
    std::exchange(function, nullptr)();
    calls->ended();
  }
  InternalCalls* calls;
  std::function<void()> function;
  Ref<Timer> timer;
};

void InternalCalls::call(InternalCall call, Done done) {
  auto* operation = new Operation(call.kind);
  operation->group = call.group;
  operation->payload = std::move(call.payload);
  operation->deadline_ns = call.deadline_ns;
  operation->session = call.idempotent;
  operation->allowance_bytes = call.allowance_bytes;
  operation->consistency = call.consistency;
  operation->key = call.key;
  operation->sink = new Sink(this, std::move(done));
  ++outstanding_;
  submit_(operation);
}

void InternalCalls::soon(std::function<void()> function) {
  ++outstanding_;
  auto run = [this, function = std::move(function)] {
    function();
    ended();
  };
  loop_->defer(TurnPhase::step, new OnceTask<decltype(run)>(std::move(run)));
}

void InternalCalls::after(uint64_t delay_ns, std::function<void()> function) {
  ++outstanding_;
  (new Delay(this, std::move(function)))->timer->arm(loop_->now_ns() + delay_ns);
}

std::function<void()> InternalCalls::delay_drain() {
  ++outstanding_;
  return [this] { ended(); };
}

void InternalCalls::drain(std::function<void()> done) {
  drained_ = std::move(done);
  ++outstanding_;
  ended();
}

void InternalCalls::ended() {
  if (--outstanding_ == 0 && drained_) std::exchange(drained_, nullptr)();
}

}  // namespace grey::kv
