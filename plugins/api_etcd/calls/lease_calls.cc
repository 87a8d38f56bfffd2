#include "calls/lease_calls.h"

#include <algorithm>
#include <deque>
#include <optional>
#include <utility>
#include <vector>

namespace grey::etcd {

namespace {

constexpr uint64_t kMsPerSecond = 1000;
// As in an etcd with default timeouts, which could not fail over within a shorter one.
constexpr int64_t kMinLeaseTtlS = 2;
constexpr uint64_t kMaxLeaseTtlS = 9'000'000'000;  // as in etcd
constexpr auto kMissingLease = static_cast<KvCode>(kKvNoLease);

RpcStatus too_large_ttl() {
  return etcd_error(GrpcCode::out_of_range, "too large lease TTL");
}

class GrantCall final : public UnaryCall {
 public:
  using UnaryCall::UnaryCall;

 private:
  void serve(std::string_view request) override {
    const MessageView<Message::grant_request> view(request);
    if (!view.is_valid()) return finish(malformed_request());
    const auto ttl_s = static_cast<uint64_t>(std::max(view.integer("TTL"), kMinLeaseTtlS));
    if (ttl_s > kMaxLeaseTtlS) return finish(too_large_ttl());
    KvVersionedOperation grant = operation_of(KvVersionedVerb::grant, view.integer("ID"));
    grant.number = static_cast<int64_t>(ttl_s * kMsPerSecond);
    submit({&grant, 1}, KvConsistency::linearizable, [this](const KvVersionedResponse& response) {
      // Below feature level 6, the service has a lower limit.
      if (response.code == KvCode::bad_request) return finish(too_large_ttl());
      if (response.code == KvCode::busy &&
          std::string_view(response.message).starts_with("too many leases")) {
        return finish({GrpcCode::resource_exhausted, response.message});
      }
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

// Responds in the order of the requests. Those that arrive during a renewal share the next one,
// because a log entry for each would cost many times more.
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
  static constexpr size_t kConcurrentRenewals = 256;  // of a connection

  struct Renewal {
    int64_t lease = 0;
    uint64_t ttl_ms = 0;   // 0: the lease does not exist
    int64_t revision = 0;  // 0 until the service has responded
  };

  // The queue is no longer charged, but a renewal in flight keeps the call.
  void closed() override {
    renewals_.clear();
    set_started(0);
  }

  void set_started(size_t count) {
    setting().load->renewals += count - std::exchange(started_, count);
  }

  void proceed() {
    while (is_open() && started_ != 0 && renewals_.front().revision != 0) {
      set_started(started_ - 1);
      std::string message = new_message();
      MessageWriter<Message::lease_response> out(&message);
      write_header(&out, endpoint().raise_revision(renewals_.front().revision));
      out.integer("ID", renewals_.front().lease);
      out.integer("TTL", renewals_.front().ttl_ms / kMsPerSecond);
      renewals_.pop_front();
      dequeue(sizeof(Renewal));
      send(std::move(message));
    }
    if (renewals_.empty() && has_input_ended_) return finish();
    while (is_open() && started_ < renewals_.size() && !channel()->is_blocked()) {
      const size_t places =
          kConcurrentRenewals - std::min(kConcurrentRenewals, setting().load->renewals);
      if (started_ != 0 && (combines_ || places == 0)) return;
      renew(combines_ ? std::clamp<size_t>(places, 1, renewals_.size()) : 1);
    }
  }

  void renew(size_t count) {
    std::vector<KvVersionedOperation> operations;
    std::vector<Renewal*> renewals;
    for (size_t i = started_; i < started_ + count; ++i) {
      renewals.push_back(&renewals_[i]);
      operations.push_back(operation_of(KvVersionedVerb::keep_alive, renewals_[i].lease));
    }
    operations.front().then_count = static_cast<uint32_t>(count - 1);
    set_started(started_ + count);
    submit(operations, KvConsistency::linearizable,
           [this, renewals = std::move(renewals)](const KvVersionedResponse& response) {
             renewed(renewals, response);
           });
  }

  void renewed(const std::vector<Renewal*>& renewals, const KvVersionedResponse& response) {
    // The feature level is too low, or one forbidden lease would cost the client all others.
    if (renewals.size() > 1 && (response.code == KvCode::not_implemented ||
                                response.code == static_cast<KvCode>(kKvForbidden))) {
      combines_ = false;
      set_started(0);
      return proceed();
    }
    if (response.code != KvCode::ok && response.code != kMissingLease)
      return finish(status_of(response.code, response.message));
    endpoint().raise_term(response.status.term);
    for (size_t i = 0; i < renewals.size(); ++i) {
      if (response.code == KvCode::ok) renewals[i]->ttl_ms = response.results[i].ttl_ms;
      renewals[i]->revision = response.status.revision;
    }
    proceed();
  }

  std::deque<Renewal> renewals_;
  size_t started_ = 0;  // the first so many
  bool combines_ = true;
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
