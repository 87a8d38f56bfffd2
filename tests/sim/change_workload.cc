#include "change_workload.h"

#include <algorithm>
#include <utility>

#include "focused_faults.h"
#include "sim_variety.h"

namespace grey::sim {
namespace {

constexpr size_t kRecentLeases = 4;
constexpr uint32_t kManyAreas = 24;
constexpr char kValuePadding = '.';

std::string without_padding(const std::string& value) {
  return value.substr(0, value.find(kValuePadding));
}

}  // namespace

ChangeWorkload::ChangeWorkload(SimCluster* cluster, TxnSender* sender, LeaseClient* leases)
    : cluster_(cluster),
      sender_(sender),
      leases_(leases),
      random_(cluster->world().random().branch()),
      max_padding_(truncates_logs(cluster->options()) ? 1'500 : 50),
      watches_everything_(random_.chance(30)),
      keys_{"a/1",    "a/2",    "a/3", "a/10", "a/b/1", "a/b/2", "a/{t}1", "a/{t}2",
            "a/{t}3", "a/{u}1", "b:1", "b:2",  "b:3",   "b:4",   "a",      "ab"},
      prefixes_{"a/", "a/", "a/1", "a/b/", "a/{t}", "a/{", "b:", "lock/", "fenced/"},
      last_key_(keys_.front()) {
  for (uint32_t area = 0; has_many_areas(cluster->options().seed) && area < kManyAreas; ++area) {
    prefixes_.push_back("n" + std::to_string(area) + "/");
    keys_.push_back(prefixes_.back() + "1");
  }
}

WatchScope ChangeWorkload::choose_scope() {
  const bool initial = random_.chance(50);
  if (watches_everything_ && random_.chance(25))
    return {random_.chance(50) ? "" : "a", true, initial};
  const std::string& key = keys_[random_.below(keys_.size())];
  const bool has_area = key.find_first_of("/:") != std::string::npos;
  if (random_.chance(25) && (has_area || watches_everything_)) return {key, false, initial};
  return {prefixes_[random_.below(prefixes_.size())], true, initial};
}

void ChangeWorkload::add_lease() {
  const uint64_t ttl_ms = random_.between(kMinLeaseTtlMs, 2 * kMinLeaseTtlMs);
  leases_->grant(ttl_ms, random_.chance(30) ? choose_key() : "", [this](const LeasePtr& lease) {
    if (!lease) return;
    recent_leases_.push_back(lease->id);
    if (recent_leases_.size() > kRecentLeases) recent_leases_.pop_front();
    cluster_->after_ms(random_.below(random_.chance(50) ? 1'000 : 6'000),
                       [this, lease] { leases_->release(lease); });
  });
}

std::string ChangeWorkload::attach_new_key(const LeaseId& lease) {
  const std::string number = std::to_string(++values_);
  TxnCall call;
  call.then = {{KvTxnVerb::put, "leased/" + number, "#" + number, 0, 0, lease}};
  send(call, lease);
  return call.then.front().key;
}

void ChangeWorkload::add_lease_with_keys() {
  leases_->grant(2 * kMinLeaseTtlMs, "", [this](const LeasePtr& lease) {
    if (!lease) return;
    for (int i = 0; i < 6; ++i) attach_new_key(lease->id);
    cluster_->after_ms(random_.between(1'000, 5'000), [this, lease] { leases_->release(lease); });
  });
}

void ChangeWorkload::end_lease_under_lock() {
  leases_->grant(kMinLeaseTtlMs, "", [this](const LeasePtr& lease) {
    if (!lease) return;
    const std::string key = attach_new_key(lease->id);
    // The first written key selects the home shard, and the other key is locked.
    TxnCall call;
    call.then = {{KvTxnVerb::erase, kUncommittedPrefix + key}, {KvTxnVerb::erase, key}};
    cluster_->after_ms(100, [this, call] { send(call, kNoLease); });
    cluster_->after_ms(200, [this, lease] { leases_->release(lease); });
  });
}

// Repeats make writes meet locks, and keys that have expired and are not swept yet.
std::string ChangeWorkload::choose_key() {
  if (!random_.chance(25)) last_key_ = keys_[random_.below(keys_.size())];
  return last_key_;
}

uint64_t ChangeWorkload::choose_ttl_ms() {
  return random_.between(1, random_.chance(60) ? 30 : kMostChangeTtlMs);
}

TxnCall::Operation ChangeWorkload::choose_put(const std::string& key, const LeaseId& lease) {
  TxnCall::Operation put{KvTxnVerb::put, key, "#" + std::to_string(++values_)};
  if (lease != kNoLease && random_.chance(80)) {
    put.lease = lease;
  } else if (random_.chance(40)) {
    put.ttl_ms = choose_ttl_ms();
  }
  put.value.append(random_.below(max_padding_), kValuePadding);
  return put;
}

TxnCall::Operation ChangeWorkload::choose_operation(const std::string& key, const LeaseId& lease) {
  const uint64_t dice = random_.below(100);
  if (dice < 15) return {KvTxnVerb::erase, key};
  if (dice < 25) return {KvTxnVerb::touch, key, "", 0, random_.chance(25) ? 0 : choose_ttl_ms()};
  if (dice < 30) return {KvTxnVerb::put, key, "kept" + std::to_string(++values_), kKeepTtl};
  return choose_put(key, lease);
}

void ChangeWorkload::write() {
  // A burst on three keys makes transactions share commits.
  for (int more = random_.chance(2) ? 12 : 0; more > 0; --more) {
    TxnCall hot;
    for (const char* key : {"a/1", "a/2", "b:1"})
      hot.then.push_back(choose_operation(key, kNoLease));
    send(hot, kNoLease);
  }
  TxnCall call;
  if (random_.chance(45)) {
    call.api = TxnCall::Api::plain;
    call.then = {random_.chance(20) ? TxnCall::Operation{KvTxnVerb::erase, choose_key()}
                                    : choose_put(choose_key(), kNoLease)};
    return send(call, kNoLease);
  }
  const bool attaches = !recent_leases_.empty() && random_.chance(50);
  const LeaseId lease = attaches ? recent_leases_[random_.below(recent_leases_.size())] : kNoLease;
  const bool one_shard = random_.chance(25);
  for (uint64_t count = random_.between(1, 3); count > 0; --count) {
    const std::string key =
        one_shard ? "a/{t}" + std::to_string(random_.between(1, 3)) : choose_key();
    call.then.push_back(choose_operation(key, lease));
  }
  if (random_.chance(20)) {
    call.compares = {{KvCompareKind::exists, choose_key()}};
    call.otherwise = {choose_operation(choose_key(), lease)};
  }
  send(call, lease);
}

// No operation has a condition of its own, so only its lease can fail it.
void ChangeWorkload::send(const TxnCall& call, const LeaseId& lease) {
  for (const TxnCall::Operation& put : call.then) {
    const bool touched = std::ranges::any_of(call.then, [&put](const auto& other) {
      return other.verb == KvTxnVerb::touch && other.key == put.key;
    });
    // A touch detaches the key.
    if (put.verb == KvTxnVerb::put && put.flags == 0 && !touched) {
      lifetimes_[without_padding(put.value)] = {put.lease, put.ttl_ms};
    }
  }
  sender_->send(call, [this, lease](const TxnResponse& response) {
    const auto lacks_lease = [](const auto& each) { return each.code == KvCode::condition_failed; };
    if (lacks_lease(response) || std::ranges::any_of(response.results, lacks_lease)) {
      leases_->saw_end(lease, "a put with it was refused");
    }
  });
}

void ChangeWorkload::check_lifetime(const KeyUpdate& update) {
  const auto& [key, before, after, time] = update;
  if (!after || (before && before->revision == after->revision)) return;
  const auto given = lifetimes_.find(without_padding(after->value));
  if (given == lifetimes_.end()) return;
  const auto& [lease, ttl_ms] = given->second;
  if (ttl_ms != 0 && after->expires < time + ttl_ms) {
    return cluster_->fail("the TTL of " + key + " started before its write");
  }
  if (lease == after->lease) return;
  // A lease that ends between a prepare and its resolve leaves a key that has already expired.
  if (after->lease == kNoLease && after->expires != 0) {
    return leases_->saw_end(lease, key + " expired when it was written");
  }
  cluster_->fail(key + " is stored with another lease than its writer gave");
}

}  // namespace grey::sim
