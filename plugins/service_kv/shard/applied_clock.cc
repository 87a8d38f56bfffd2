#include "shard/applied_clock.h"

#include <algorithm>
#include <memory>
#include <string>
#include <utility>

namespace grey::kv {

// Deletes itself when the engine has responded.
struct AppliedClock::Read final : ValueDone {
  explicit Read(AppliedClock* owner) : clock(owner), number(++owner->reads_) {}
  void got(Status status, ByteView value) noexcept override {
    const std::unique_ptr<Read> self(this);
    ShardTime now = 0;
    if (status.ok()) status = decode_clock(value, &now);
    clock->read_ended(number, status, now);
  }
  AppliedClock* clock;
  const uint64_t number;
  const std::string key = clock_key();
};

AppliedClock::AppliedClock(EngineCalls* engine, ApplyBatch* batch, MachineObserver* observer,
                           bool empty)
    : engine_(engine),
      batch_(batch),
      observer_(observer),
      retry_(Ref<Timer>::adopt(engine->loop()->make_timer(this))),
      known_(empty) {}

void AppliedClock::read() {
  if (known_) return;
  engine_->begin();
  auto* request = new Read(this);
  engine_->storage()->submit_get(engine_->loop(), engine_->partition(), view_of(request->key),
                                 request);
}

void AppliedClock::invalidate() {
  known_ = moved_ = false;
  read();
}

void AppliedClock::read_ended(uint64_t number, Status status, ShardTime now) {
  if (!engine_->end() || known_ || number != reads_) return;
  if (status.code == StatusCode::busy) {
    return retry_->arm(engine_->loop()->now_ns() + kEngineBusyRetryNs);
  }
  if (!status.ok() && status.code != StatusCode::not_found) {
    return observer_->machine_failed(status);
  }
  set(now);
}

void AppliedClock::set(ShardTime now) {
  now_ = stored_ = now;
  known_ = true;
  stored_at_ns_ = engine_->loop()->now_ns();
  observer_->machine_changed();
}

Status AppliedClock::load() {
  if (known_) return ok_status();
  Lookup found;
  Status status = batch_->lookup(clock_key(), UINT64_MAX, &found);
  ShardTime now = 0;
  if (status.ok() && found.exists) status = decode_clock(found.value.view(), &now);
  if (status.ok()) set(now);
  return status;
}

// The clock starts at the entry's timestamp, so that it resembles wall time.
void AppliedClock::advance(ShardTime stamp, uint64_t entry_timestamp_ms) {
  now_ = now_ != 0 ? std::max(now_, stamp) : std::max<ShardTime>(entry_timestamp_ms, 1);
  moved_ = true;
}

void AppliedClock::adopt(ShardTime time) {
  if (time <= now_) return;
  now_ = time;
  moved_ = true;
}

void AppliedClock::save() {
  if (!moved_) return;
  batch_->put(batch_->copy(view_of(clock_key())), batch_->copy(view_of(encode_clock(now_))));
}

void AppliedClock::batch_written() {
  if (!std::exchange(moved_, false)) return;
  stored_ = now_;
  stored_at_ns_ = engine_->loop()->now_ns();
}

uint64_t AppliedClock::time_left_ms(ShardTime expires) const {
  const uint64_t since_ms = (engine_->loop()->now_ns() - stored_at_ns_) / kNsPerMs;
  const ShardTime now = moved_ ? now_ : stored_ + since_ms;
  return expires > now ? expires - now : 1;
}

ShardTime AppliedClock::expiry_of(uint64_t ttl_ms) const {
  return ttl_ms == 0 ? 0 : now_ + std::min(ttl_ms, ~now_);
}

}  // namespace grey::kv
