#include "recovery/apply_step.h"

#include <algorithm>
#include <map>
#include <utility>

#include "cluster/documents.h"
#include "layout/superseded_replicas.h"
#include "recovery/control_edits.h"
#include "recovery/survivors.h"
#include "shard/revision.h"

namespace grey::kv {
namespace {

Objection outdated_plan(const std::string& why) {
  return {"the plan is outdated: " + why + "; make a new one with greyctl recover plan"};
}

class StepFinder {
 public:
  StepFinder(const Topology& topology, const Survey& survey, const RecoveryPlan& plan)
      : topology_(topology),
        state_(*topology.control),
        survey_(survey),
        plan_(plan),
        term_(first_term_of(plan.epoch)),
        survivors_(survivors_by_group(survey, topology.groups())) {}

  ApplyStep find(bool accept_empty) {
    step_.objection = check();
    if (step_.objection) return std::move(step_);
    if (plan_.groups.front().group == kControlGroup) recover(plan_.groups.front());
    replace_discarded_control_replicas();
    if (step_.blockers.empty()) expel_lost_members();
    if (step_.blockers.empty()) recover_shards(accept_empty);
    return std::move(step_);
  }

 private:
  bool forced(uint32_t group) const {
    const SurveyedReplica* best = survivors_[group].best();
    return best && best->last.term >= term_;
  }

  Objection check() const {
    if (plan_.cluster_id != uuid_text(topology_.record.cluster_id) ||
        plan_.groups.back().group >= topology_.groups()) {
      return {"the plan was made for another cluster; check --endpoint"};
    }
    if (state_.cluster.epoch >= plan_.epoch && !is_latest_recovery(state_, plan_)) {
      return outdated_plan("another plan was applied since");
    }
    if (Objection absent = check_attendance(topology_, survey_, plan_.lost)) return absent;
    auto planned = plan_.groups.begin();
    for (uint32_t group = 0; group < survivors_.size(); ++group) {
      const bool in_plan = planned != plan_.groups.end() && planned->group == group;
      if (in_plan && !forced(group)) {
        if (Objection changed = check_unchanged(*planned)) return changed;
      } else if (!survivors_[group].have_quorum()) {
        // Nodes report at different moments, so a group that is changing can briefly look so.
        return {outdated_plan(group_name(group) + " has lost its quorum since").message, true};
      }
      if (in_plan) ++planned;
    }
    return {};
  }

  Objection check_unchanged(const PlannedGroup& planned) const {
    const Survivors& survivors = survivors_[planned.group];
    const std::string name = group_name(planned.group);
    if (Objection unknown = check_members_known(topology_, survivors)) return unknown;
    if (survivors.have_quorum()) return outdated_plan(name + " has a quorum again");
    const Member* source = state_.member_named(planned.source);
    if (!source) return outdated_plan(planned.source + " is no longer a member");
    const SurveyedReplica* best = survivors.best();
    const bool same = planned.recreate
                          ? !best
                          : best && best->node == source->number && best->last == planned.last;
    return same ? Objection{} : outdated_plan("the replicas of " + name + " have changed");
  }

  void replace_discarded_control_replicas() {
    const Survivors& survivors = survivors_[kControlGroup];
    const SurveyedReplica* best = survivors.best();
    if (!best || !best->configuration_committed) return;
    for (const ReplicaPlacement& member : best->configuration) {
      const SurveyedReplica* old = survivors.on(member.node_number);
      if (old && old->id < member.replica_id && old->id <= best->retired) {
        step_.orders[member.node_number].control_replica = member.replica_id;
      }
    }
  }

  void expel_lost_members() {
    if (!is_latest_recovery(state_, plan_)) {
      std::vector<uint64_t> ids;
      ids.reserve(survivors_.size());
      for (const Survivors& each : survivors_) ids.push_back(each.highest_id());
      step_.edit = [plan = plan_, ids, now_ms = survey_.started_ms](ControlState* state) {
        return record_recovery(state, plan, ids, now_ms);
      };
    }
    for (const auto& [number, node] : survey_.nodes) {
      if (node.epoch >= plan_.epoch) continue;
      step_.blockers.push_back(std::string(topology_.node_id(number)) +
                               " has not yet recorded the removal of the lost nodes");
    }
  }

  void recover_shards(bool accept_empty) {
    for (const PlannedGroup& planned : plan_.groups) {
      if (planned.recreate && !accept_empty && !forced(planned.group)) {
        step_.skipped.push_back(planned.group);
      } else if (planned.group != kControlGroup) {
        recover(planned);
      }
    }
    if (empty_homes_.empty() && discarded_.empty()) return;
    step_.edit = [homes = empty_homes_, discarded = discarded_,
                  revision = state_.revision](ControlState* state) {
      if (state->revision != revision) return false;
      for (const auto& [group, node] : homes) place_empty_replica(&state->groups[group], node);
      for (const DiscardedReplica& replica : discarded) supersede(state, replica);
      return true;
    };
  }

  void recover(const PlannedGroup& planned) {
    const std::string name = group_name(planned.group);
    if (forced(planned.group)) {
      if (!serves(planned.group)) step_.blockers.push_back(name + " is electing a leader");
      return;
    }
    const Survivors& survivors = survivors_[planned.group];
    const uint32_t node = state_.member_named(planned.source)->number;
    const SurveyedReplica* source = survivors.on(node);
    const std::string problem = source && !source->problem.empty() ? ": " + source->problem : "";
    step_.blockers.push_back(name + " is waiting for its replica on " + planned.source + problem);
    if (planned.recreate && !prepare_empty_replica(planned.group, node)) return;
    if (survivors.settled() && supersede_failed_replicas(*source)) order_takeover(*source);
  }

  // If their disks work again, they could elect a leader among themselves and continue the old
  // history. Returns true once their nodes have stored a control state that forbids it.
  bool supersede_failed_replicas(const SurveyedReplica& source) {
    // A node cannot record the epoch before it has replaced its control replica, and no shard is
    // forced until then.
    if (source.group == kControlGroup) return true;
    const Survivors& survivors = survivors_[source.group];
    bool stored = true;
    for (const SurveyedReplica* each : survivors.replicas) {
      if (each == &source) continue;
      const bool has_failed = !each->intact && !each->problem.empty();
      const DiscardedReplica replica{each->node, source.group, survivors.highest_id()};
      if (has_failed && !is_superseded(state_, replica)) {
        discarded_.push_back(replica);
        stored = false;
      } else if (may_reopen(*each)) {
        step_.blockers.push_back(std::string(topology_.node_id(each->node)) +
                                 " has not yet stored that its replica of " +
                                 group_name(each->group) +
                                 " is discarded; if its disk has failed, stop it and make a plan "
                                 "that names it in --lost");
        stored = false;
      }
    }
    return stored;
  }

  bool may_reopen(const SurveyedReplica& discarded) const {
    if (survey_.nodes.at(discarded.node).level < kDurableDiscardLevel) return false;  // unknown
    return std::max(discarded.id, discarded.durable_lowest_id) <
           lowest_valid_replica(state_, discarded.node, discarded.group);
  }

  // Returns true once the node has opened the replica.
  bool prepare_empty_replica(uint32_t group, uint32_t node) {
    const GroupTarget& target = state_.groups[group];
    const ReplicaPlacement* wanted = target.replicas.size() == 1 ? target.on(node) : nullptr;
    const SurveyedReplica* open = survivors_[group].on(node);
    const bool is_open = wanted && open && open->id == wanted->replica_id;
    const bool has_unusable_data = is_open && !open->configuration.empty();
    if (!wanted || has_unusable_data) empty_homes_[group] = node;
    return is_open && !has_unusable_data;
  }

  void order_takeover(const SurveyedReplica& source) {
    const Survivors& survivors = survivors_[source.group];
    const bool to_floor = uses_revision_floor(topology_, survey_);
    ForceOrder order{.group = source.group,
                     .term = to_floor ? floor_term_of(plan_.epoch) : term_,
                     .last = source.last,
                     .retired = survivors.highest_id(),
                     .replicas = {{source.id, source.node, ReplicaRole::voter}}};
    for (const SurveyedReplica* each : survivors.followers_of(source)) {
      order.replicas.push_back({each->id, each->node, ReplicaRole::learner});
    }
    step_.orders[source.node].forces.push_back(std::move(order));
  }

  // It has a leader that requests can find: other nodes route them by the group's target.
  bool serves(uint32_t group) const {
    const auto& replicas = survivors_[group].replicas;
    return std::any_of(replicas.begin(), replicas.end(), [&](const SurveyedReplica* each) {
      return each->leader != 0 && each->last.term >= term_ && each->configuration_committed &&
             (group == kControlGroup || state_.groups[group].on(each->node));
    });
  }

  const Topology& topology_;
  const ControlState& state_;
  const Survey& survey_;
  const RecoveryPlan& plan_;
  const uint64_t term_;  // the first of the plan's epoch
  const std::vector<Survivors> survivors_;
  std::map<uint32_t, uint32_t> empty_homes_;  // nodes by group
  std::vector<DiscardedReplica> discarded_;   // not yet in the control state
  ApplyStep step_;
};

}  // namespace

ApplyStep next_apply_step(const Topology& topology, const Survey& survey, const RecoveryPlan& plan,
                          bool accept_empty) {
  return StepFinder(topology, survey, plan).find(accept_empty);
}

}  // namespace grey::kv
