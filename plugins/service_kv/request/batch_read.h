// The base of reads that look keys up as a log entry does, through a batch that is never written.
#ifndef GREY_SERVICE_KV_REQUEST_BATCH_READ_H_
#define GREY_SERVICE_KV_REQUEST_BATCH_READ_H_

#include <functional>
#include <utility>

#include "request/operation.h"
#include "request/shard_replica.h"

namespace grey::kv {

// Deletes itself after end().
class BatchRead : protected BatchOwner {
 public:
  virtual ~BatchRead() = default;

 protected:
  BatchRead(RouteHost* host, ShardReplica* replica, Operation* operation,
            std::function<void(Status)> done)
      : host_(host),
        replica_(replica),
        operation_(operation),
        lane_(lane_of(*operation)),
        done_(std::move(done)),
        engine_(host->loop(), host->storage(), replica->group_number()) {
    batch_.limit_retries(operation->deadline_ns);
  }

  RouteHost* host() const { return host_; }
  ShardReplica* replica() const { return replica_; }
  Operation* operation() const { return operation_; }
  ApplyBatch* batch() { return &batch_; }

  // Fetches what the batch lacks, or ends with `would_block` if the FetchQueue has no slot.
  void fetch(Status would_block) {
    if (!fetches_ && !host_->fetches()->try_acquire(lane_)) return end(would_block);
    fetches_ = true;
    batch_.fetch();
  }

  void end(Status status) {
    batch_.close();
    if (!fetches_) return finish(status);
    host_->fetches()->release(lane_);
    // Posted, because the batch is the caller.
    engine_.close(completion(
        [this, status](Status) { post(host_->loop(), [this, status] { finish(status); }); }));
  }

 private:
  void batch_ended(Status status) final { end(status); }

  void finish(Status status) {
    const std::function<void(Status)> done = std::move(done_);
    delete this;
    done(status);
  }

  RouteHost* const host_;
  ShardReplica* const replica_;
  Operation* const operation_;
  const FetchLane lane_;
  std::function<void(Status)> done_;
  EngineCalls engine_;
  ApplyBatch batch_{&engine_, this};
  bool fetches_ = false;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_REQUEST_BATCH_READ_H_
