#include "combined/retry_workload.h"

#include <memory>

#include "grey/glue/mark.h"
#include "grey/glue/wire.h"
#include "lease_call.h"

namespace grey::sim {
namespace {

constexpr char kCounterPrefix[] = "counter/";
constexpr uint64_t kCounters = 6;

}  // namespace

RetryWorkload::RetryWorkload(SimCluster* cluster, TxnSender* sender)
    : cluster_(cluster), sender_(sender), random_(cluster->world().random().branch()) {}

void RetryWorkload::step() {
  // A burst makes increments share commits.
  for (int more = random_.chance(8) ? 12 : 0; more > 0; --more) increment();
  random_.chance(80) ? increment() : grant_twice();
}

void RetryWorkload::increment() {
  std::string one;
  WireWriter(&one).number(uint64_t{1});
  TxnCall call;
  const uint64_t first = random_.below(kCounters);
  for (uint64_t left = random_.between(1, 3); left > 0; --left) {
    call.then.push_back(
        {KvTxnVerb::add, kCounterPrefix + std::to_string((first + left) % kCounters), one});
  }
  sender_->send(call, [this, call](const TxnResponse& response) {
    if (!checking_ || response.code != KvCode::ok) return;
    if (response.results.size() != call.then.size()) {
      return cluster_->fail("a retried increment returns no sum");
    }
    if (response.repeated) GREY_MARK("sim: combined: a retried increment returns its sums");
    for (size_t i = 0; i < call.then.size(); ++i) {
      const TxnResponse::Result& result = response.results[i];
      if (returned_.emplace(call.then[i].key, result.revision, result.value).second) continue;
      cluster_->fail("two increments of " + call.then[i].key + " return the sum " + result.value);
    }
  });
}

// The attempts may overlap, and the second may come after the lease has expired.
void RetryWorkload::grant_twice() {
  const LeaseCall call{.ttl_ms = kMinLeaseTtlMs, .session = ++grants_};
  const auto granted = [this, first = std::make_shared<LeaseId>()](const LeaseResponse& response) {
    if (!checking_ || response.code != KvCode::ok) return;
    if (*first == kNoLease) {
      *first = response.lease;
      return;
    }
    GREY_MARK("sim: combined: a lease grant is repeated");
    if (*first != response.lease) cluster_->fail("a repeated grant returns another lease");
  };
  send_lease_call(cluster_, &random_, call, granted);
  cluster_->after_ms(random_.below(random_.chance(50) ? 5 : 1'500),
                     [this, call, granted] { send_lease_call(cluster_, &random_, call, granted); });
}

void RetryWorkload::on_update(const KeyUpdate& update) {
  if (!update.after || !update.key.starts_with(kCounterPrefix)) return;
  stored_.emplace(update.key, update.after->revision, update.after->value);
}

std::string RetryWorkload::check() const {
  for (const Sum& sum : returned_) {
    if (!checking_ || stored_.contains(sum)) continue;
    return "an increment of " + std::get<0>(sum) + " returns the sum " + std::get<2>(sum) +
           ", which was not stored at its revision";
  }
  return "";
}

}  // namespace grey::sim
