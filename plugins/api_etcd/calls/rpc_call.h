// One call of a method, independent of its transport. All messages are protobuf.
#ifndef GREY_PLUGINS_API_ETCD_CALLS_RPC_CALL_H_
#define GREY_PLUGINS_API_ETCD_CALLS_RPC_CALL_H_

#include <functional>
#include <memory>
#include <span>
#include <string>
#include <string_view>

#include "calls/page.h"
#include "calls/rpc_status.h"
#include "endpoint.h"
#include "grey/glue/bytes.h"
#include "grey/glue/ref.h"
#include "grey/kv_versioned.h"
#include "grey/memory_account.h"
#include "grey/net.h"
#include "wire/protobuf.h"

namespace grey::etcd {

// Bytes that several responses contain.
using SharedBytes = std::shared_ptr<const std::string>;

// The way back to the client.
class RpcChannel {
 public:
  // A new message begins with space for its frame.
  virtual std::string new_message(uint64_t expected_bytes) = 0;
  virtual void send(std::string message) = 0;
  // Channels with the same result can share what encode_fields() returns.
  virtual bool is_json() const = 0;
  virtual std::string encode_fields(std::string protobuf) const = 0;
  // Sends a message of a stream that continues with these encoded fields. Neither part is empty.
  virtual void send(std::string message, SharedBytes fields) = 0;
  // Instead of send(), a unary call can send its message in parts, each of whole fields. Only gRPC
  // needs their total size. If the call then fails, the client gets a truncated message.
  virtual void begin_parts(uint64_t total_bytes) = 0;
  virtual void send_part(std::string protobuf) = 0;
  // The last call.
  virtual void finish(const RpcStatus& status) = 0;
  // The same for a page.
  virtual void respond_with(Page page) = 0;
  // The client has much to read; RpcCall::writable() follows.
  virtual bool is_blocked() const = 0;
  // Only while a message is being delivered.
  virtual Stream* connection() const = 0;

 protected:
  ~RpcChannel() = default;
};

// A client's identity.
struct Caller {
  Ref<KvCaller> rights;
  Ref<KvVersioned> keyspaces;
  bool has_token = false;
};

// What a connection and its calls share. A call can outlive its connection.
struct ClientLoad {
  Ref<MemoryAccount> memory;
  uint32_t requests = 0;      // in the service
  uint32_t queued_lists = 0;  // waiting for a turn
  uint64_t listed_bytes = 0;  // of the parts that its lists keep
  uint64_t renewals = 0;      // that its streams have started and not yet reported
  uint64_t queued_bytes = 0;  // of the messages that its streams have yet to serve
};

struct CallSetting {
  Endpoint* endpoint;  // valid while the call is open
  Loop* loop;
  Caller caller;
  std::shared_ptr<ClientLoad> load;
  uint64_t timeout_ns = 0;    // of each request to the service
  bool needs_leader = false;  // a stream ends when the shard has none
};

// On its loop. The channel's owner and each request in flight hold a reference.
class RpcCall : public std::enable_shared_from_this<RpcCall> {
 public:
  RpcCall(CallSetting setting, RpcChannel* channel)
      : setting_(std::move(setting)), channel_(channel) {}
  virtual ~RpcCall() = default;

  // These only while it is open.
  virtual void received(std::string_view message) = 0;
  virtual void input_ended() {}
  virtual void writable() {}
  // About once a second.
  virtual void tick() {}
  // The node is stopping. A stream must end; a unary call is left to finish.
  virtual void drain() {}

  bool is_open() const { return channel_ != nullptr; }
  // The client has gone, or the channel has finished.
  void close();

 protected:
  using Responded = std::function<void(const KvVersionedResponse&)>;

  virtual void closed() {}
  // Instead of a request's `done`, once the call is closed.
  virtual void abandoned(const KvVersionedResponse& /*response*/) {}

  // `done` runs only if the call is still open. It counts against the connection until then.
  void submit(std::span<const KvVersionedOperation> operations, KvConsistency consistency,
              Responded done, uint32_t flags = 0);
  uint32_t keyspace_flags() const;
  // For a read that an etcd member would serve from its own state.
  KvConsistency local_consistency() const {
    return endpoint().has_recent_write(setting_.loop->now_ns()) ? KvConsistency::linearizable
                                                                : KvConsistency::stale;
  }
  // Counts a message that waits. False: too many do, and it has finished the call.
  bool enqueue(uint64_t bytes);
  void dequeue(uint64_t bytes);
  RpcStatus status_of(KvCode code, const char* message) const;

  std::string new_message(uint64_t expected_bytes = 0) {
    return channel_->new_message(expected_bytes);
  }
  // These two do nothing once it is closed.
  void send(std::string message);
  void finish(const RpcStatus& status = {});
  void respond(std::string message) {
    send(std::move(message));
    finish();
  }

  template <Message kResponse>
  void write_header(MessageWriter<kResponse>* response, int64_t revision, uint64_t term = 0) {
    const Endpoint::Ids ids = endpoint().ids();
    MessageWriter<Message::header> header(response, "header");
    header.integer("cluster_id", ids.cluster);
    header.integer("member_id", ids.member);
    endpoint().raise_revision(revision);
    header.integer("revision", revision);
    header.integer("raft_term", endpoint().raise_term(term));
  }

  const CallSetting& setting() const { return setting_; }
  Endpoint& endpoint() const { return *setting_.endpoint; }
  RpcChannel* channel() const { return channel_; }

 private:
  struct Request;

  const CallSetting setting_;
  RpcChannel* channel_;
  uint64_t queued_bytes_ = 0;
};

// A call with one request and one response.
class UnaryCall : public RpcCall {
 public:
  using RpcCall::RpcCall;

  void received(std::string_view message) final;
  void input_ended() final;

 protected:
  virtual void serve(std::string_view request) = 0;

 private:
  bool has_request_ = false;
};

using MakeCall = std::shared_ptr<RpcCall> (*)(CallSetting, RpcChannel*);

template <typename Call>
std::shared_ptr<RpcCall> make_call(CallSetting setting, RpcChannel* channel) {
  return std::make_shared<Call>(std::move(setting), channel);
}

// An operation without keys.
KvVersionedOperation operation_of(KvVersionedVerb verb, int64_t lease = 0);

void write_item(const KvVersionedItem& item, MessageWriter<Message::key_value>* out);

}  // namespace grey::etcd

#endif  // GREY_PLUGINS_API_ETCD_CALLS_RPC_CALL_H_
