#include "recovery/apply_step.h"

#include <algorithm>
#include <map>
#include <utility>

#include "cluster/documents.h"
#include "layout/superseded_replicas.h"
#include "recovery/control_edits.h"
#include "recovery/known_splits.h"
#include "recovery/split_remains.h"
#include "recovery/survivors.h"
#include "shard/revision.h"
#include "split/split_edits.h"

namespace grey::kv {
namespace {

struct SplitEnding {
  SplitPlanId plan;
  uint64_t seal_revision = 0;  // to commit it with, unless it is committed
  bool deletes_parent = false;
};

// `topology` includes the survivors' splits.
class StepFinder {
 public:
  StepFinder(const Topology& topology, const Survey& survey, const RecoveryPlan& plan)
      : topology_(topology),
        state_(*topology.control),
        map_(topology.map),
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
    if (!step_.blockers.empty()) return std::move(step_);
    recover_shards(accept_empty);
    if (step_.blockers.empty()) delete_parents(accept_empty);
    order_edit();
    return std::move(step_);
  }

 private:
  bool forced(uint32_t group) const {
    const SurveyedReplica* best = survivors_[group].best();
    return best && best->last.term >= term_;
  }

  Objection check() const {
    if (plan_.groups.back().group >= topology_.groups()) {
      return outdated_plan("no survivor knows " + group_name(plan_.groups.back().group));
    }
    auto planned = plan_.groups.begin();
    for (uint32_t group = 0; group < survivors_.size(); ++group) {
      const bool in_plan = planned != plan_.groups.end() && planned->group == group;
      if (in_plan && !forced(group) && !map_.is_gone(group)) {
        if (Objection changed = check_split_unchanged(*planned)) return changed;
        if (Objection changed = check_unchanged(*planned)) return changed;
      } else if (!survivors_[group].have_quorum() && needs_quorum(group)) {
        // Nodes report at different moments, so a group that is changing can briefly look so.
        return {outdated_plan(group_name(group) + " has lost its quorum since").message, true};
      }
      if (in_plan) ++planned;
    }
    return {};
  }

  bool needs_quorum(uint32_t group) const {
    if (map_.is_gone(group) || remains_.is_redundant(group)) return false;
    if (map_.phase(group) != GroupPhase::loading) return true;
    const uint32_t children = map_.children_of(map_.parent_of(group));
    return !is_unplanned_split(plan_, children, state_.splits.at(children));
  }

  // The control group's log can end a split in a way that no survivor knew. The plan stays valid
  // unless that loses more than it has reported.
  Objection check_split_unchanged(const PlannedGroup& planned) const {
    const uint32_t parent = map_.parent_of(planned.group);
    if (planned.is_loaded_by_parent() && map_.is_gone(parent) &&
        !remains_.is_complete(planned.group)) {
      return outdated_plan("the split of " + group_name(parent) + " has finished");
    }
    const bool relies_on_children =
        planned.recreate && planned.data != SplitData::own && !planned.is_loaded_by_parent();
    if (relies_on_children && map_.children_of(planned.group) == 0)
      return outdated_plan("the split of " + group_name(planned.group) + " was abandoned");
    return {};
  }

  // A survivor that learns of a split from the recovery founds its replicas of the children.
  Objection check_unchanged(const PlannedGroup& planned) const {
    const Survivors& survivors = survivors_[planned.group];
    const std::string name = group_name(planned.group);
    if (Objection unknown = check_members_known(topology_, survivors, plan_.lost)) return unknown;
    if (survivors.have_quorum()) {
      return planned.is_loaded_by_parent() ? Objection{}
                                           : outdated_plan(name + " has a quorum again");
    }
    const Member* source = state_.member_named(planned.source);
    if (!source) return outdated_plan(planned.source + " is no longer a member");
    const SurveyedReplica* best = survivors.best();
    const bool same = planned.recreate
                          ? !best || planned.is_loaded_by_parent()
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
      step_.edit = [plan = plan_, survey = survey_](ControlState* state) {
        return record_recovery(state, plan, survey);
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
      const uint32_t group = planned.group;
      if (group == kControlGroup || map_.is_gone(group)) continue;
      const bool is_forced = forced(group);
      if (!is_forced && !survivors_[group].best() && map_.children_of(group) != 0) {
        lost_parents_.push_back(group);
      } else if (!is_forced && planned.needs_accept_empty() && !accept_empty) {
        step_.skipped.push_back(group);
      } else if (is_forced || (!survivors_[group].have_quorum() && !awaits_split(group))) {
        recover(planned);
      }
    }
  }

  // The leader of a parent whose log ends before the seal would abandon children that may have
  // served. A log that reaches the seal also shows whether it was undone, so its leader decides.
  bool awaits_split(uint32_t parent) {
    if (!map_.is_live(parent) || map_.children_of(parent) == 0) return false;
    if (awaits_children(parent)) return true;
    const uint64_t seal_revision = remains_.seal_revision(parent);
    if (survivors_[parent].best()->last_revision >= seal_revision) return false;
    end_split(parent, seal_revision, false);
    return true;
  }

  bool awaits_children(uint32_t parent) {
    if (remains_.knows_children(parent)) return false;
    step_.blockers.push_back(group_name(parent) + " is waiting for the new shards of its split");
    return true;
  }

  void delete_parents(bool accept_empty) {
    for (const uint32_t parent : lost_parents_) {
      if (!awaits_children(parent)) replace_lost_parent(parent, accept_empty);
    }
    for (const auto& [children, split] : state_.splits) {
      if (split.phase == SplitPhase::committed && !survivors_[split.parent].have_quorum() &&
          remains_.is_redundant(split.parent) &&
          std::ranges::count(lost_parents_, split.parent) == 0) {
        end_split(split.parent, 0, true);
      }
    }
  }

  // Its children have all that is left. An incomplete one serves only once the parent is deleted.
  void replace_lost_parent(uint32_t parent, bool accept_empty) {
    const bool deletes = accept_empty || !remains_.has_needy_child(parent);
    const uint64_t seal_revision = remains_.seal_revision(parent);
    if (!deletes) step_.skipped.push_back(parent);
    if (seal_revision != 0 && (deletes || map_.is_live(parent))) {
      end_split(parent, seal_revision, deletes);
    } else if (deletes) {
      // Above the parent's revisions, and below the floor at which the children continue.
      const uint64_t planned_ms = state_.splits.at(map_.children_of(parent)).changed_ms;
      end_split(parent, revision_floor(planned_ms, topology_.record.revisions.lead), true);
    }
  }

  void end_split(uint32_t parent, uint64_t seal_revision, bool deletes_parent) {
    const uint32_t children = map_.children_of(parent);
    endings_.push_back(
        {{children, state_.splits.at(children).epoch}, seal_revision, deletes_parent});
    step_.blockers.push_back(group_name(parent) + " is being replaced by its new shards");
  }

  void order_edit() {
    if (empty_homes_.empty() && discarded_.empty() && endings_.empty()) return;
    step_.edit = [homes = empty_homes_, discarded = discarded_, endings = endings_,
                  revision = state_.revision, now_ms = survey_.started_ms](ControlState* state) {
      if (state->revision != revision) return false;
      for (const auto& [group, node] : homes) place_empty_replica(&state->groups[group], node);
      for (const DiscardedReplica& replica : discarded) supersede(state, replica);
      for (const SplitEnding& ending : endings) {
        commit_split(state, ending.plan, ending.seal_revision, now_ms);
        if (ending.deletes_parent) finish_split(state, ending.plan.children, now_ms);
      }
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
    const SurveyedReplica* best = survivors.best();
    const uint32_t node = best ? best->node : state_.member_named(planned.source)->number;
    const SurveyedReplica* source = survivors.on(node);
    const std::string problem = source && !source->problem.empty() ? ": " + source->problem : "";
    step_.blockers.push_back(name + " is waiting for its replica on " + topology_.node_id(node) +
                             problem);
    if (planned.is_loaded_by_parent() && !survivors.settled()) return;
    if (!best && !prepare_empty_replica(planned.group, node)) return;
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
  const ShardMap& map_;
  const Survey& survey_;
  const RecoveryPlan& plan_;
  const uint64_t term_;  // the first of the plan's epoch
  const std::vector<Survivors> survivors_;
  const SplitRemains remains_{map_, survivors_};
  std::vector<uint32_t> lost_parents_;  // without a usable replica; they are never recreated
  std::vector<SplitEnding> endings_;
  std::map<uint32_t, uint32_t> empty_homes_;  // nodes by group
  std::vector<DiscardedReplica> discarded_;   // not yet in the control state
  ApplyStep step_;
};

}  // namespace

ApplyStep next_apply_step(const Topology& topology, const Survey& survey, const RecoveryPlan& plan,
                          bool accept_empty) {
  ApplyStep refusal;
  std::shared_ptr<const Topology> merged;
  if (plan.cluster_id != uuid_text(topology.record.cluster_id)) {
    refusal.objection = {"the plan was made for another cluster; check --endpoint"};
  } else if (topology.control->cluster.epoch >= plan.epoch &&
             !is_latest_recovery(*topology.control, plan)) {
    refusal.objection = outdated_plan("another plan was applied since");
  }
  if (!refusal.objection) refusal.objection = check_attendance(topology, survey, plan.lost);
  if (!refusal.objection) refusal.objection = merge_topology(topology, survey, plan, &merged);
  return refusal.objection ? refusal : StepFinder(*merged, survey, plan).find(accept_empty);
}

}  // namespace grey::kv
