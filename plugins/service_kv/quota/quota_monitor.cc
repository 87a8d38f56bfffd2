#include "quota/quota_monitor.h"

#include <utility>

#include "layout/placement.h"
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
    : shared_(shared),
      loop_(shared->host->loop(0)),
      gate_(gate),
      metrics_(shared->host->meter()),
      loops_(shared->host->loop_count()),
      timer_(Ref<Timer>::adopt(loop_->make_timer(this))) {}

void QuotaMonitor::listen(PeerRpc* rpc) {
  rpc->listen(MessageType::quota_usage, [this](const PeerMessage& message) {
    UsageReport report;
    if (!decode_usage_report(message.bytes, &report)) return false;
    ledger_.add(report, loop_->now_ns());
    publish();
    return true;
  });
}

void QuotaMonitor::set_topology(const std::shared_ptr<const Topology>& topology) {
  const Member* own = topology->control->member(topology->own_number);
  if (!timer_ || (own && !own->belongs())) return;
  topology_ = topology;
  adopt(*topology->control);
}

void QuotaMonitor::adopt(const ControlState& state) {
  if (!topology_ || state.revision < revision_) return;
  revision_ = state.revision;
  const QuotaLimits limits = quota_limits_of(state);
  ledger_.set_limits(limits, topology_->map);
  publish();
  if (!limits.empty() && !std::exchange(is_active_, true)) timer_->arm(loop_->now_ns());
}

void QuotaMonitor::publish() {
  const std::vector<QuotaStatus> quotas = ledger_.statuses();
  gate_->update(quotas);
  metrics_.update(quotas);
}

// The plugin destroys routers and components only after such round trips have ended.
void QuotaMonitor::run() noexcept {
  report_ = {ledger_.prefixes(), {}};
  missing_loops_ = shared_->routers.size();
  for (const auto& each : shared_->routers) {
    post(each->own_loop(), [this, router = each.get(), prefixes = report_.prefixes] {
      post(loop_, [this, replicas = collect(router, prefixes)]() mutable {
        collected(std::move(replicas));
      });
    });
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

void QuotaMonitor::collected(std::vector<UsageReport::Replica> replicas) {
  for (UsageReport::Replica& replica : replicas) report_.replicas.push_back(std::move(replica));
  if (--missing_loops_ != 0 || !topology_) return;
  // A round without prefixes has stopped the counting in all replicas.
  is_active_ = !report_.prefixes.empty() || !ledger_.prefixes().empty();
  if (is_active_) timer_->arm(loop_->now_ns() + kQuotaRoundNs);
  if (report_.prefixes.empty()) return;
  const std::string message = encode_usage_report(report_);
  for (const Member* member : topology_->members) shared_->rpc->send(member->number, message);
}

void QuotaMonitor::stop(Stopped stopped) {
  topology_ = nullptr;
  timer_ = {};
  stopped();
}

}  // namespace grey::kv
