// Keeps this node's view of the quotas current. Twice a second it sends its replicas' figures to
// all members, so enforcement needs no leader and no quorum. Without quotas it does nothing.
#ifndef GREY_SERVICE_KV_QUOTA_MONITOR_H_
#define GREY_SERVICE_KV_QUOTA_MONITOR_H_

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "quota/quota_gate.h"
#include "quota/quota_ledger.h"
#include "quota/quota_metrics.h"
#include "request/router.h"
#include "runtime/component.h"

namespace grey::kv {

// On loop 0, unless a method says otherwise.
class QuotaMonitor final : public JobComponent {
 public:
  QuotaMonitor(RouterShared* shared, QuotaGate* gate);

  // Null unless this node is a running member.
  const Topology* topology() const { return topology_.get(); }
  std::vector<QuotaStatus> statuses() const { return ledger_.statuses(); }
  // Takes the limits from `state`, unless it has seen a newer one.
  void adopt(const ControlState& state);

  void listen(PeerRpc* rpc) override;
  void set_topology(const std::shared_ptr<const Topology>& topology) override;
  void set_expelled(const std::string& /*why*/) override { topology_ = nullptr; }
  void stop(Stopped stopped) override;

 private:
  // Used only on its own loop.
  struct LoopState {
    bool is_scanning = false;
  };

  Async<> run_rounds();
  void publish();
  // These two run on the router's loop.
  std::vector<UsageReport::Replica> collect(Router* router,
                                            const std::vector<std::string>& prefixes);
  void scan(Router* router, size_t first_replica);

  RouterShared* const shared_;
  QuotaGate* const gate_;
  QuotaLedger ledger_;
  QuotaMetrics metrics_;
  std::shared_ptr<const Topology> topology_;
  uint64_t revision_ = 0;  // of the control state that the limits are from
  std::vector<LoopState> loops_;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_QUOTA_MONITOR_H_
