#ifndef GREY_KERNEL_DAEMON_READY_WATCH_H_
#define GREY_KERNEL_DAEMON_READY_WATCH_H_

#include <cstdint>
#include <functional>
#include <utility>

#include "grey/glue/plugin.h"
#include "grey/glue/ref.h"
#include "grey/kv.h"

namespace greyd {

// Polls the service's readiness and reports the first success. Used on one loop. Must outlive the
// service, which may respond after stop().
class ReadyWatch final : private grey::KvDocumentDone {
 public:
  ReadyWatch(grey::Loop* loop, std::function<void()> on_ready)
      : loop_(loop), on_ready_(std::move(on_ready)) {}

  // Borrows `service` until stop(). Does nothing without a service or a callback.
  void start(grey::KvService* service) {
    if (!service || !on_ready_) return;
    service_ = service;
    timer_ = grey::Ref<grey::Timer>::adopt(loop_->make_timer(&poll_));
    timer_->arm(loop_->now_ns());
  }

  void stop() { timer_ = {}; }

 private:
  static constexpr uint64_t kIntervalNs = 50'000'000;

  void done(uint32_t http_status, grey::ByteView /*json*/) noexcept override {
    if (!timer_) return;
    if (http_status == 200) return on_ready_();
    timer_->arm(loop_->now_ns() + kIntervalNs);
  }

  grey::Loop* const loop_;
  const std::function<void()> on_ready_;
  grey::KvService* service_ = nullptr;
  grey::FunctionTask poll_{[this] { service_->document(loop_, "readyz", this); }};
  grey::Ref<grey::Timer> timer_;
};

}  // namespace greyd

#endif  // GREY_KERNEL_DAEMON_READY_WATCH_H_
