// The part of KvMachine that knows the time of the shard, and erases what has expired. The clock
// and the timers stand in the shard's own partition and are written in the batch of what moved
// them, so a restart and a snapshot bring them along.
#include <algorithm>
#include <memory>
#include <utility>

#include "grey/glue/mark.h"
#include "shard/data_fault.h"
#include "shard/state_machine.h"
#include "shard/value_record.h"

namespace grey::kv {

// Both delete themselves when the engine has answered.
struct KvMachine::ClockRead final : ValueDone {
  explicit ClockRead(KvMachine* owner) : machine(owner), number(++owner->clock_reads_) {}
  void got(Status status, ByteView value) noexcept override {
    const std::unique_ptr<ClockRead> self(this);
    ShardTime now = 0;
    if (status.ok()) status = decode_clock(value, &now);
    machine->clock_read(number, status, now);
  }
  KvMachine* machine;
  const uint64_t number;
  const std::string key = clock_key();
};

struct KvMachine::DueScan final : ScanDone {
  void page(Status status, const ScanItem* items, uint32_t count, bool more) noexcept override {
    const std::unique_ptr<DueScan> self(this);
    std::vector<DueKey> due;
    ShardTime next = 0;
    for (uint32_t i = 0; i < count && next == 0; ++i) {
      DueKey timer;
      if (!decode_timer_key(items[i].key, &timer)) continue;  // a newer version's
      if (timer.expires > now || due.size() == kMostSwept) {
        next = timer.expires;
      } else {
        due.push_back(std::move(timer));
      }
    }
    if (next == 0 && more) next = now;
    KvMachine* owner = machine;
    const DueDone tell = std::move(done);
    if (!owner->engine_answered()) return;
    if (is_data_fault(status)) owner->observer_->machine_failed(status);
    tell(status, std::move(due), next);
  }
  KvMachine* machine = nullptr;
  ShardTime now = 0;
  std::string start, end;
  DueDone done;
};

void KvMachine::learn_time() {
  if (clock_known_) return;
  ++engine_operations_;
  auto* read = new ClockRead(this);
  storage_->submit_get(loop_, partition_, view_of(read->key), read);
}

void KvMachine::clock_read(uint64_t number, Status status, ShardTime now) {
  if (!engine_answered() || clock_known_ || number != clock_reads_) return;
  if (status.code == StatusCode::busy) {
    clock_wanted_ = true;
    return retry_->arm(loop_->now_ns() + kBusyRetryNs);
  }
  if (!status.ok() && status.code != StatusCode::not_found) {
    return observer_->machine_failed(status);
  }
  know_clock(now);
}

void KvMachine::know_clock(ShardTime now) {
  clock_ = now;
  clock_known_ = true;
  time_ = now;
  time_since_ns_ = loop_->now_ns();
  observer_->machine_changed();
}

// For an entry that comes before the engine has told.
Status KvMachine::load_clock() {
  if (clock_known_) return ok_status();
  Lookup found;
  Status status = lookup(clock_key(), ~uint64_t{0}, &found);
  ShardTime now = 0;
  if (status.ok() && found.exists) status = decode_clock(view_of(found.value), &now);
  if (status.ok()) know_clock(now);
  return status;
}

// It begins with the entry's timestamp, so that it looks like a time of day.
void KvMachine::advance_clock(ShardTime stamp) {
  const ShardTime now =
      clock_ != 0 ? std::max(clock_, stamp) : std::max<ShardTime>(entries_[next_].timestamp_ms, 1);
  clock_ = now;
  clock_told_ = true;
}

void KvMachine::keep_clock() {
  if (!clock_told_) return;
  const std::string key = clock_key();
  const std::string bytes = encode_clock(clock_);
  put(keep(view_of(key)), keep(view_of(bytes)));
}

uint64_t KvMachine::time_left_ms(ShardTime expires) const {
  const uint64_t since_ms = (loop_->now_ns() - time_since_ns_) / kNsPerMs;
  const ShardTime now = clock_told_ ? clock_ : time_ + since_ms;
  return expires > now ? expires - now : 1;
}

ShardTime KvMachine::expiry_of(uint64_t ttl_ms) const {
  return ttl_ms == 0 ? 0 : clock_ + std::min(ttl_ms, ~clock_);
}

Status KvMachine::execute_sweep(ByteView payload) {
  std::vector<DueKey> due;
  ShardTime stamp = 0;
  Status status = decode_sweep(payload, &stamp, &due);
  if (!status.ok()) return status;
  advance_clock(stamp);
  std::vector<const DueKey*> over;
  bool complete = true;
  for (const DueKey& timer : due) {
    std::string key(1, static_cast<char>(kDataPrefix));
    Lookup found;
    status = lookup(key.append(timer.key), kValueHeaderBytes, &found);
    complete = complete && status.ok();
    if (status.code == StatusCode::would_block) continue;
    ValueRecord record;
    if (status.ok() && found.exists) {
      status = decode_value_record(view_of(found.value), &record);
    }
    if (!status.ok()) return status;
    const bool same = found.exists && record.expires_ms == timer.expires;
    if (same && has_expired(timer.expires)) over.push_back(&timer);
  }
  if (!complete) return make_status(StatusCode::would_block);
  for (const DueKey* timer : over) {
    ops_.push_back({WriteKind::erase, 0, engine_key(view_of(timer->key)), {nullptr, 0}});
  }
  for (const DueKey& timer : due) {
    const std::string key = timer_key(timer.expires, view_of(timer.key));
    if (!has_expired(timer.expires)) continue;  // it still has to come
    ops_.push_back({WriteKind::erase, 0, keep(view_of(key)), {nullptr, 0}});
  }
  if (!over.empty()) GREY_MARK("time: keys that have expired are erased");
  if (over.size() < due.size()) GREY_MARK("time: a timer whose key was written again");
  outcomes_[next_].revision = over.size();
  return ok_status();
}

void KvMachine::find_due(ShardTime from, ShardTime now, DueDone done) {
  auto* scan = new DueScan;
  scan->machine = this;
  scan->now = now;
  scan->start = timer_bound(from);
  scan->end = timer_bound(~ShardTime{0});
  scan->done = std::move(done);
  ScanRequest request{};
  request.struct_size = sizeof(request);
  request.partition = partition_;
  request.start = view_of(scan->start);
  request.end = view_of(scan->end);
  request.max_items = kMostSwept + 1;
  request.max_bytes = 4 << 20;
  request.keys_only = 1;
  ++engine_operations_;
  storage_->submit_scan(loop_, &request, scan);
}

}  // namespace grey::kv
