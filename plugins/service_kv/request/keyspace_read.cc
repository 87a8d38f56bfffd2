#include "request/keyspace_read.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "request/batch_read.h"
#include "shard/versioned/keyspace_reads.h"

namespace grey::kv {

namespace {

class LiveKeyspaceRead final : private BatchRead, private LongReadTurns::Reader {
 public:
  LiveKeyspaceRead(RouteHost* host, ShardReplica* replica, Operation* operation,
                   KeyspaceCommand command, std::function<void(Status)> done)
      : BatchRead(host, replica, operation, std::move(done)),
        counts_(replica->machine()->keyspaces().counts()),
        generation_(replica->machine()->keyspaces().generation()),
        run_({batch(), &replica->machine()->txns().table(), true, true, operation->allowance_bytes},
             std::move(command)) {}
  ~LiveKeyspaceRead() override { host()->fetches()->long_reads()->leave(this); }

  void start() { proceed(run_.start(run_keyspace_read(&run_, counts_.get()))); }

 private:
  void proceed(Status status) {
    if (status.code != StatusCode::would_block) return end(status.ok() ? reply() : status);
    fetch(status);
  }

  Status reply() {
    host()->fetches()->spend(run_.read_bytes() + run_.reply.bytes());
    operation()->read().withheld_bytes = run_.wanted_bytes();
    if (run_.wanted_bytes() != 0) return ok_status();
    if (operation()->kind == OperationKind::keyspace_changes) return reply_to_poll();
    operation()->read_as<KeyspaceReadProgress>().leader = replica()->status().leader;
    operation()->value = run_.reply.finish(run_.code(), run_.state);
    return ok_status();
  }

  Status reply_to_poll() {
    auto& poll = operation()->read_as<PollProgress>();
    const KvVersionedOperation& read = run_.command.first();
    if (run_.code() == KvCode::ok && run_.state.status.revision <= read.number &&
        host()->loop()->now_ns() < poll.since_ns + read.limit * kNsPerMs) {
      poll.keyspace_generation = generation_;
      return ok_status();
    }
    TransitMemory* transit = host()->transit_memory();
    if (run_.reply.bytes() > TransitMemory::kSmallResultBytes && transit->free_bytes() == 0) {
      return make_status(StatusCode::busy);
    }
    operation()->value = transit->charge(run_.reply.finish(run_.code(), run_.state));
    return ok_status();
  }

  void batch_fetched() override {
    // Watch feeds and upkeep bound their own reads, and must not wait behind those of clients.
    const KvVersionedVerb verb = run_.command.first().verb;
    const bool is_internal =
        verb == kReadChanges || verb == kSkipUnchanged || verb == kListKeyspaces;
    const uint64_t elapsed_ns = host()->loop()->now_ns() - started_ns_;
    if (is_internal || !LongReadTurns::is_long(++fetch_count_, elapsed_ns)) {
      return continue_run();
    }
    host()->fetches()->long_reads()->wait(this);
  }
  void turn_begun() override { continue_run(); }

  void continue_run() {
    // The same replica may have been closed and opened again, with a new machine.
    if (!replica()->has_data_of(operation()->read().reader) ||
        replica()->machine()->keyspaces().counts() != counts_ ||
        !replica()->machine()->txns().known()) {
      return end(make_status(StatusCode::cancelled));
    }
    if (batch()->out_of_retries()) return batch_cancelled();
    proceed(run_.resume());
  }
  void batch_cancelled() override {
    operation()->message = "the timeout expired while the keys were read; read a smaller range";
    end(make_status(StatusCode::busy));
  }

  const std::shared_ptr<CountCache> counts_;
  const uint64_t generation_;
  const uint64_t started_ns_ = host()->loop()->now_ns();
  uint32_t fetch_count_ = 0;
  KeyspaceRun run_;
};

}  // namespace

OperationKind kind_of(const KeyspaceCommandHead& head) {
  if (head.verb == kReadChanges) return OperationKind::keyspace_changes;
  if (head.verb == KvVersionedVerb::keep_alive) return OperationKind::keyspace_lease;
  return head.writes ? OperationKind::keyspace_write : OperationKind::keyspace_read;
}

bool is_keyspace_get(const Operation& operation) {
  if (keyspace_command_head(operation.payload.view()).verb != KvVersionedVerb::range) return false;
  KeyspaceCommand command;
  return decode_keyspace_command(operation.payload.view(), &command) &&
         command.first().end.size == 0;
}

bool is_keyspace_poll_due(RouteHost* host, ShardReplica* replica, Operation* operation) {
  auto& poll = operation->read_as<PollProgress>();
  const uint64_t now_ns = host->loop()->now_ns();
  if (poll.since_ns == 0) poll.since_ns = now_ns;
  if (!replica->machine()->txns().known()) return false;
  if (poll.keyspace_generation != replica->machine()->keyspaces().generation()) return true;
  KeyspaceCommand command;
  if (!decode_keyspace_command(operation->payload.view(), &command)) return true;
  const uint64_t wait_ms = keyspace_op::as<keyspace_op::ReadChanges>(command.first()).wait_ms;
  const uint64_t end_ns = poll.since_ns + wait_ms * kNsPerMs;
  if (now_ns >= end_ns) return true;
  poll.wake_ns = end_ns;
  return false;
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
  // Workers can read pages faster than a busy loop takes them, and no budget covers those.
  constexpr uint64_t kExpectedPageBytes = 2 << 20;
  const auto scans = [](const KvVersionedOperation& each) { return each.end.size != 0; };
  if (operation->kind == OperationKind::keyspace_read &&
      std::ranges::any_of(command.operations, scans)) {
    host->fetches()->expect(kExpectedPageBytes);
  }
  (new LiveKeyspaceRead(host, replica, operation, std::move(command), std::move(done)))->start();
}

}  // namespace grey::kv
