#include "disk_watch.h"

#include "grey/storage.h"

namespace mine {

constexpr uint64_t kMeasurePeriodNs = 200'000'000;

void DiskWatch::start() {
  timer_ = grey::Ref<grey::Timer>::adopt(host_->loop(0)->make_timer(this));
  run();
}

void DiskWatch::stop(std::function<void()> stopped) {
  timer_ = {};
  stopped_ = std::move(stopped);
  if (!measuring_) stopped_();
}

void DiskWatch::run() noexcept {
  engine_ =
      grey::query_interface<grey::StorageSpace>(host_->interface_of(grey::Storage::kInterfaceId));
  measuring_ = grey::submit(host_->workers(), [this] {
    measure(engine_.get());
    grey::post(host_->loop(0), [this] { measured(); });
  });
  if (!measuring_) measured();
}

void DiskWatch::measure(grey::StorageSpace* engine) {
  uint64_t available = 0;
  if (!host_->files()->free_bytes(&available).ok()) return;
  const uint64_t reserved = engine ? engine->reserved_bytes() : 0;
  nearly_full_ = available < reserved + host_->config()->size_bytes("min_free", 0);
  if (nearly_full_ && engine) engine->reclaim();
}

void DiskWatch::measured() {
  measuring_ = false;
  engine_ = {};
  if (stopped_) return stopped_();
  timer_->arm(host_->loop(0)->now_ns() + kMeasurePeriodNs);
}

}  // namespace mine
