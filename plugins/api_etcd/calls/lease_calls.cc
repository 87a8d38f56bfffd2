#include "calls/lease_calls.h"

#include <algorithm>
#include <deque>
#include <optional>
#include <utility>

namespace grey::etcd {

namespace {

constexpr uint64_t kMsPerSecond = 1000;
// As in an etcd with default timeouts, which could not fail over within a shorter one.
constexpr int64_t kMinLeaseTtlS = 2;
constexpr auto kMissingLease = static_cast<KvCode>(kKvNoLease);

class GrantCall final : public UnaryCall {
 public:
  using UnaryCall::UnaryCall;

 private:
  void serve(std::string_view request) override {
    const MessageView<Message::grant_request> view(request);
    if (!view.is_valid()) return finish(malformed_request());
    const auto ttl_s = static_cast<uint64_t>(std::max(view.integer("TTL"), kMinLeaseTtlS));
    if (ttl_s > kMaxVersionedLeaseTtlMs / kMsPerSecond)
      return finish(etcd_error(GrpcCode::out_of_range, "too large lease TTL"));
    KvVersionedOperation grant = operation_of(KvVersionedVerb::grant, view.integer("ID"));
    grant.number = static_cast<int64_t>(ttl_s * kMsPerSecond);
    submit({&grant, 1}, KvConsistency::linearizable, [this](const KvVersionedResponse& response) {
      if (response.code != KvCode::ok) return finish(status_of(response.code, response.message));
      std::string message = new_message();
      MessageWriter<Message::lease_response> out(&message);
      write_header(&out, response.status.revision, response.status.term);
      out.integer("ID", response.results->lease);
      out.integer("TTL", response.results->ttl_ms / kMsPerSecond);
      respond(std::move(message));
    });
  }
};

class RevokeCall final : public UnaryCall {
 public:
  using UnaryCall::UnaryCall;

 private:
  void serve(std::string_view request) override {
    const MessageView<Message::lease_id> view(request);
    if (!view.is_valid()) return finish(malformed_request());
    const KvVersionedOperation revoke = operation_of(KvVersionedVerb::revoke, view.integer("ID"));
    submit({&revoke, 1}, KvConsistency::linearizable, [this](const KvVersionedResponse& response) {
      if (response.code != KvCode::ok) return finish(status_of(response.code, response.message));
      std::string message = new_message();
      MessageWriter<Message::header_response> out(&message);
      write_header(&out, response.status.revision, response.status.term);
      respond(std::move(message));
    });
  }
};

// Renews several leases at a time, and responds in the order of the requests.
class KeepAliveCall final : public RpcCall {
 public:
  using RpcCall::RpcCall;

  void received(std::string_view request) override {
    const MessageView<Message::lease_id> view(request);
    if (!view.is_valid()) return finish(malformed_request());
    if (!enqueue(sizeof(Renewal))) return;
    renewals_.push_back({view.integer("ID")});
    proceed();
  }
  void input_ended() override {
    has_input_ended_ = true;
    proceed();
  }
  void writable() override { proceed(); }
  void drain() override { finish(server_stopping()); }

 private:
  static constexpr size_t kConcurrentRenewals = 256;

  struct Renewal {
    int64_t lease = 0;
    uint64_t ttl_ms = 0;   // 0: the lease does not exist
    int64_t revision = 0;  // 0 until the service has responded
  };

  // The queue is no longer charged, but a renewal in flight keeps the call.
  void closed() override { renewals_.clear(); }

  void proceed() {
    for (; is_open() && started_ != 0 && renewals_.front().revision != 0; --started_) {
      std::string message = new_message();
      MessageWriter<Message::lease_response> out(&message);
      write_header(&out, renewals_.front().revision);
      out.integer("ID", renewals_.front().lease);
      out.integer("TTL", renewals_.front().ttl_ms / kMsPerSecond);
      renewals_.pop_front();
      dequeue(sizeof(Renewal));
      send(std::move(message));
    }
    if (renewals_.empty() && has_input_ended_) return finish();
    while (is_open() && !channel()->is_blocked() &&
           started_ < std::min(renewals_.size(), kConcurrentRenewals) &&
           (started_ == 0 || setting().load->requests < endpoint().settings.max_streams)) {
      renew(&renewals_[started_++]);
    }
  }

  void renew(Renewal* renewal) {
    const KvVersionedOperation operation =
        operation_of(KvVersionedVerb::keep_alive, renewal->lease);
    submit({&operation, 1}, KvConsistency::linearizable,
           [this, renewal](const KvVersionedResponse& response) {
             if (response.code != KvCode::ok && response.code != kMissingLease)
               return finish(status_of(response.code, response.message));
             endpoint().raise_term(response.status.term);
             if (response.code == KvCode::ok) renewal->ttl_ms = response.results->ttl_ms;
             renewal->revision = response.status.revision;
             proceed();
           });
  }

  std::deque<Renewal> renewals_;
  size_t started_ = 0;  // the first so many
  bool has_input_ended_ = false;
};

class TimeToLiveCall final : public UnaryCall {
 public:
  using UnaryCall::UnaryCall;

 private:
  void serve(std::string_view request) override {
    const MessageView<Message::ttl_request> view(request);
    if (!view.is_valid()) return finish(malformed_request());
    KvVersionedOperation inspect = operation_of(KvVersionedVerb::inspect_lease, view.integer("ID"));
    if (view.flag("keys")) inspect.flags = kKvWithItems;
    submit({&inspect, 1}, KvConsistency::linearizable,
           [this, lease = inspect.lease](const KvVersionedResponse& response) {
             responded(lease, response);
           });
  }

  void responded(int64_t lease, const KvVersionedResponse& response) {
    if (response.code != KvCode::ok && response.code != kMissingLease)
      return finish(status_of(response.code, response.message));
    std::string message = new_message();
    MessageWriter<Message::ttl_response> out(&message);
    write_header(&out, response.status.revision, response.status.term);
    out.integer("ID", lease);
    if (response.code == kMissingLease) {
      out.integer("TTL", int64_t{-1});
      return respond(std::move(message));
    }
    const KvVersionedResult& result = *response.results;
    out.integer("TTL", result.remaining_ms / kMsPerSecond);
    out.integer("grantedTTL", result.ttl_ms / kMsPerSecond);
    for (const KvVersionedItem& item : std::span(result.items, result.item_count)) {
      out.bytes("keys", text_of(item.key));
    }
    respond(std::move(message));
  }
};

class LeasesCall final : public UnaryCall {
 public:
  using UnaryCall::UnaryCall;

 private:
  void serve(std::string_view /*request*/) override {
    const KvVersionedOperation list = operation_of(KvVersionedVerb::list_leases);
    submit({&list, 1}, KvConsistency::linearizable, [this](const KvVersionedResponse& response) {
      if (response.code != KvCode::ok) return finish(status_of(response.code, response.message));
      std::string message = new_message();
      MessageWriter<Message::leases_response> out(&message);
      write_header(&out, response.status.revision, response.status.term);
      for (const KvVersionedItem& item :
           std::span(response.results->items, response.results->item_count)) {
        MessageWriter<Message::lease_id> lease(&out, "leases");
        lease.integer("ID", item.lease);
      }
      respond(std::move(message));
    });
  }
};

}  // namespace

constexpr MakeCall kMakeLeaseGrant = make_call<GrantCall>;
constexpr MakeCall kMakeLeaseRevoke = make_call<RevokeCall>;
constexpr MakeCall kMakeLeaseKeepAlive = make_call<KeepAliveCall>;
constexpr MakeCall kMakeLeaseTimeToLive = make_call<TimeToLiveCall>;
constexpr MakeCall kMakeLeaseLeases = make_call<LeasesCall>;

}  // namespace grey::etcd
