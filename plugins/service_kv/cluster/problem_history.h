// Remembers since when this node has observed each problem.
#ifndef GREY_SERVICE_KV_CLUSTER_PROBLEM_HISTORY_H_
#define GREY_SERVICE_KV_CLUSTER_PROBLEM_HISTORY_H_

#include <cstdint>
#include <map>
#include <utility>
#include <vector>

#include "cluster/problem.h"

namespace grey::kv {

// Problems are sampled on demand. After a longer gap, one may have ended and begun again.
inline constexpr uint64_t kMaxProblemGapMs = 300'000;

// Times are wall-clock times.
class ProblemHistory {
 public:
  void link_lost(uint32_t node, uint64_t now_ms) { link_lost_ms_.emplace(node, now_ms); }
  void link_restored(uint32_t node);
  // For a node that does not respond now: the time that stamp() will give it.
  uint64_t down_since_ms(uint32_t node, uint64_t now_ms);
  // Sets `since_ms` of all current problems, and forgets the others. A problem is identified by its
  // code and nodes, because its message and groups change while it lasts.
  void stamp(std::vector<Problem>* problems, uint64_t now_ms);

 private:
  using Onsets = std::map<std::pair<ProblemCode, uint32_t>, uint64_t>;

  void note_sample(uint64_t now_ms);
  uint64_t onset_ms(ProblemCode code, uint32_t node, uint64_t now_ms) const;

  Onsets onsets_ms_;
  std::map<uint32_t, uint64_t> link_lost_ms_;
  uint64_t sampled_ms_ = 0;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_CLUSTER_PROBLEM_HISTORY_H_
