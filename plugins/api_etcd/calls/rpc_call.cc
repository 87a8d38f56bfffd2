#include "calls/rpc_call.h"

#include <utility>

#include "calls/tracked_request.h"

namespace grey::etcd {

// Deletes itself.
struct RpcCall::Request final : KvVersionedDone {
  void done(const KvVersionedResponse* response) noexcept override {
    const std::unique_ptr<Request> self(this);
    --call->setting_.load->requests;
    call->is_open() ? responded(*response) : call->abandoned(*response);
  }

  std::shared_ptr<RpcCall> call;
  Responded responded;
};

void RpcCall::close() {
  dequeue(queued_bytes_);
  if (std::exchange(channel_, nullptr)) closed();
}

bool RpcCall::enqueue(uint64_t bytes) {
  constexpr uint64_t kMaxQueuedBytes = 4 << 20;
  constexpr uint64_t kAlwaysQueuedBytes = 64 << 10;
  ClientLoad& load = *setting_.load;
  const bool fits = load.queued_bytes + bytes <= kMaxQueuedBytes &&
                    (load.queued_bytes < kAlwaysQueuedBytes || load.memory->may_buffer() != 0);
  queued_bytes_ += bytes;
  load.queued_bytes += bytes;
  if (!fits) finish(too_many_requests());
  return fits;
}

void RpcCall::dequeue(uint64_t bytes) {
  queued_bytes_ -= bytes;
  setting_.load->queued_bytes -= bytes;
}

uint32_t RpcCall::keyspace_flags() const {
  return endpoint().keyspace == kDefaultKeyspace ? uint32_t{kKvCreateKeyspace} : 0;
}

RpcStatus RpcCall::status_of(KvCode code, const char* message) const {
  RpcStatus status = etcd::status_of(code, message, setting_.caller.has_token);
  if (code == static_cast<KvCode>(kKvNoKeyspace))
    status.message = endpoint().keyspace + ": " + message;
  return status;
}

void RpcCall::submit(std::span<const KvVersionedOperation> operations, KvConsistency consistency,
                     Responded done, uint32_t flags) {
  auto* pending = new Request;
  pending->call = shared_from_this();
  pending->responded = std::move(done);
  ++setting_.load->requests;
  const KvVersionedRequest request{sizeof(request),
                                   keyspace_flags() | flags,
                                   view_of(endpoint().keyspace),
                                   operations.data(),
                                   static_cast<uint32_t>(operations.size()),
                                   consistency,
                                   setting_.loop->now_ns() + setting_.timeout_ns};
  submit_tracked(*this, setting_, request, pending);
}

void RpcCall::send(std::string message) {
  if (channel_) channel_->send(std::move(message));
}

void RpcCall::finish(const RpcStatus& status) {
  if (channel_) channel_->finish(status);
}

void UnaryCall::received(std::string_view message) {
  if (!std::exchange(has_request_, true)) serve(message);
}

void UnaryCall::input_ended() {
  if (!has_request_) finish({GrpcCode::internal, "the call has no request message"});
}

KvVersionedOperation operation_of(KvVersionedVerb verb, int64_t lease) {
  KvVersionedOperation operation{};
  operation.verb = verb;
  operation.lease = lease;
  return operation;
}

void write_item(const KvVersionedItem& item, MessageWriter<Message::key_value>* out) {
  out->bytes("key", text_of(item.key));
  out->integer("create_revision", item.create_revision);
  out->integer("mod_revision", item.mod_revision);
  out->integer("version", item.version);
  out->bytes("value", text_of(item.value));
  out->integer("lease", item.lease);
}

}  // namespace grey::etcd
