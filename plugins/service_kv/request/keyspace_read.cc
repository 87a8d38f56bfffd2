#include "request/keyspace_read.h"

#include <memory>
#include <utility>

#include "shard/versioned/keyspace_reads.h"

namespace grey::kv {

namespace {

// Reads as a log entry does, through a batch that is never written. Deletes itself.
class LiveKeyspaceRead final : private BatchOwner {
 public:
  LiveKeyspaceRead(RouteHost* host, ShardReplica* replica, Operation* operation,
                   KeyspaceCommand command, std::function<void(Status)> done)
      : host_(host),
        replica_(replica),
        operation_(operation),
        done_(std::move(done)),
        counts_(replica->machine()->keyspaces().counts()),
        generation_(replica->machine()->keyspaces().generation()),
        engine_(host->loop(), host->storage(), replica->group_number()),
        run_({&batch_, &replica->machine()->txns().table(), true, true, operation->allowance_bytes},
             std::move(command)) {
    batch_.limit_retries(operation->deadline_ns);
  }

  void start() { proceed(run_.start(run_keyspace_read(&run_, counts_.get()))); }

 private:
  void proceed(Status status) {
    if (status.code != StatusCode::would_block) return end(status.ok() ? reply() : status);
    if (!fetches_ && !host_->fetches()->try_acquire()) return end(status);
    fetches_ = true;
    batch_.fetch();
  }

  Status reply() {
    host_->fetches()->spend(run_.read_bytes() + run_.reply.bytes());
    operation_->read().withheld_bytes = run_.wanted_bytes();
    if (run_.wanted_bytes() != 0) return ok_status();
    if (operation_->kind == OperationKind::keyspace_changes) return reply_to_poll();
    operation_->revision = replica_->status().leader;
    operation_->value = run_.reply.finish(run_.code(), run_.state);
    return ok_status();
  }

  Status reply_to_poll() {
    auto& poll = operation_->read_as<PollProgress>();
    const KvVersionedOperation& read = run_.command.first();
    if (run_.code() == KvCode::ok && run_.state.status.revision <= read.number &&
        host_->loop()->now_ns() < poll.since_ns + read.limit * kNsPerMs) {
      poll.keyspace_generation = generation_;
      return ok_status();
    }
    TransitMemory* transit = host_->transit_memory();
    if (run_.reply.bytes() > TransitMemory::kSmallResultBytes && transit->free_bytes() == 0) {
      return make_status(StatusCode::busy);
    }
    operation_->value = transit->charge(run_.reply.finish(run_.code(), run_.state));
    return ok_status();
  }

  void end(Status status) {
    batch_.close();
    if (!fetches_) return finish(status);
    host_->fetches()->release();
    // Posted, because the batch is the caller.
    engine_.close(completion(
        [this, status](Status) { post(host_->loop(), [this, status] { finish(status); }); }));
  }

  void finish(Status status) {
    const std::function<void(Status)> done = std::move(done_);
    delete this;
    done(status);
  }

  void batch_fetched() override {
    // The same replica may have been closed and opened again, with a new machine.
    if (!replica_->has_data_of(operation_->read().reader) ||
        replica_->machine()->keyspaces().counts() != counts_ ||
        !replica_->machine()->txns().known()) {
      return end(make_status(StatusCode::cancelled));
    }
    if (batch_.out_of_retries()) return batch_cancelled();
    proceed(run_.resume());
  }
  void batch_ended(Status status) override { end(status); }
  void batch_cancelled() override {
    operation_->message = "the timeout expired while the keys were read; read a smaller range";
    end(make_status(StatusCode::busy));
  }

  RouteHost* const host_;
  ShardReplica* const replica_;
  Operation* const operation_;
  std::function<void(Status)> done_;
  const std::shared_ptr<CountCache> counts_;
  const uint64_t generation_;
  EngineCalls engine_;
  ApplyBatch batch_{&engine_, this};
  KeyspaceRun run_;
  bool fetches_ = false;
};

}  // namespace

OperationKind kind_of(const KeyspaceCommandHead& head) {
  if (head.verb == kReadChanges) return OperationKind::keyspace_changes;
  if (head.verb == KvVersionedVerb::keep_alive) return OperationKind::keyspace_lease;
  return head.writes ? OperationKind::keyspace_write : OperationKind::keyspace_read;
}

bool is_keyspace_poll_due(RouteHost* host, ShardReplica* replica, Operation* operation) {
  auto& poll = operation->read_as<PollProgress>();
  const uint64_t now_ns = host->loop()->now_ns();
  if (poll.since_ns == 0) poll.since_ns = now_ns;
  if (!replica->machine()->txns().known()) return false;
  if (poll.keyspace_generation != replica->machine()->keyspaces().generation()) return true;
  KeyspaceCommand command;
  return !decode_keyspace_command(operation->payload.view(), &command) ||
         now_ns >= poll.since_ns + command.first().limit * kNsPerMs;
}

void serve_keyspace_read(RouteHost* host, ShardReplica* replica, Operation* operation,
                         std::function<void(Status)> done) {
  KeyspaceCommand command;
  if (!decode_keyspace_command(operation->payload.view(), &command)) {
    return done(make_status(StatusCode::invalid_argument));
  }
  if (!replica->machine() || !replica->machine()->txns().known()) {
    return done(make_status(StatusCode::cancelled));
  }
  (new LiveKeyspaceRead(host, replica, operation, std::move(command), std::move(done)))->start();
}

}  // namespace grey::kv
