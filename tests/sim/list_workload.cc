#include "list_workload.h"

#include <algorithm>
#include <cstdlib>
#include <numeric>
#include <utility>

#include "sim_variety.h"

namespace grey::sim {
namespace {

constexpr uint64_t kWritesPerKey = 60;
constexpr size_t kKeysPerAudit = 16;
// A lease is replaced only after its TTL, so that many requests meet its expiry.
constexpr uint64_t kLeaseGapMs = 60;

// Each element is a number and a comma.
std::vector<uint64_t> parse_list(const std::string& value) {
  std::vector<uint64_t> list;
  for (size_t at = 0; at < value.size(); at = std::min(value.find(',', at), value.size()) + 1) {
    list.push_back(std::strtoull(value.c_str() + at, nullptr, 10));
  }
  return list;
}

bool writes_element(const TxnCall::Operation& operation) {
  return operation.value.ends_with(',');
}

}  // namespace

ListWorkload::ListWorkload(SimCluster* cluster, TxnSender* sender, std::string prefix)
    : cluster_(cluster),
      sender_(sender),
      prefix_(std::move(prefix)),
      focus_(focus_of(cluster->options())),
      random_(cluster->world().random().branch()),
      writes_(focus_ == TxnFocus::puts ? 4 : random_.between(4, 12)) {}

std::string ListWorkload::key_of(size_t slot) const {
  return prefix_ + "list/" + std::to_string(slot) + "-" +
         std::to_string(writes_[slot] / kWritesPerKey);
}

std::vector<size_t> ListWorkload::pick_slots(size_t count) {
  std::vector<size_t> slots(writes_.size());
  std::iota(slots.begin(), slots.end(), 0);
  for (size_t i = 0; i < count; ++i) {
    std::swap(slots[i], slots[random_.between(i, slots.size() - 1)]);
  }
  slots.resize(count);
  return slots;
}

const std::string* ListWorkload::pick_lease(size_t newest) {
  if (leases_.empty()) return nullptr;
  return &leases_[leases_.size() - 1 - random_.below(std::min(leases_.size(), newest))];
}

std::string ListWorkload::next_element() {
  return std::to_string(++elements_) + ",";
}

TxnCall::Operation ListWorkload::write_to(KvTxnVerb verb, size_t slot) {
  TxnCall::Operation operation{verb, key_of(slot), next_element()};
  unaudited_.insert(operation.key);
  ++writes_[slot];
  return operation;
}

void ListWorkload::step() {
  if (cluster_->world().now_ns() >= next_lease_ns_) return create_lease();
  if (focus_ == TxnFocus::puts && random_.chance(40)) return put();
  if (focus_ == TxnFocus::leases && random_.chance(15)) return advance_lease_clock();
  const uint64_t dice = random_.below(100);
  if (dice < 32) return append();
  if (dice < 64) return read_atomically();
  dice < 88 ? read_one() : put();
}

// The last slot is left for a compare.
void ListWorkload::append() {
  const std::vector<size_t> slots = pick_slots(random_.between(2, 4));
  Draft draft;
  for (size_t i = 0; i + 1 < slots.size(); ++i) {
    const bool writes = i == 0 || random_.chance(70);
    if (!writes || random_.chance(50)) {
      draft.call.then.push_back({KvTxnVerb::get, key_of(slots[i])});
    }
    if (writes) draft.call.then.push_back(write_to(KvTxnVerb::append, slots[i]));
  }
  const uint64_t dice = random_.below(100);
  if (dice < 40 || focus_ == TxnFocus::leases) {
    use_lease(slots.front(), &draft);
  } else if (dice < 70) {
    guard_by_revision(slots.back(), &draft);
  } else if (dice < 80) {
    draft.call.spoil(prefix_ + "never/" + std::to_string(slots.back()));
  }
  send(draft);
}

// The compared key gets only a shared lock, which must prevent write skew.
void ListWorkload::guard_by_revision(size_t slot, Draft* draft) {
  const std::string key = key_of(slot);
  const ListRead& seen = last_seen_.try_emplace(key, absence_of(key)).first->second;
  const KvCompareKind kind =
      seen.list.empty() ? KvCompareKind::missing : KvCompareKind::revision_is;
  draft->call.compares = {{kind, key, seen.revision}};
  draft->if_held = seen;
  draft->call.otherwise = {{KvTxnVerb::get, key}};
}

void ListWorkload::use_lease(size_t slot, Draft* draft) {
  const std::string* lease = pick_lease(1);
  if (!lease) return;
  TxnCall& call = draft->call;
  call.then.push_back({KvTxnVerb::get, *lease});
  const uint64_t dice = random_.below(100);
  if (dice < 10) {
    call.then.push_back({KvTxnVerb::append, *lease, next_element(), kOnlyIfPresent | kKeepTtl});
  } else if (dice < 50) {
    call.compares = {{KvCompareKind::exists, *lease}};
    call.otherwise = {write_to(KvTxnVerb::append, slot)};
    draft->if_not_held = absence_of(*lease);
  }
}

void ListWorkload::read_atomically() {
  Draft draft;
  const size_t lists = focus_ == TxnFocus::leases ? random_.between(1, 2) : random_.between(2, 4);
  for (const size_t slot : pick_slots(lists)) {
    draft.call.then.push_back({KvTxnVerb::get, key_of(slot)});
  }
  const std::string* lease = random_.chance(80) ? pick_lease(random_.between(1, 2)) : nullptr;
  if (lease) draft.call.then.push_back({KvTxnVerb::get, *lease});
  send(draft);
}

void ListWorkload::read_one() {
  Draft draft;
  draft.call.api = random_.chance(15) ? TxnCall::Api::listing : TxnCall::Api::plain;
  const std::string* lease = random_.chance(30) ? pick_lease(2) : nullptr;
  draft.call.then = {{KvTxnVerb::get, lease ? *lease : key_of(random_.below(writes_.size()))}};
  send(draft);
}

// Only to even slots. The other lists keep every element, so any loss shows.
void ListWorkload::put() {
  Draft draft;
  draft.call.api = TxnCall::Api::plain;
  draft.call.then = {write_to(KvTxnVerb::put, random_.below(writes_.size()) / 2 * 2)};
  send(draft);
}

void ListWorkload::create_lease() {
  const std::string key = prefix_ + "lease/" + std::to_string(elements_);
  const bool brief = cluster_->options().clients == Clients::txn && random_.chance(95);
  const uint64_t ttl_ms = random_.between(10, brief ? 150 : 3000);
  next_lease_ns_ = cluster_->world().now_ns() + (ttl_ms + kLeaseGapMs) * testkit::kMillisecondNs;
  Draft draft;
  draft.call.api = TxnCall::Api::plain;
  draft.call.then = {{KvTxnVerb::put, key, next_element(), 0, ttl_ms}};
  // A clock runs up to 15 % fast.
  const uint64_t earliest_ns =
      cluster_->world().now_ns() + ttl_ms * testkit::kMillisecondNs * 8 / 10;
  expiries_[key] = ++elements_;
  history_.push_back({TxnFate::unknown, earliest_ns, 0, {}, {{key, elements_, 0, true}}});
  send(draft, [this, key](const TxnResponse& response) {
    if (response.took_effect()) leases_.push_back(key);
  });
}

// A put with a TTL moves its shard's clock, so the lease can expire well before it is erased.
void ListWorkload::advance_lease_clock() {
  const std::string* lease = pick_lease(1);
  if (!lease) return;
  TxnCall call;
  call.api = TxnCall::Api::plain;
  call.then = {{KvTxnVerb::put, "tick/{" + *lease + "}", "tick", 0, 1}};
  sender_->send(std::move(call), [](const TxnResponse&) {});
}

void ListWorkload::audit() {
  Draft draft;
  for (const std::string& key : unaudited_) {
    if (draft.call.then.size() < kKeysPerAudit) draft.call.then.push_back({KvTxnVerb::get, key});
  }
  send(draft, [this, gets = draft.call.then](const TxnResponse& response) {
    for (size_t i = 0; i < response.results.size(); ++i) {
      if (response.results[i].code != KvCode::busy) unaudited_.erase(gets[i].key);
    }
  });
}

// Each branch is a transaction of the history, and at most one of them commits.
void ListWorkload::send(const Draft& draft, const TxnResponder& done) {
  const size_t then = record(draft.call.then, draft.if_held);
  const size_t otherwise = record(draft.call.otherwise, draft.if_not_held);
  sender_->send(draft.call, [=, this, call = draft.call](const TxnResponse& response) {
    if (!response.in_doubt()) history_[then].fate = history_[otherwise].fate = TxnFate::failed;
    if (response.took_effect()) {
      complete(response.held ? call.then : call.otherwise, response,
               &history_[response.held ? then : otherwise]);
    }
    if (done) done(response);
  });
}

size_t ListWorkload::record(const std::vector<TxnCall::Operation>& branch,
                            const std::optional<ListRead>& read) {
  HistoryTxn& txn = history_.emplace_back();
  txn.invoked_ns = cluster_->world().now_ns();
  if (read) txn.reads.push_back(*read);
  for (const TxnCall::Operation& operation : branch) {
    if (!writes_element(operation)) continue;
    txn.writes.push_back(
        {operation.key, parse_list(operation.value).front(), 0, operation.verb == KvTxnVerb::put});
  }
  return history_.size() - 1;
}

void ListWorkload::complete(const std::vector<TxnCall::Operation>& branch,
                            const TxnResponse& response, HistoryTxn* txn) {
  txn->fate = TxnFate::committed;
  txn->returned_ns = cluster_->world().now_ns();
  auto write = txn->writes.begin();
  for (size_t i = 0; i < response.results.size(); ++i) {
    const TxnResponse::Result& result = response.results[i];
    const std::string& key = branch.at(i).key;
    if (writes_element(branch[i])) {
      if (result.code == KvCode::ok) write->revision = result.revision;
      ++write;
    } else if (result.code == KvCode::not_found) {
      txn->reads.push_back(absence_of(key));
    } else if (result.code == KvCode::ok) {
      txn->reads.push_back({key, parse_list(result.value), result.revision});
      last_seen_[key] = txn->reads.back();
    }
  }
}

ListRead ListWorkload::absence_of(const std::string& key) const {
  const auto expiry = expiries_.find(key);
  if (expiry == expiries_.end()) return {key, {}, 0};
  return {key, {expiry->second}, UINT64_MAX};
}

}  // namespace grey::sim
