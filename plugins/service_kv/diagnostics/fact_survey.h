// Produces one document from the members' reports and facts. Facts are a second round of requests,
// because only a node's report shows whether it understands them.
#ifndef GREY_SERVICE_KV_DIAGNOSTICS_FACT_SURVEY_H_
#define GREY_SERVICE_KV_DIAGNOSTICS_FACT_SURVEY_H_

#include <functional>
#include <memory>
#include <optional>

#include "cluster/gatherer.h"
#include "diagnostics/fact_documents.h"
#include "runtime/component.h"
#include "runtime/peer_rpc.h"

namespace grey::kv {

// On loop 0. Callers share a round, and rounds are spaced, so more callers add no work.
class FactSurvey final : public JobComponent {
 public:
  using Respond = std::function<void(Document)>;

  // Traffic gives cluster/stats, and health gives cluster/diagnostics.
  FactSurvey(Host* host, PeerRpc* rpc, Gatherer* gatherer, FactsKind kind);

  // Calls `respond` once, within 1.5 s. The document names only keys that `may_read` accepts.
  void request(const ReadableKeys& may_read, const Respond& respond);
  // The facts behind the document. Null if the node is stopping.
  Async<std::shared_ptr<const SurveyedCluster>> facts();

 private:
  struct Outcome {
    Document document;
    std::optional<Busiest> busiest;  // is added to the document for each caller
    std::shared_ptr<const SurveyedCluster> cluster = nullptr;
  };

  Async<Outcome> survey();
  Async<RpcOutcome> ask(uint32_t node, SurveyedCluster* cluster);

  Host* const host_;
  PeerRpc* const rpc_;
  Gatherer* const gatherer_;
  const FactsKind kind_;
  SharedRounds<Outcome> rounds_{&scope_, [this] { return survey(); }};
  uint64_t next_round_ns_ = 0;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_DIAGNOSTICS_FACT_SURVEY_H_
