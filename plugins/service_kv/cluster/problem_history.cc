#include "cluster/problem_history.h"

#include <algorithm>

namespace grey::kv {

void ProblemHistory::link_restored(uint32_t node) {
  link_lost_ms_.erase(node);
  onsets_ms_.erase({ProblemCode::no_response, node});
  onsets_ms_.erase({ProblemCode::lagging, node});
}

uint64_t ProblemHistory::onset_ms(ProblemCode code, uint32_t node, uint64_t now_ms) const {
  if (const auto seen = onsets_ms_.find({code, node}); seen != onsets_ms_.end()) {
    return seen->second;
  }
  const auto lost = link_lost_ms_.find(node);
  return code == ProblemCode::no_response && lost != link_lost_ms_.end() ? lost->second : now_ms;
}

void ProblemHistory::note_sample(uint64_t now_ms) {
  if (now_ms > sampled_ms_ + kMaxProblemGapMs) onsets_ms_.clear();
  sampled_ms_ = now_ms;
}

uint64_t ProblemHistory::down_since_ms(uint32_t node, uint64_t now_ms) {
  note_sample(now_ms);
  return std::min(now_ms, onset_ms(ProblemCode::no_response, node, now_ms));
}

void ProblemHistory::stamp(std::vector<Problem>* problems, uint64_t now_ms) {
  note_sample(now_ms);
  Onsets current;
  for (Problem& problem : *problems) {
    problem.since_ms = now_ms;
    for (const uint32_t node : problem.nodes.empty() ? std::set<uint32_t>{0} : problem.nodes) {
      const uint64_t since_ms = std::min(now_ms, onset_ms(problem.code, node, now_ms));
      current[{problem.code, node}] = since_ms;
      problem.since_ms = std::min(problem.since_ms, since_ms);
    }
  }
  onsets_ms_ = std::move(current);
}

}  // namespace grey::kv
