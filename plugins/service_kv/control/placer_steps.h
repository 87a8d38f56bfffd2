// The placer's steps, each on what the one before has left. They are the placer's own.
#ifndef GREY_SERVICE_KV_PLACER_STEPS_H_
#define GREY_SERVICE_KV_PLACER_STEPS_H_

#include <vector>

#include "control/placement_draft.h"
#include "control/placer.h"

namespace grey::kv {

// 1 to 3, in placer_repair.cc.
void empty_leaving_nodes(PlacementDraft* draft, std::vector<Blocker>* blockers);
void reach_factor(PlacementDraft* draft, std::vector<Blocker>* blockers);
void spread_over_zones(PlacementDraft* draft, std::vector<Blocker>* blockers);

// 4 to 6, in placer_balance.cc and placer_leads.cc. `evening`: see PlacerMemory::evening_bytes.
void even_replicas(PlacementDraft* draft);
void even_bytes(PlacementDraft* draft, bool* evening);
void even_leads(PlacementDraft* draft);

// Prepares even_leads() for balancing among the survivors. `quorum` is the largest configured
// quorum, or 0 for a majority.
void discount_failed_nodes(PlacementDraft* draft, NodeSet failed, uint32_t quorum);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_PLACER_STEPS_H_
