#include "driver/space_watch.h"

#include <utility>

#include "grey/glue/plugin.h"
#include "grey/storage.h"

namespace grey::raft {
namespace {

// How long followers get to catch up from the log once writes are refused.
constexpr uint64_t kCatchUpGraceNs = 3'000'000'000;

}  // namespace

SpaceWatch::SpaceWatch(Host* host, uint64_t min_free) : host_(host), min_free_(min_free) {
  Meter* meter = host->meter();
  free_bytes_ = Ref<Instrument>::adopt(
      meter->instrument(MetricKind::gauge, "grey_raft_disk_free_bytes",
                        "Free disk space for the data directory, in bytes.", "", nullptr, 0));
  nearly_full_shown_ = Ref<Instrument>::adopt(meter->instrument(
      MetricKind::gauge, "grey_raft_disk_nearly_full",
      "1 while less than min_free bytes are free: shards led here refuse writes, not deletes.", "",
      nullptr, 0));
  answered(measure(nullptr));
}

void SpaceWatch::look() {
  if (asking_ || closed_) return;
  Object* storage = host_->interface_of(Storage::kInterfaceId);
  if (storage) engine_ = query_interface<StorageSpace>(storage);
  // A worker: a disk that hangs must hold no loop.
  asking_ = submit(host_->workers(), [this, engine = engine_.get()] {
    const Measurement space = measure(engine);
    if (engine && space.status.ok() && is_low(space)) engine->reclaim();
    post(host_->loop(0), [this, space] { answered(space); });
  });
  if (!asking_) engine_ = {};
}

SpaceWatch::Measurement SpaceWatch::measure(StorageSpace* engine) const {
  Measurement space;
  if (engine) space.reserved = engine->reserved_bytes();
  space.status = host_->files()->free_bytes(&space.free);
  return space;
}

void SpaceWatch::answered(const Measurement& space) {
  asking_ = false;
  engine_ = {};
  if (closed_) return std::exchange(closed_, nullptr)();
  if (!space.status.ok()) return;  // the log's own writes tell of a disk that fails
  const bool before = nearly_full();
  const bool now = space.below(before ? min_free_ + min_free_ / 4 : min_free_);
  const uint64_t now_ns = host_->clock()->monotonic_ns();
  if (!before) full_since_ns_ = now_ns;
  nearly_full_ = now;
  filling_up_ = space.below(8 * min_free_);
  if (now && now_ns - full_since_ns_ >= kCatchUpGraceNs) {
    retention_ = LogRetention::none;
  } else {
    retention_ = is_low(space) ? LogRetention::unreplicated : LogRetention::budget;
  }
  free_bytes_->set(static_cast<double>(space.free));
  nearly_full_shown_->set(now ? 1 : 0);
  if (before == now) return;
  log_line(host_, LogLevel::warning,
           now ? "the disk is nearly full, writes are refused: " : "disk space has recovered: ",
           space.free >> 20, " MiB are free, the storage engine reserves ", space.reserved >> 20,
           " MiB");
}

void SpaceWatch::close(std::function<void()> done) {
  if (!asking_) return done();
  closed_ = std::move(done);
}

}  // namespace grey::raft
