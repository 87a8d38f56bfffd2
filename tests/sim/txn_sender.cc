#include "txn_sender.h"

#include <tuple>

namespace grey::sim {
namespace {

constexpr uint32_t kRequestsPerNode = 6;  // reads, and as many writes
constexpr uint64_t kShortTimeoutMs = 2'800;
// Longer than a home shard keeps the decision of a silent coordinator.
constexpr uint64_t kLongTimeoutMs = 10'000;
// Well within the shortest session retention.
constexpr uint64_t kRetryNs = 6 * testkit::kSecondNs;

}  // namespace

TxnSender::TxnSender(SimCluster* cluster, uint64_t session_base)
    : cluster_(cluster), random_(cluster->world().random().branch()), sessions_(session_base) {}

void TxnSender::send(TxnCall call, TxnResponder done) {
  ++counts_.started;
  ++in_flight_;
  call.timeout_ms = kShortTimeoutMs;
  if (call.writes() && random_.chance(call.api == TxnCall::Api::plain ? 15 : 40)) {
    if (idle_sessions_.empty()) idle_sessions_.emplace_back(++sessions_, 0);
    std::tie(call.session, call.serial) = idle_sessions_.back();
    idle_sessions_.pop_back();
    ++call.serial;
  } else if (call.writes() && call.api == TxnCall::Api::transaction && random_.chance(70)) {
    call.timeout_ms = kLongTimeoutMs;
  }
  const uint64_t retry_until_ns = call.session == 0 ? 0 : cluster_->world().now_ns() + kRetryNs;
  attempt(std::make_shared<Request>(Request{std::move(call), std::move(done), retry_until_ns}));
}

void TxnSender::attempt(const RequestPtr& request) {
  SimDaemon* daemon = cluster_->any_daemon(&random_);
  uint32_t* load = &load_[{daemon, request->call.writes()}];
  // The first of the response and the timeout counts.
  const auto ended = [this, request, load, number = request->attempt](const TxnResponse& response) {
    if (number != request->attempt) return;
    ++request->attempt;
    --*load;
    attempt_ended(request, response);
  };
  const auto respond = [this, ended](const TxnResponse& response) {
    cluster_->world().after(random_.between(50, 500) * testkit::kMicrosecondNs, nullptr,
                            [ended, response] { ended(response); });
  };
  if (++*load > kRequestsPerNode || !daemon) return respond({KvCode::busy});
  deliver(daemon, request, respond);
  const uint64_t patience_ms = request->call.session != 0 ? random_.between(100, kShortTimeoutMs)
                                                          : request->call.timeout_ms + 200;
  cluster_->after_ms(patience_ms, [ended] { ended({KvCode::unknown_outcome}); });
}

void TxnSender::deliver(SimDaemon* daemon, const RequestPtr& request, const TxnResponder& respond) {
  daemon->on_service([this, daemon, request, respond](Loop* loop, KvService* service) {
    if (!service) return respond({KvCode::starting});
    const TxnCall& call = request->call;
    if (call.api == TxnCall::Api::transaction && call.writes()) {
      on_submit(daemon->process()->node()->number());
    }
    submit_call(service, loop, call, [daemon, respond](const TxnResponse& response) {
      if (!daemon->process()->doomed()) respond(response);
    });
  });
}

void TxnSender::attempt_ended(const RequestPtr& request, const TxnResponse& response) {
  if (response.code == KvCode::bad_request || response.code == KvCode::too_large) {
    cluster_->fail("a valid request for " + request->call.then.front().key + " was rejected");
  }
  if (response.code == KvCode::ok) return finish(*request, response);
  request->in_doubt = request->in_doubt || response.in_doubt();
  const bool may_retry = request->in_doubt && response.code != KvCode::session_expired &&
                         cluster_->world().now_ns() < request->retry_until_ns;
  if (!may_retry) return finish(*request, request->in_doubt ? TxnResponse{} : response);
  cluster_->after_ms(random_.between(10, 200), [this, request] { attempt(request); });
}

void TxnSender::finish(const Request& request, const TxnResponse& response) {
  --in_flight_;
  const TxnCall& call = request.call;
  if (response.code != KvCode::ok) {
    ++(response.in_doubt() ? counts_.unknown : counts_.refused);
  } else if (call.writes()) {
    if (request.in_doubt) ++counts_.settled;
    if (call.api == TxnCall::Api::transaction) ++counts_.committed;
  }
  if (call.session != 0) idle_sessions_.emplace_back(call.session, call.serial);
  request.done(response);
}

}  // namespace grey::sim
