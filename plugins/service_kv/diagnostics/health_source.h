// Collects this node's view of its disk, links, DNS, certificates and configuration.
#ifndef GREY_SERVICE_KV_DIAGNOSTICS_HEALTH_SOURCE_H_
#define GREY_SERVICE_KV_DIAGNOSTICS_HEALTH_SOURCE_H_

#include <memory>

#include "backup/last_backup.h"
#include "diagnostics/fact_source.h"
#include "diagnostics/host_lookups.h"
#include "diagnostics/sync_window.h"
#include "grey/inspection.h"
#include "request/router_shared.h"
#include "runtime/component.h"

namespace grey::kv {

class HealthSource final : public Component, public FactSource {
 public:
  // `membership` may be null.
  HealthSource(RouterShared* shared, Membership* membership, const LastBackup* last_backup);

  // Calls `done` within 300 ms, without whatever DNS or the workers have not delivered by then.
  void collect(Collected done) override;

  void set_topology(const std::shared_ptr<const Topology>& topology) override {
    topology_ = topology;
  }
  void stop(Stopped stopped) override;

 private:
  void mark_syncs();
  void count_files();
  void files_counted(uint64_t count);
  void finish_if_complete();
  void finish();
  void add_members(HealthFacts* health) const;

  RouterShared* const shared_;
  Host* const host_;
  Loop* const loop_;
  Membership* const membership_;
  const LastBackup* const last_backup_;
  const Ref<HostInspection> inspection_;  // null if the host lacks it
  std::shared_ptr<const Topology> topology_;
  SyncWindow syncs_;
  HostLookups lookups_;
  Collected done_;
  bool counting_files_ = false;
  uint64_t open_files_ = 0;
  FunctionTask mark_task_{[this] { mark_syncs(); }};
  FunctionTask limit_task_{[this] { finish(); }};
  Ref<Timer> mark_timer_;
  Ref<Timer> limit_timer_;
  Stopped stopped_;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_DIAGNOSTICS_HEALTH_SOURCE_H_
