#include "recovery/survivors.h"

#include <algorithm>
#include <tuple>

namespace grey::kv {
namespace {

bool has_usable_log(const SurveyedReplica& replica) {
  return replica.intact && !replica.configuration.empty();
}

bool considers_removed(const SurveyedReplica& replica, uint64_t id) {
  return id <= replica.retired &&
         std::none_of(replica.configuration.begin(), replica.configuration.end(),
                      [id](const ReplicaPlacement& member) { return member.replica_id == id; });
}

// In the half of a joint configuration that lacks the voters with the role `other_half`.
bool wins_majority(const Survivors& survivors, const SurveyedReplica& candidate,
                   ReplicaRole other_half) {
  size_t voters = 0;
  size_t votes = 0;
  for (const ReplicaPlacement& member : candidate.configuration) {
    if (member.role == ReplicaRole::learner || member.role == other_half) continue;
    ++voters;
    const SurveyedReplica* voter = survivors.on(member.node_number);
    if (voter && voter->id == member.replica_id && voter->intact && voter->last <= candidate.last) {
      ++votes;
    }
  }
  return votes > voters / 2;
}

// A leader later than the source's last entry may have committed older entries that the source has
// overwritten (figure 8 of the Raft paper). A replica that applied those cannot follow the source.
bool may_conflict(const SurveyedReplica& replica, const SurveyedReplica& source) {
  return replica.last > source.last ||
         (replica.last.term < source.last.term && replica.term > source.last.term &&
          replica.commit_index > source.commit_index);
}

}  // namespace

const SurveyedReplica* Survivors::on(uint32_t node) const {
  const auto found = std::find_if(replicas.begin(), replicas.end(),
                                  [node](const auto* each) { return each->node == node; });
  return found == replicas.end() ? nullptr : *found;
}

bool Survivors::have_quorum() const {
  return std::any_of(replicas.begin(), replicas.end(), [this](const auto* each) {
    return each->intact && each->eligible && wins_majority(*this, *each, ReplicaRole::incoming) &&
           wins_majority(*this, *each, ReplicaRole::outgoing);
  });
}

bool Survivors::settled() const {
  return std::none_of(replicas.begin(), replicas.end(), [](const auto* each) {
    return each->settling || (each->intact && each->leader != 0);
  });
}

const SurveyedReplica* Survivors::best() const {
  // Only durable properties count, so that restarting a survivor does not change the choice.
  // A corrupt engine leaves the log intact, and that log may hold the only copy of recent writes.
  const auto rank = [](const SurveyedReplica* each) {
    return std::tuple(each->last, !each->corrupt, !considers_removed(*each, each->id));
  };
  const SurveyedReplica* best = nullptr;
  const SurveyedReplica* best_intact = nullptr;
  for (const SurveyedReplica* each : replicas) {
    if (!has_usable_log(*each)) continue;
    if (!best || rank(each) > rank(best)) best = each;
    if (!each->corrupt && (!best_intact || rank(each) > rank(best_intact))) best_intact = each;
  }
  if (!best_intact || best == best_intact) return best;
  // Replicas that cannot follow are discarded, which must not happen to the last intact one.
  return std::ranges::count(followers_of(*best), best_intact) != 0 ? best : best_intact;
}

std::vector<const SurveyedReplica*> Survivors::followers_of(const SurveyedReplica& source) const {
  std::vector<const SurveyedReplica*> followers;
  for (const SurveyedReplica* each : replicas) {
    if (each == &source || !has_usable_log(*each) || may_conflict(*each, source)) continue;
    if (considers_removed(source, each->id) || considers_removed(*each, source.id)) continue;
    followers.push_back(each);
  }
  return followers;
}

bool Survivors::keeps(const SurveyedReplica& replica) const {
  const SurveyedReplica* source = best();
  if (!source) return false;
  const auto followers = followers_of(*source);
  return source == &replica || std::count(followers.begin(), followers.end(), &replica) != 0;
}

uint64_t Survivors::highest_id() const {
  uint64_t highest = 0;
  for (const SurveyedReplica* each : replicas) {
    highest = std::max({highest, each->id, each->retired});
    for (const auto& member : each->configuration) highest = std::max(highest, member.replica_id);
  }
  return highest;
}

std::vector<Survivors> survivors_by_group(const Survey& survey, uint32_t groups) {
  std::vector<Survivors> all(groups);
  for (const auto& [number, node] : survey.nodes) {
    for (const SurveyedReplica& replica : node.replicas) {
      if (replica.group < groups) all[replica.group].replicas.push_back(&replica);
    }
  }
  return all;
}

}  // namespace grey::kv
