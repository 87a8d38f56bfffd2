#include "extension/activation.h"

#include <algorithm>
#include <utility>

#include "access/policy.h"
#include "grey/glue/plugin.h"
#include "grey/kv_txn.h"
#include "grey/notices.h"
#include "runtime/own_identity.h"

namespace grey::kv {
namespace {

constexpr uint64_t kStandbyPollNs = 1'000'000'000;
constexpr uint64_t kRenewalNs = 2'000'000'000;
constexpr uint64_t kRenewalRetryNs = 250'000'000;
constexpr uint64_t kLockRequestNs = 2'000'000'000;

}  // namespace

// One request of any of the three kinds.
class Activation::Call final : public KvDone,
                               public KvTxnDone,
                               public KvLeaseDone,
                               public Awaited<Reply> {
 public:
  explicit Call(uint8_t* granted_lease = nullptr) : granted_lease_(granted_lease) {}

  void done(const KvResponse* response) noexcept override {
    set({response->code, response->message, response->revision});
  }
  void done(KvCode code, const char* message, uint32_t held, const KvTxnResult* results,
            uint32_t count) noexcept override {
    if (code != KvCode::ok) return set({code, message});
    if (held == 0 || count == 0) return set({KvCode::condition_failed});
    set({results->code, "", results->revision});
  }
  void done(const KvLeaseResponse* response) noexcept override {
    if (response->code == KvCode::ok && granted_lease_) {
      std::ranges::copy(response->lease, granted_lease_);
    }
    set({response->code, response->message});
  }

 private:
  uint8_t* const granted_lease_;
};

Activation::Activation(Host* host, Scope* scope, KvCaller* caller, std::string name,
                       Changed changed)
    : host_(host),
      scope_(scope),
      caller_(caller),
      name_(std::move(name)),
      changed_(std::move(changed)),
      lock_key_(Buffer::copy_of(extension_key_prefix(name_) + "active")) {}

Async<> Activation::run() {
  while (!scope_->stopping()) {
    const Reply lock = co_await read_lock();
    if (lock.code != KvCode::not_found) {
      report(lock);
    } else if (!scope_->stopping()) {
      co_await hold_lock();
    }
    co_await scope_->sleep(kStandbyPollNs);
  }
  report({});
}

// The lease is revoked on every path, because a write with an unknown outcome may have created the
// key.
Async<> Activation::hold_lock() {
  const uint64_t sent_ns = host_->clock()->monotonic_ns();
  const Reply granted = co_await use_lease(KvLeaseVerb::grant);
  if (granted.code != KvCode::ok) co_return report(granted);
  const Reply created = co_await create_lock();
  report(created);
  if (created.code == KvCode::ok && !scope_->stopping() &&
      host_->clock()->monotonic_ns() < sent_ns + kTrustedNs) {
    trust_from(sent_ns);
    set_revision(created.revision);
    co_await renew_until_lost(created.revision);
    distrust_.cancel();
    set_revision(0);
  }
  co_await use_lease(KvLeaseVerb::revoke);
}

// The key is read too, because a client can delete it while the lease lasts.
Async<> Activation::renew_until_lost(uint64_t revision) {
  uint64_t pause_ns = kRenewalNs;
  while (true) {
    const bool has_slept = co_await scope_->sleep(pause_ns);
    if (!has_slept || revision_ == 0) co_return;
    const uint64_t sent_ns = host_->clock()->monotonic_ns();
    Reply reply = co_await use_lease(KvLeaseVerb::keep_alive);
    if (reply.code == KvCode::ok) reply = co_await read_lock();
    const bool is_renewed = reply.code == KvCode::ok;
    if (reply.code == KvCode::not_found || (is_renewed && reply.revision != revision)) co_return;
    if (is_renewed) trust_from(sent_ns);
    pause_ns = is_renewed ? kRenewalNs : kRenewalRetryNs;
  }
}

Async<Activation::Reply> Activation::read_lock() {
  KvRequest request{};
  request.struct_size = sizeof(request);
  request.deadline_ns = deadline_ns();
  request.key = lock_key_.ref();
  Call call;
  query_interface<KvService>(caller_)->submit(scope_->loop(), &request, &call);
  co_return co_await call;
}

Async<Activation::Reply> Activation::create_lock() {
  const Identity identity = own_identity(host_);
  const Buffer node_id = Buffer::copy_of(identity.node_id);
  const KvCompare is_free{KvCompareKind::missing, 0, 0, lock_key_.ref(), {}};
  KvTxnOperation put{KvTxnVerb::put, 0, 0, {}, lock_key_.ref(), node_id.ref()};
  std::ranges::copy(lease_, put.lease);
  const KvTxnRequest request{
      sizeof(request), 0, deadline_ns(), &is_free, &put, nullptr, 1, 1, 0, 0};
  Call call;
  query_interface<KvTxns>(caller_)->submit(scope_->loop(), &request, &call);
  co_return co_await call;
}

Async<Activation::Reply> Activation::use_lease(KvLeaseVerb verb) {
  const bool grants = verb == KvLeaseVerb::grant;
  KvLeaseRequest request{sizeof(request), verb, {}, kLeaseTtlMs, deadline_ns(), lock_key_.view()};
  if (!grants) std::ranges::copy(lease_, request.lease);
  Call call(grants ? lease_.data() : nullptr);
  query_interface<KvLeases>(caller_)->submit(scope_->loop(), &request, &call);
  co_return co_await call;
}

void Activation::trust_from(uint64_t sent_ns) {
  const uint64_t until_ns = sent_ns + kTrustedNs;
  distrust_.set(until_ns - std::min(until_ns, scope_->now_ns()));
}

void Activation::set_revision(uint64_t revision) {
  if (std::exchange(revision_, revision) == revision) return;
  log_line(host_, LogLevel::info, "the extension ", name_,
           revision != 0 ? " is active on this node" : " is no longer active on this node");
  changed_(revision);
}

// Other failures, such as a lost quorum, pass or have a finding of their own.
void Activation::report(const Reply& reply) {
  const bool needs_operator = reply.code == KvCode::no_space || reply.code == KvCode::bad_request ||
                              reply.code == KvCode::not_implemented ||
                              reply.code == KvCode::too_large;
  const std::string problem =
      needs_operator ? "extension " + name_ + " cannot become active: " + reply.message : "";
  if (std::exchange(problem_, problem) == problem) return;
  if (needs_operator) log_line(host_, LogLevel::warning, problem);
  if (const auto notices = query_interface<Notices>(host_)) {
    const std::string topic = "plugins.problem." + name_ + ".activation";
    notices->set(topic.c_str(), NoticeKind::problem, problem.c_str());
  }
}

uint64_t Activation::deadline_ns() const {
  return scope_->now_ns() + kLockRequestNs;
}

}  // namespace grey::kv
