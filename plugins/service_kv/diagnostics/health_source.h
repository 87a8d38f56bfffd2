// Collects this node's view of its disk, links, DNS, certificates, limits and configuration.
#ifndef GREY_SERVICE_KV_DIAGNOSTICS_HEALTH_SOURCE_H_
#define GREY_SERVICE_KV_DIAGNOSTICS_HEALTH_SOURCE_H_

#include <memory>

#include "backup/last_backup.h"
#include "diagnostics/control_limits.h"
#include "diagnostics/host_lookups.h"
#include "diagnostics/sync_window.h"
#include "grey/inspection.h"
#include "request/router_shared.h"
#include "runtime/component.h"

namespace grey::kv {

class HealthSource final : public JobComponent {
 public:
  // `membership` may be null.
  HealthSource(RouterShared* shared, Membership* membership, const LastBackup* last_backup);

  // Returns within 300 ms, without whatever DNS or the workers have not delivered by then.
  Async<NodeFacts> collect();

  void set_topology(const std::shared_ptr<const Topology>& topology) override {
    topology_ = topology;
  }

 private:
  Async<> count_files();
  void update_limits() const;
  void add_members(HealthFacts* health) const;

  RouterShared* const shared_;
  Host* const host_;
  Membership* const membership_;
  const LastBackup* const last_backup_;
  const Ref<HostInspection> inspection_;  // null if the host lacks it
  std::shared_ptr<const Topology> topology_;
  const ControlLimits limits_;
  SyncWindow syncs_;
  HostLookups lookups_;
  Signal progressed_;  // a lookup or the count has ended
  bool counting_files_ = false;
  uint64_t open_files_ = 0;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_DIAGNOSTICS_HEALTH_SOURCE_H_
