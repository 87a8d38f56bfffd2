#include "versioned/watch_groups.h"

#include <utility>

namespace grey::kv {

void WatchGroup::add(Follower* follower) {
  follower->group = this;
  members.emplace(follower->number, follower);
  previous_wanted += follower->wants_previous ? 1 : 0;
}

void WatchGroup::remove(Follower* follower) {
  follower->after = follower->position();
  follower->group = nullptr;
  members.erase(follower->number);
  previous_wanted -= follower->wants_previous ? 1 : 0;
}

void WatchGroup::absorb(WatchGroup* other) {
  for (const auto& [number, follower] : other->members) {
    follower->after = follower->position();
    follower->group = this;
  }
  members.merge(other->members);
  previous_wanted += std::exchange(other->previous_wanted, 0);
}

void LaggingGroups::add(Follower* follower, bool is_held) {
  std::unique_ptr<WatchGroup>& group = groups_[follower->after];
  if (!group) {
    group = std::make_unique<WatchGroup>(
        WatchGroup{.position = follower->after, .is_held = true, .turn = ++turns_});
  }
  group->is_held = group->is_held && is_held;
  group->add(follower);
}

void LaggingGroups::remove(Follower* follower) {
  WatchGroup* group = follower->group;
  group->remove(follower);
  const auto found = groups_.find(group->position);
  if (found != groups_.end() && found->second->members.empty()) groups_.erase(found);
}

void LaggingGroups::release() {
  for (const auto& [position, group] : groups_) group->is_held = false;
}

const WatchGroup* LaggingGroups::next() {
  constexpr uint64_t kReadsPerFairTurn = 4;
  const bool is_fair_turn = (reads_ + 1) % kReadsPerFairTurn == 0;
  WatchGroup* chosen = nullptr;
  for (const auto& [position, group] : groups_) {
    if (group->is_held) continue;
    if (!chosen || group->turn < chosen->turn) chosen = group.get();
    if (!is_fair_turn) break;
  }
  if (!chosen) return nullptr;
  ++reads_;
  chosen->turn = ++turns_;
  return chosen;
}

LaggingGroups::Groups LaggingGroups::take(int64_t from, int64_t end) {
  Groups taken;
  for (auto each = groups_.lower_bound(from); each != groups_.end() && each->first < end;) {
    taken.push_back(std::move(each->second));
    each = groups_.erase(each);
  }
  return taken;
}

// The largest group stays, so that a watch rarely moves.
void LaggingGroups::put_back(Groups groups, int64_t position) {
  std::erase_if(groups, [](const auto& group) { return group->members.empty(); });
  if (groups.empty()) return;
  std::unique_ptr<WatchGroup>& joined = groups_[position];
  for (std::unique_ptr<WatchGroup>& group : groups) {
    group->position = position;
    if (!joined || joined->members.size() < group->members.size()) std::swap(joined, group);
    if (group) joined->absorb(group.get());
  }
  joined->is_held = false;
  joined->turn = ++turns_;
}

}  // namespace grey::kv
