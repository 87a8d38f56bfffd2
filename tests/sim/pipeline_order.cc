#include "pipeline_order.h"

namespace grey::sim {

std::string check_pipeline_order(const std::vector<PipelinedRequest>& pipeline) {
  using Outcome = PipelinedRequest::Outcome;
  uint64_t last_put = 0;
  for (uint64_t position = 1; position <= pipeline.size(); ++position) {
    const PipelinedRequest& request = pipeline[position - 1];
    if (request.outcome != Outcome::acknowledged) continue;
    if (request.kind == OpKind::put) {
      if (last_put != 0 && request.revision <= pipeline[last_put - 1].revision) {
        return "put " + std::to_string(position) + " was applied before put " +
               std::to_string(last_put);
      }
      last_put = position;
      continue;
    }
    const bool sent_earlier = request.value != 0 && request.value < position;
    const bool in_doubt = sent_earlier && pipeline[request.value - 1].outcome == Outcome::unknown;
    if (request.value != last_put && !in_doubt) {
      return "get " + std::to_string(position) + " returned " + std::to_string(request.value) +
             " instead of " + std::to_string(last_put);
    }
  }
  return "";
}

}  // namespace grey::sim
