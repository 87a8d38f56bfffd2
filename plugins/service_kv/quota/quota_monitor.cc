#include "quota/quota_monitor.h"

#include <utility>

#include "layout/placement.h"
#include "runtime/loops.h"
#include "runtime/peer_rpc.h"

namespace grey::kv {
namespace {

constexpr uint64_t kQuotaRoundNs = 500'000'000;

// Null if the replica is closed or closing, or is not a shard's.
PrefixUsage* prefix_usage_of(ShardReplica* replica) {
  const bool is_open = replica->group() && !replica->closing();
  if (!is_open || replica->group_number() == kControlGroup) return nullptr;
  return &replica->machine()->usage();
}

}  // namespace

QuotaMonitor::QuotaMonitor(RouterShared* shared, QuotaGate* gate)
    : JobComponent(shared->host->loop(0)),
      shared_(shared),
      gate_(gate),
      metrics_(shared->host->meter()),
      loops_(shared->host->loop_count()) {}

void QuotaMonitor::listen(PeerRpc* rpc) {
  rpc->listen(MessageType::quota_usage, [this](const PeerMessage& message) {
    UsageReport report;
    if (!decode_usage_report(message.bytes, &report)) return false;
    ledger_.add(report, scope_.now_ns());
    publish();
    return true;
  });
}

void QuotaMonitor::set_topology(const std::shared_ptr<const Topology>& topology) {
  const Member* own = topology->control->member(topology->own_number);
  if (scope_.stopping() || (own && !own->belongs())) return;
  topology_ = topology;
  adopt(*topology->control);
}

void QuotaMonitor::adopt(const ControlState& state) {
  if (!topology_ || state.revision < revision_) return;
  revision_ = state.revision;
  const QuotaLimits limits = quota_limits_of(state);
  ledger_.set_limits(limits, topology_->map);
  publish();
  if (!limits.empty() && scope_.idle()) scope_.spawn(run_rounds());
}

void QuotaMonitor::publish() {
  const std::vector<QuotaStatus> quotas = ledger_.statuses();
  gate_->update(quotas);
  metrics_.update(quotas);
}

Async<> QuotaMonitor::run_rounds() {
  co_await scope_.sleep(0);
  while (!scope_.stopping()) {
    UsageReport report{ledger_.prefixes(), {}};
    const auto of_loop = [&](uint32_t index) {
      return collect(shared_->routers[index].get(), report.prefixes);
    };
    auto figures = co_await ask_every_loop(scope_.loop(), shared_->host, of_loop);
    if (!topology_) co_return;
    for (auto& replicas : figures) {
      for (UsageReport::Replica& replica : replicas) report.replicas.push_back(std::move(replica));
    }
    if (!report.prefixes.empty()) {
      const std::string message = encode_usage_report(report);
      for (const Member* member : topology_->members) shared_->rpc->send(member->number, message);
    } else if (ledger_.prefixes().empty()) {
      co_return;  // a round without prefixes has stopped the counting in all replicas
    }
    co_await scope_.sleep(kQuotaRoundNs);
  }
}

std::vector<UsageReport::Replica> QuotaMonitor::collect(Router* router,
                                                        const std::vector<std::string>& prefixes) {
  std::vector<UsageReport::Replica> figures;
  for (ShardReplica* replica : router->replicas()) {
    PrefixUsage* usage = prefix_usage_of(replica);
    if (!usage) continue;
    usage->track(prefixes);
    replica->refresh();
    if (replica->status().installed == 0 || *replica->health().problem() != '\0') continue;
    // A child counts while it loads, so that it has a figure as soon as it serves.
    if (!replica->machine()->is_complete()) continue;
    const AppliedState applied = replica->machine()->applied();
    UsageReport::Replica& figure = figures.emplace_back();
    figure = {shard_of_group(replica->group_number()), applied.term, applied.index, {}};
    for (const std::string& prefix : prefixes) {
      figure.bytes.push_back(usage->bytes_of(prefix).value_or(kUncounted));
    }
  }
  if (!loops_[router->own_loop()->index()].is_scanning) scan(router, 0);
  return figures;
}

// One page per loop is in flight, whatever the number of shards and quotas. A replica that cannot
// scan now continues in the next round.
void QuotaMonitor::scan(Router* router, size_t first_replica) {
  bool& is_scanning = loops_[router->own_loop()->index()].is_scanning;
  is_scanning = false;
  for (size_t i = first_replica; i < router->replicas().size() && !is_scanning; ++i) {
    PrefixUsage* usage = prefix_usage_of(router->replicas()[i]);
    is_scanning = usage && usage->scan_page([this, router, i] { scan(router, i); });
  }
}

void QuotaMonitor::stop(Stopped stopped) {
  topology_ = nullptr;
  scope_.close(std::move(stopped));
}

}  // namespace grey::kv
