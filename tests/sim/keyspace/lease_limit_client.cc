#include "keyspace/lease_limit_client.h"

#include <iterator>
#include <utility>

#include "grey/glue/mark.h"
#include "keyspace/keyspace_truth.h"
#include "shard/versioned/keyspace_keys.h"
#include "sim_variety.h"

namespace grey::sim {

namespace {

constexpr size_t kSmallTenantLeases = 5;
constexpr int64_t kTenantLeaseTtlMs = 3'600'000;

uint64_t home_leases_in(const EnginePartition::Records& records) {
  std::string prefix = kv::lease_key(kNoLease);
  prefix.resize(prefix.size() - sizeof(LeaseId));
  uint64_t count = 0;
  for (auto each = records.lower_bound(prefix);
       each != records.end() && each->first.starts_with(prefix); ++each) {
    kv::LeaseRecord lease;
    if (kv::decode_lease(view_of(each->second), &lease).ok() && lease.home) ++count;
  }
  return count;
}

}  // namespace

LeaseLimitClient::LeaseLimitClient(SimCluster* cluster, ChangeObserver* observer)
    : cluster_(cluster), random_(cluster->world().random().branch()) {
  observer->on_entry.emplace_back(
      [this](uint32_t shard, const CommittedEntry& entry, const EntryEffect&,
             const ShardReplay& replay) { applied(shard + 1, entry, replay); });
}

void LeaseLimitClient::start() {
  const auto group_of = [this](const Tenant& tenant) {
    return cluster_->map().group_of(view_of(keyspace_root(tenant.keyspace)));
  };
  while (group_of(large_) == group_of(small_)) {
    large_.keyspace = "many" + std::to_string(random_.below(100));
    small_.keyspace = "few" + std::to_string(random_.below(100));
  }
  step();
}

void LeaseLimitClient::applied(uint32_t group, const CommittedEntry& entry,
                               const ShardReplay& replay) {
  if (!replay.is_complete()) return;
  const uint64_t count = home_leases_in(replay.records());
  const uint64_t before = std::exchange(counts_[group], count);
  uint64_t stored = 0;
  if (const auto found = replay.records().find(kv::lease_count_key());
      found != replay.records().end()) {
    (void)kv::decode_lease_count(view_of(found->second), &stored);
  }
  if (stored != count) cluster_->fail("group " + std::to_string(group) + " miscounts its leases");
  // A restore may exceed the limit.
  const bool grants =
      kv::keyspace_command_head(view_of(entry.payload)).verb == KvVersionedVerb::grant;
  if (grants && count > before && count > kSimMaxLeases) {
    cluster_->fail("group " + std::to_string(group) + " alone exceeds max_leases");
  }
  if (grants && !is_stopped_ && count > kSimMaxLeases / kShards + 1) {
    GREY_MARK("sim: keyspace: steps: a census lets a shard exceed its share of the leases");
  }
  for (Tenant* tenant : {&large_, &small_}) {
    tenant->leases = keyspace_leases_in(replay, tenant->keyspace).value_or(tenant->leases);
  }
}

uint64_t LeaseLimitClient::total() const {
  uint64_t sum = 0;
  for (const uint32_t group : cluster_->map().live()) {
    if (counts_.contains(group)) sum += counts_.at(group);
  }
  return sum;
}

void LeaseLimitClient::step() {
  if (has_converged()) {
    revoke(large_.leases.empty() ? small_ : large_);
  } else if (is_stopped_ && small_.leases.size() > kSmallTenantLeases) {
    // Grants that queued during an outage can give the small tenant most of the leases. The large
    // one then stays within its shard's share, where the cluster's total is not checked.
    revoke(small_);
  } else if (total() > kSimMaxLeases) {
    revoke(large_);
  } else {
    grant(small_.leases.size() < kSmallTenantLeases ? small_ : large_);
  }
  cluster_->after_ms(random_.between(1, 120), [this] { step(); });
}

void LeaseLimitClient::grant(const Tenant& tenant) {
  const ModelOperation operation{
      .verb = KvVersionedVerb::grant, .number = kTenantLeaseTtlMs, .lease = ++last_id_};
  const auto responded = [this, before = total()](const KeyspaceResponse& response) {
    const bool is_refused = response.code == KvCode::busy;
    if (has_converged() || (response.code != KvCode::ok && !is_refused)) return;
    const bool was_full = before >= kSimMaxLeases || total() >= kSimMaxLeases;
    if (is_refused ? !was_full : total() > kSimMaxLeases) exact_refusals_ = 0;
    if (!is_refused || !was_full) return;
    GREY_MARK("sim: keyspace: steps: a grant is refused at max_leases");
    if (is_stopped_ && !small_.leases.empty()) ++exact_refusals_;
    revoke(large_);
  };
  send_keyspace_call(cluster_, &random_, tenant.keyspace, {{}, {operation}}, responded);
}

void LeaseLimitClient::revoke(const Tenant& tenant) {
  if (tenant.leases.empty()) return;
  const auto index = static_cast<ptrdiff_t>(random_.below(tenant.leases.size()));
  const ModelOperation operation{.verb = KvVersionedVerb::revoke,
                                 .lease = *std::next(tenant.leases.begin(), index)};
  send_keyspace_call(cluster_, &random_, tenant.keyspace, {{}, {operation}},
                     [](const KeyspaceResponse&) {});
}

}  // namespace grey::sim
