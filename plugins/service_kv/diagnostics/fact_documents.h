// The documents cluster/stats and cluster/diagnostics, as pure functions of what was gathered.
#ifndef GREY_SERVICE_KV_DIAGNOSTICS_FACT_DOCUMENTS_H_
#define GREY_SERVICE_KV_DIAGNOSTICS_FACT_DOCUMENTS_H_

#include <map>
#include <string>

#include "cluster/documents.h"
#include "diagnostics/clock_offset.h"
#include "diagnostics/node_facts.h"

namespace grey::kv {

struct SurveyedNode {
  NodeFacts facts;
  ClockOffset clock;
};

struct SurveyedCluster {
  std::string own_id;
  ClusterView view;
  // By member. Lacks nodes of an older release and those whose reply was late.
  std::map<uint32_t, SurveyedNode> nodes;
};

Document stats_document(const SurveyedCluster& cluster);
// The sums over all nodes, for with_busiest().
Busiest busiest_of(const SurveyedCluster& cluster);
// Completes a stats_document() for one caller.
Document with_busiest(Document stats, const Busiest& busiest, const ReadableKeys& may_read);
Document diagnostics_document(const SurveyedCluster& cluster);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_DIAGNOSTICS_FACT_DOCUMENTS_H_
