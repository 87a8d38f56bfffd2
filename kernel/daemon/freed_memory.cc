#include "daemon/freed_memory.h"

#include "grey/glue/plugin.h"
#include "grey/glue/ref.h"

namespace greyd {

struct FreedMemory::OnLoop {
  OnLoop(grey::Loop* of, MemoryRelease how) : loop(of), memory(how) {}
  void wait() { timer->arm(loop->now_ns() + memory.interval_ns); }

  grey::Loop* const loop;
  const MemoryRelease memory;
  grey::FunctionTask task{[this] {
    memory.release();
    wait();
  }};
  grey::Ref<grey::Timer> timer;
};

FreedMemory::FreedMemory(LoopGroup* loops, MemoryRelease release) {
  for (uint32_t i = 0; release.release && i < loops->count(); ++i) {
    on_loops_.push_back(std::make_unique<OnLoop>(loops->loop(i), release));
  }
}

FreedMemory::~FreedMemory() = default;

void FreedMemory::start() {
  for (const auto& each : on_loops_) {
    grey::post(each->loop, [on_loop = each.get()] {
      on_loop->timer = grey::Ref<grey::Timer>::adopt(on_loop->loop->make_timer(&on_loop->task));
      on_loop->wait();
    });
  }
}

}  // namespace greyd
