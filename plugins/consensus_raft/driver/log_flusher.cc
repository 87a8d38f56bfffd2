#include "driver/log_flusher.h"

#include <algorithm>

#include "driver/group_replica.h"

namespace grey::raft {
namespace {

constexpr uint64_t kCheckIntervalNs = 1'000'000'000;
// If applying stalls, a flush of what is applied still lets the log carry the rest forward.
constexpr uint64_t kMaxDeferralNs = 5'000'000'000;
constexpr uint64_t kFlushRetryNs = 5'000'000'000;

uint64_t next_check_ns(uint64_t now_ns) {
  return (now_ns / kCheckIntervalNs + 1) * kCheckIntervalNs;
}

}  // namespace

void LogFlusher::request(LogIndex index) {
  if (replica_->release_log() || is_durable(index)) return;
  if (deferred_) {
    deferred_->index = index;
  } else if (replica_->core_.applied_index() < index) {
    deferred_ = Deferred{index, now_ns() + kMaxDeferralNs, next_check_ns(now_ns())};
    replica_->host_->wake_at(replica_, deferred_->check_at_ns);
  } else {
    flush();
  }
}

void LogFlusher::on_time() {
  if (!deferred_ || now_ns() < deferred_->check_at_ns) return;
  deferred_->check_at_ns = next_check_ns(now_ns());
  const LogIndex index = deferred_->index;
  // Uncommitted entries are no backlog: without a quorum they are never applied.
  const Raft& core = replica_->core_;
  if (core.applied_index() >= std::min(index, core.commit_index())) {
    deferred_.reset();
    if (!is_durable(index)) flush();
  } else if (now_ns() >= deferred_->flush_anyway_at_ns) {
    deferred_->flush_anyway_at_ns = now_ns() + kMaxDeferralNs;
    flush();
  }
}

uint64_t LogFlusher::now_ns() const {
  return replica_->host_->now().monotonic_ns;
}

bool LogFlusher::is_durable(LogIndex index) const {
  return replica_->machine_->durable_index() >= index.value();
}

void LogFlusher::flush() {
  if (is_flushing_ || now_ns() < not_before_ns_) return;
  if (is_durable(replica_->releasable_once_durable())) return;
  is_flushing_ = true;
  StateMachine* machine = replica_->machine_;
  machine->make_durable(completion(
      [this, keep = Ref<GroupReplica>::share(replica_),
       before = machine->durable_index()](Status status) { on_flushed(status, before); }));
}

void LogFlusher::on_flushed(Status status, uint64_t durable_before) {
  is_flushing_ = false;
  if (replica_->stopping_) return replica_->host_->wake(replica_);
  if (status.ok() && replica_->machine_->durable_index() > durable_before) {
    replica_->release_log();
    return;
  }
  // The disk is full, or the engine keeps nothing. The log asks again as it grows.
  not_before_ns_ = now_ns() + kFlushRetryNs;
  if (status.ok()) return;
  log_line(replica_->host_->host(), LogLevel::warning, replica_->group_name(),
           ": cannot flush the storage engine before log compaction: ", describe(status));
}

}  // namespace grey::raft
