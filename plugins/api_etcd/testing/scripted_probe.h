// Reports whatever condition of the keyspace the test has set.
#ifndef GREY_PLUGINS_API_ETCD_TESTING_SCRIPTED_PROBE_H_
#define GREY_PLUGINS_API_ETCD_TESTING_SCRIPTED_PROBE_H_

#include "grey/glue/plugin.h"
#include "grey/kv_keyspace_probe.h"
#include "grey/testkit/service.h"

namespace grey::etcd {

struct ScriptedProbe final : testkit::Service<KvKeyspaceProbe> {
  ScriptedProbe() {
    report.struct_size = sizeof(report);
    report.facts = kKvConfirmed | kKvHasTotals | kKvRulesLoaded;
    report.message = "scripted";
    report.leader = 1;
  }

  void probe(Loop* loop, const KvProbeRequest* /*request*/, KvProbeDone* done) noexcept override {
    post(loop, [this, done] { done->done(&report); });
  }

  KvKeyspaceReport report{};
};

}  // namespace grey::etcd

#endif  // GREY_PLUGINS_API_ETCD_TESTING_SCRIPTED_PROBE_H_
