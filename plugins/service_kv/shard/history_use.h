// When the areas of a shard's history were last read. Only the leader serves reads, so only it can
// tell which areas have no watch. It writes that into area commands, and replicas act on those.
#ifndef GREY_SERVICE_KV_HISTORY_USE_H_
#define GREY_SERVICE_KV_HISTORY_USE_H_

#include <cstdint>
#include <vector>

#include "shard/history_table.h"

namespace grey::kv {

// Not replicated.
class HistoryUse {
 public:
  // A node reads each area that it watches well within this time, even for a paused watch.
  static constexpr uint64_t kUnusedAfterNs = 10'000'000'000;

  // Another leader may have served any area until a new term began.
  void observe_term(uint64_t term, uint64_t now_ns);
  void mark(const Area& area, uint64_t now_ns);
  // The `created` positions of the unused areas with a prefix, the longest unused first.
  std::vector<HistoryPosition> unused(const HistoryTable& table, uint64_t now_ns) const;

 private:
  uint64_t used_ns(const Area& area) const;

  uint64_t term_ = 0;
  uint64_t term_began_ns_ = 0;
  std::vector<uint64_t> marked_ns_;  // by area number
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_HISTORY_USE_H_
