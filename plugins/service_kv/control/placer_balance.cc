// Steps 4 and 5 of the placer: equally many replicas, then equally many bytes.
#include <algorithm>
#include <cstdlib>
#include <optional>

#include "control/placer_steps.h"

namespace grey::kv {
namespace {

// Shards are exchanged once nodes differ by more than the first part of their mean, until they
// differ by less than the second: between the two nothing happens, however sizes drift.
constexpr uint64_t kUnevenPercent = 15;
constexpr uint64_t kEvenPercent = 5;
// No disk notices less.
constexpr uint64_t kWorthMoving = 256 << 20;
// What one copied byte costs, in bytes by which a gap closes.
constexpr double kCostOfCopy = 0.1;
// So many of the fullest and of the emptiest nodes are tried with one another.
constexpr size_t kTriedNodes = 5;

bool movable(const DraftShard& shard) {
  return shard.arrived && !shard.moves && !shard.splits;
}

bool may_move(const PlacementDraft& draft, const DraftShard& shard, uint32_t from, uint32_t to) {
  return draft.can_take(shard, to) && draft.crowding(shard, from, to) <= draft.crowding(shard);
}

template <typename Less>
std::vector<uint32_t> takers(const PlacementDraft& draft, Less less) {
  std::vector<uint32_t> nodes;
  for (uint32_t node = 0; node < draft.nodes.size(); ++node) {
    if (draft.nodes[node].takes) nodes.push_back(node);
  }
  std::stable_sort(nodes.begin(), nodes.end(), [&draft, less](uint32_t a, uint32_t b) {
    return less(draft.nodes[a], draft.nodes[b]);
  });
  return nodes;
}

// The shard that the fuller node gives to the emptier one, so that their bytes approach each other,
// too: one of the size by which the replicas that it has more exceed what the other has.
DraftShard* best_gift(PlacementDraft* draft, uint32_t full, uint32_t empty) {
  const DraftNode& giver = draft->nodes[full];
  const DraftNode& taker = draft->nodes[empty];
  const int64_t more = static_cast<int64_t>(giver.bytes) - static_cast<int64_t>(taker.bytes);
  const int64_t wanted = std::max<int64_t>(0, more) / (giver.replicas - taker.replicas);
  DraftShard* best = nullptr;
  int64_t best_miss = 0;
  for (DraftShard& shard : draft->shards) {
    if (!(shard.holds & only(full)) || (shard.holds & only(empty)) || !movable(shard)) continue;
    const int64_t miss = std::abs(static_cast<int64_t>(shard.bytes) - wanted);
    if (best && miss >= best_miss) continue;
    if (!may_move(*draft, shard, full, empty)) continue;
    best = &shard;
    best_miss = miss;
  }
  return best;
}

// One replica from a fuller node to one with at least two fewer. False: there is none.
bool even_one(PlacementDraft* draft) {
  const std::vector<uint32_t> nodes =
      takers(*draft, [](const auto& a, const auto& b) { return a.replicas < b.replicas; });
  for (auto full = nodes.rbegin(); full != nodes.rend(); ++full) {
    for (const uint32_t empty : nodes) {
      if (draft->nodes[*full].replicas < draft->nodes[empty].replicas + 2) break;
      DraftShard* shard = best_gift(draft, *full, empty);
      if (!shard) continue;
      draft->move(shard, *full, empty, MoveReason::replicas);
      return true;
    }
  }
  return false;
}

struct Exchange {
  DraftShard* given = nullptr;  // by the fuller node
  DraftShard* taken = nullptr;
  double worth = 0;  // bytes by which the gap closes, less what the copies cost
};

class Exchanges {
 public:
  Exchanges(PlacementDraft* draft, uint32_t full, uint32_t empty)
      : draft_(draft), full_(full), empty_(empty) {
    for (DraftShard& shard : draft->shards) {
      if (!movable(shard) || draft->memory().moved_lately(shard.group)) continue;
      const bool on_full = shard.holds & only(full);
      const bool on_empty = shard.holds & only(empty);
      if (on_full && !on_empty) given_.push_back(&shard);
      if (on_empty && !on_full) taken_.push_back(&shard);
    }
    std::stable_sort(taken_.begin(), taken_.end(),
                     [](const auto* a, const auto* b) { return a->bytes < b->bytes; });
  }

  Exchange best() {
    const uint64_t half = (draft_->nodes[full_].bytes - draft_->nodes[empty_].bytes) / 2;
    for (DraftShard* given : given_) {
      if (given->bytes == 0) continue;
      const uint64_t ideal = given->bytes - std::min(given->bytes, half);
      const auto above =
          std::lower_bound(taken_.begin(), taken_.end(), ideal,
                           [](const auto* shard, uint64_t bytes) { return shard->bytes < bytes; });
      if (above != taken_.end()) weigh(given, *above, 2 * half);
      if (above != taken_.begin()) weigh(given, *std::prev(above), 2 * half);
    }
    return best_;
  }

 private:
  void weigh(DraftShard* given, DraftShard* taken, uint64_t gap) {
    if (taken->bytes >= given->bytes) return;
    const uint64_t moved = given->bytes - taken->bytes;
    if (moved >= gap) return;
    const uint64_t gain = std::min(moved, gap - moved);
    const double worth =
        static_cast<double>(gain) - kCostOfCopy * static_cast<double>(given->bytes + taken->bytes);
    if (worth <= best_.worth) return;
    if (may_move(*draft_, *given, full_, empty_) && may_move(*draft_, *taken, empty_, full_)) {
      best_ = {given, taken, worth};
    }
  }

  PlacementDraft* draft_;
  const uint32_t full_;
  const uint32_t empty_;
  std::vector<DraftShard*> given_;
  std::vector<DraftShard*> taken_;  // by bytes
  Exchange best_;
};

// False: none is worth it.
bool exchange_one(PlacementDraft* draft, const std::vector<uint32_t>& nodes, uint64_t least_gap) {
  const size_t tried = std::min(kTriedNodes, nodes.size());
  for (size_t i = 0; i < tried; ++i) {
    const uint32_t full = nodes[nodes.size() - 1 - i];
    for (size_t k = 0; k < tried; ++k) {
      const uint32_t empty = nodes[k];
      if (draft->nodes[full].bytes <= draft->nodes[empty].bytes + least_gap) break;
      const Exchange found = Exchanges(draft, full, empty).best();
      if (!found.given) continue;
      draft->move(found.given, full, empty, MoveReason::bytes);
      draft->move(found.taken, empty, full, MoveReason::bytes);
      return true;
    }
  }
  return false;
}

}  // namespace

void even_replicas(PlacementDraft* draft) {
  while (even_one(draft)) {
  }
}

void even_bytes(PlacementDraft* draft, bool* evening) {
  uint32_t exchanges = 0;
  // More than can be under way at the same time need not be found.
  while (exchanges < draft->nodes.size()) {
    const std::vector<uint32_t> nodes =
        takers(*draft, [](const auto& a, const auto& b) { return a.bytes < b.bytes; });
    if (nodes.size() < 2) return;
    uint64_t sum = 0;
    for (const uint32_t node : nodes) sum += draft->nodes[node].bytes;
    const uint64_t percent = sum / nodes.size() / 100;
    const uint64_t gap = draft->nodes[nodes.back()].bytes - draft->nodes[nodes.front()].bytes;
    const uint64_t even = std::max(percent * kEvenPercent, kWorthMoving);
    const uint64_t allowed = *evening ? even : std::max(percent * kUnevenPercent, kWorthMoving);
    if (gap <= allowed || !exchange_one(draft, nodes, even)) break;
    *evening = true;
    ++exchanges;
  }
  // What is only planned may wait for long, and the next look has to go on with it.
  if (exchanges == 0) *evening = false;
}

}  // namespace grey::kv
