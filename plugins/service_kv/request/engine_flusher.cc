#include "request/engine_flusher.h"

namespace grey::kv {
namespace {

constexpr uint64_t kFlushCheckNs = 1'000'000'000;
constexpr uint64_t kFlushBytes = 64 << 20;
constexpr uint64_t kFlushNs = 30'000'000'000;

}  // namespace

EngineFlusher::EngineFlusher(RouterShared* shared, Object* plugin)
    : shared_(shared),
      plugin_(plugin),
      loop_(shared->host->loop(0)),
      timer_(Ref<Timer>::adopt(loop_->make_timer(this))) {
  timer_->arm(loop_->now_ns() + kFlushCheckNs);
}

void EngineFlusher::run() noexcept {
  const uint64_t now_ns = loop_->now_ns();
  timer_->arm(now_ns + kFlushCheckNs);
  const uint64_t bytes = shared_->unflushed_bytes.load();
  if (progress_->flushing || bytes == 0) return;
  if (bytes - progress_->refused_bytes < kFlushBytes && now_ns - last_flush_ns_ < kFlushNs) return;
  progress_->flushing = true;
  last_flush_ns_ = now_ns;
  const auto flushed = [plugin = Ref<Object>::share(plugin_), shared = shared_,
                        progress = progress_, bytes](Status status) {
    *progress = {false, status.ok() ? 0 : bytes};
    if (status.ok()) {
      shared->unflushed_bytes -= bytes;
    } else {
      log_line(shared->host, LogLevel::warning,
               "the storage engine could not be flushed: ", describe(status));
    }
  };
  shared_->storage->submit_flush(loop_, completion(flushed));
}

void EngineFlusher::stop(Stopped stopped) {
  timer_ = {};
  stopped();
}

}  // namespace grey::kv
