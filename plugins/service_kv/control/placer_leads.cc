// Step 6 of the placer: who leads. It moves no data, so it is done at once and for all.
#include <algorithm>
#include <array>
#include <bit>
#include <deque>

#include "control/placer_steps.h"

namespace grey::kv {
namespace {

constexpr uint32_t kNoShard = UINT32_MAX;

struct Leads {
  // By nodes a and b: a shard that a leads and b could.
  std::array<std::array<uint32_t, kMaxMembers>, kMaxMembers> shared;

  explicit Leads(const PlacementDraft& draft) {
    for (auto& row : shared) row.fill(kNoShard);
    for (uint32_t i = 0; i < draft.shards.size(); ++i) {
      const DraftShard& shard = draft.shards[i];
      if (!shard.arrived || shard.keeps_leader) continue;
      for (const uint32_t node : shard.nodes) shared[shard.nodes.front()][node] = i;
    }
  }
};

// Hands one leadership on, from `giver` over as few others as possible to a node that leads at
// least two fewer. False: there is none.
bool pass_on(PlacementDraft* draft, uint32_t giver) {
  const Leads leads(*draft);
  std::array<uint32_t, kMaxMembers> before;
  before.fill(kNoNode);
  before[giver] = giver;
  std::deque<uint32_t> reached = {giver};
  while (!reached.empty()) {
    const uint32_t node = reached.front();
    reached.pop_front();
    if (draft->nodes[node].leads + 2 <= draft->nodes[giver].leads) {
      for (uint32_t to = node; to != giver; to = before[to]) {
        DraftShard& shard = draft->shards[leads.shared[before[to]][to]];
        shard.reason = "balancing leaders";
        draft->lead(&shard, to);
      }
      return true;
    }
    for (uint32_t next = 0; next < draft->nodes.size(); ++next) {
      if (leads.shared[node][next] == kNoShard || before[next] != kNoNode) continue;
      if (!draft->nodes[next].takes) continue;
      before[next] = node;
      reached.push_back(next);
    }
  }
  return false;
}

}  // namespace

void discount_failed_nodes(PlacementDraft* draft, NodeSet failed, uint32_t quorum) {
  for (DraftShard& shard : draft->shards) {
    if (!(shard.holds & failed)) continue;
    // A new leader could not commit its first entry, and would stop serving reads as well.
    shard.keeps_leader |= static_cast<uint32_t>(std::popcount(shard.holds & ~failed)) < quorum;
    if (!(failed & only(shard.nodes.front()))) continue;
    const auto elected = std::ranges::find_if(
        shard.nodes, [&](uint32_t node) { return draft->number(node) == shard.seen->leader; });
    if (elected != shard.nodes.end()) draft->count_as_leader(&shard, *elected);
  }
}

void even_leads(PlacementDraft* draft) {
  std::vector<uint32_t> givers;
  for (uint32_t node = 0; node < draft->nodes.size(); ++node) givers.push_back(node);
  // Each handing on brings the numbers closer together, so this ends.
  const auto leads_more = [draft](uint32_t a, uint32_t b) {
    return draft->nodes[a].leads > draft->nodes[b].leads;
  };
  bool again = true;
  while (again) {
    std::stable_sort(givers.begin(), givers.end(), leads_more);
    again = std::any_of(givers.begin(), givers.end(),
                        [draft](uint32_t giver) { return pass_on(draft, giver); });
  }
}

}  // namespace grey::kv
