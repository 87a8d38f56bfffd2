#include "diagnostics/diagnostics.h"

#include "diagnostics/fact_server.h"
#include "diagnostics/fact_survey.h"
#include "diagnostics/health_source.h"
#include "diagnostics/traffic_source.h"

namespace grey::kv {

void add_diagnostics(const DiagnosticsInputs& inputs, Components* components,
                     DocumentTable* documents) {
  RouterShared* shared = inputs.shared;
  auto* health = components->add<HealthSource>(shared, inputs.membership, inputs.last_backup);
  components->add<FactServer>(shared->host,
                              std::bind_front(collect_traffic, shared, inputs.samplers),
                              [health] { return health->collect(); });
  const auto surveyed = [&](FactsKind kind) {
    auto* survey = components->add<FactSurvey>(shared->host, shared->rpc, inputs.gatherer, kind);
    const auto run = [survey, readable_keys = inputs.readable_keys](
                         const VerbRequest& request, const DocumentSource::Respond& respond) {
      survey->request(readable_keys(*request.client), respond);
    };
    return DocumentSource{KvPermission::cluster_read, run};
  };
  documents->emplace("cluster/stats", surveyed(FactsKind::traffic));
  documents->emplace("cluster/diagnostics", surveyed(FactsKind::health));
}

}  // namespace grey::kv
