// Produces one document from the members' reports and facts. Facts are a second round of requests,
// because only a node's report shows whether it understands them.
#ifndef GREY_SERVICE_KV_DIAGNOSTICS_FACT_SURVEY_H_
#define GREY_SERVICE_KV_DIAGNOSTICS_FACT_SURVEY_H_

#include <functional>
#include <vector>

#include "cluster/gatherer.h"
#include "diagnostics/fact_documents.h"
#include "runtime/component.h"
#include "runtime/peer_rpc.h"

namespace grey::kv {

// On loop 0. Callers share a round, and rounds are spaced, so more callers add no work.
class FactSurvey final : public Component, private Task {
 public:
  using Respond = std::function<void(Document)>;

  // Traffic gives cluster/stats, and health gives cluster/diagnostics.
  FactSurvey(Host* host, PeerRpc* rpc, Gatherer* gatherer, FactsKind kind);

  // Calls `respond` once, within 1.5 s. The document names only keys that `may_read` accepts.
  void request(ReadableKeys may_read, Respond respond);

  void stop(Stopped stopped) override;

 private:
  struct Caller {
    ReadableKeys may_read;
    Respond respond;
  };

  void run() noexcept override;  // begins a round
  void gathered(const ClusterView& view);
  void ask(uint32_t node);
  bool take_reply(uint32_t node, uint64_t asked_ns, ByteView reply);
  void count_reply();
  // `busiest` is added to the document, unless it is null.
  void respond_to_all(const Document& document, const Busiest* busiest = nullptr);

  Host* const host_;
  Loop* const loop_;
  PeerRpc* const rpc_;
  Gatherer* const gatherer_;
  const FactsKind kind_;
  std::vector<Caller> waiting_;  // not empty: a round is scheduled or running
  uint64_t next_round_ns_ = 0;
  SurveyedCluster cluster_;
  std::vector<PeerRpc::Call> calls_;
  uint32_t missing_ = 0;
  Ref<Timer> timer_;  // null after stop()
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_DIAGNOSTICS_FACT_SURVEY_H_
