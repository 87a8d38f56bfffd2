#include "driver/space_watch.h"

#include <utility>

#include "grey/glue/plugin.h"
#include "grey/storage.h"

namespace grey::raft {
namespace {

// How long followers get to catch up from the log once writes are refused.
constexpr uint64_t kCatchUpGraceNs = 3'000'000'000;
constexpr uint64_t kMostOpenSegments = 1024;  // each holds a file descriptor

}  // namespace

SpaceWatch::SpaceWatch(Host* host, uint64_t min_free, size_t lanes, uint64_t segment_size)
    : host_(host),
      min_free_(min_free),
      lanes_(lanes),
      segment_size_(segment_size),
      lane_files_(host, lanes) {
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
    lane_files_.run_if_due();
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
  renew_allowance(space);
  const uint64_t needed = space.reserved + 8 * min_free_;
  const uint64_t spare = space.status.ok() ? space.free - std::min(space.free, needed) : 0;
  spare_ = std::min(spare, kMostOpenSegments * segment_size_) / lanes_;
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

void SpaceWatch::renew_allowance(const Measurement& space) {
  const uint64_t kept = min_free_ / 2;
  // Lets deletes through after another program has filled the disk. It is granted only once.
  const auto grace = static_cast<int64_t>(min_free_ / 16);
  if (min_free_ == 0 || !space.status.ok()) {
    allowance_bytes_ = INT64_MAX;
  } else if (space.below(kept)) {
    if (allowance_bytes_ > grace) allowance_bytes_ = grace;
  } else {
    // An entry is stored twice: in the log and in the engine.
    const auto fitting = static_cast<int64_t>((space.free - space.reserved - kept) / 2);
    allowance_bytes_ = std::max(fitting, grace);
  }
}

bool SpaceWatch::claim(uint64_t bytes) {
  if (allowance_bytes_.load(std::memory_order_relaxed) <= 0) return false;
  allowance_bytes_.fetch_sub(static_cast<int64_t>(bytes), std::memory_order_relaxed);
  return true;
}

void SpaceWatch::close(std::function<void()> done) {
  if (!asking_) return done();
  closed_ = std::move(done);
}

}  // namespace grey::raft
