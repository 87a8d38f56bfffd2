#include "members_judge.h"

#include <algorithm>

#include "grey/glue/mark.h"
#include "shard/revision.h"
#include "split/split_job.h"

namespace grey::sim {
namespace {

std::string name_of(uint32_t group, uint64_t id) {
  return "group " + std::to_string(group) + ", replica " + std::to_string(id);
}

std::string name_of(const kv::Member& member) {
  return "member " + std::to_string(member.number) + " (" + member.node_id + ")";
}

}  // namespace

std::string MembersJudge::text_of(const Places& places) {
  std::string text;
  for (const auto& [id, place] : places) {
    text += " " + std::to_string(place.node) + " (replica " + std::to_string(id) +
            (place.role == ReplicaRole::learner ? ", learner)" : ")");
  }
  return text;
}

void MembersJudge::fail(std::string sentence) {
  if (verdict_.empty()) verdict_ = std::move(sentence);
}

void MembersJudge::control_applied(AppliedState position, ByteView command, uint64_t now_ns) {
  const uint64_t index = position.index;
  if (index <= control_index_) return;
  // A group that regains its quorum before the plan is applied loses nothing.
  std::erase_if(undone_, [position](const auto& each) {
    return kv::epoch_of(each.first.term) != kv::epoch_of(position.term);
  });
  while (!undone_.empty() && undone_.front().first.index < index) {
    const auto [earlier, bytes] = std::move(undone_.front());
    undone_.erase(undone_.begin());
    control_applied(earlier, view_of(bytes), now_ns);
  }
  control_index_ = index;
  const kv::ControlState before = replay_.state();
  if (!replay_.apply(position, command)) return;
  changed_ns_ = now_ns;
  if (!replay_.problem().empty()) return fail(replay_.problem());
  if (state().revision == 0) return;
  check_plans(before);
  update_map();
  check_change(before);
  std::set<uint32_t>& belonging = belonging_[index];
  for (const auto& [number, member] : state().members) {
    if (member.belongs()) belonging.insert(number);
  }
}

// A group that is gone has no configuration, whatever its last replicas still report.
void MembersJudge::update_map() {
  map_ = state().revision != 0 ? state().shard_map() : kv::ShardMap();
  for (const uint32_t group : map_.live()) served_slots_[group] = map_.slots(group);
  for (auto& [group, watched] : groups_) {
    if (map_.is_gone(group)) watched.places.clear();
  }
}

// Only accept_loss() removes a plan. It returns if a survivor knows it; otherwise a split of a
// later epoch may take its numbers.
void MembersJudge::check_plans(const kv::ControlState& before) {
  for (const auto& [children, split] : state().splits) {
    const kv::Split old = std::exchange(plans_.try_emplace(children, split).first->second, split);
    if (old.epoch == split.epoch && old.parent == split.parent) continue;
    if (before.splits.contains(children) || split.epoch <= old.epoch) {
      return fail("group " + std::to_string(children) + " is allocated twice");
    }
    GREY_MARK("split: sim: the numbers of a lost plan are used again");
    for (const uint32_t group : {children, children + 1}) {
      groups_.erase(group);
      served_slots_.erase(group);
      std::erase_if(false_founders_, [group](const auto& each) { return each.first == group; });
      if (on_reuse) on_reuse(group);
    }
  }
}

kv::SlotRange MembersJudge::served_slots(uint32_t group) const {
  const auto found = served_slots_.find(group);
  return found == served_slots_.end() ? kv::SlotRange{} : found->second;
}

void MembersJudge::accept_loss(uint32_t group, uint64_t index) {
  Watched& forced = groups_[group];
  forced.recovered = forced.may_force = true;
  if (group != 0) return;
  const ControlReplay::Entries undone = replay_.rewind(index);
  undone_.insert(undone_.begin(), undone.begin(), undone.end());
  update_map();
  control_index_ = std::min(control_index_, index);
  belonging_.erase(belonging_.upper_bound(index), belonging_.end());
  for (auto& [number, watched] : groups_) {
    watched.recovered = true;
    watched.targets.clear();
  }
  if (state().revision != 0) check_change(state());
}

bool MembersJudge::all_have_left(const std::set<uint32_t>& members) const {
  return !members.empty() && std::ranges::none_of(members, [this](uint32_t number) {
    const kv::Member* member = state().member(number);
    return member && member->belongs();
  });
}

std::set<uint32_t> MembersJudge::known_to(uint32_t number) const {
  const auto control = groups_.find(0);
  if (control == groups_.end() || belonging_.empty()) return {};
  for (const auto& [id, place] : control->second.places) {
    const auto applied = control_applied_.find(id);
    if (place.node != number || applied == control_applied_.end()) continue;
    const auto behind = belonging_.upper_bound(applied->second);
    // Before the first one there were the founders, whom it has, too.
    std::set<uint32_t> known = (behind == belonging_.begin() ? behind : std::prev(behind))->second;
    known.erase(number);
    return known;
  }
  return {};
}

void MembersJudge::check_change(const kv::ControlState& before) {
  const std::string wrong = kv::check_control_state(state());
  if (!wrong.empty()) fail("the control state is nonsense: " + wrong);
  for (const auto& [number, member] : before.members) {
    const kv::Member* now = state().member(number);
    if (!now) return fail(name_of(member) + " was forgotten");
    if (now->instance != member.instance) fail(name_of(member) + " has another data directory");
    if (!member.belongs() && now->belongs()) fail(name_of(member) + " came back");
  }
  for (uint32_t group = 0; group < state().groups.size(); ++group) {
    const kv::GroupTarget& now = state().groups[group];
    kv::GroupTarget was = group < before.groups.size() ? before.groups[group] : kv::GroupTarget();
    // Nodes delete a group by opening its next replica id, which a recovery then reserves.
    if (map_.is_gone(group) && state().cluster.epoch > before.cluster.epoch &&
        now.next_replica_id == was.next_replica_id + 1) {
      ++was.next_replica_id;
    }
    check_target(group, was, now);
    Places& places = groups_[group].targets[now.generation];
    places.clear();
    for (const ReplicaPlacement& replica : now.replicas) {
      places[replica.replica_id] = {replica.node_number, replica.role};
    }
  }
}

void MembersJudge::check_target(uint32_t group, const kv::GroupTarget& before,
                                const kv::GroupTarget& now) {
  const std::string name = "group " + std::to_string(group);
  if (now.generation < before.generation || now.next_replica_id < before.next_replica_id) {
    fail(name + ": its target went back");
  }
  kv::GroupTarget unchanged = before;
  // Recovery reserves the replica ids that survivors know from lost control entries.
  if (groups_[group].recovered) unchanged.next_replica_id = now.next_replica_id;
  if (now.generation == before.generation && !(now == unchanged)) {
    fail(name + ": its target changed without another generation");
  }
  if (groups_[group].recovered) return;
  for (const ReplicaPlacement& replica : now.replicas) {
    const auto known = groups_[group].nodes.find(replica.replica_id);
    if (known != groups_[group].nodes.end() && known->second != replica.node_number) {
      fail(name_of(group, replica.replica_id) + " was on another node before");
    }
    groups_[group].nodes[replica.replica_id] = replica.node_number;
  }
}

void MembersJudge::observed(uint32_t group, uint64_t replica_id, const GroupStatus& status,
                            const std::vector<ReplicaStatus>& replicas) {
  if (status.role == GroupRole::failed || map_.is_gone(group)) return;
  // Where damage took its log it does not know better, and does not vote.
  const bool votes = *status.problem == '\0' && status.role != GroupRole::removed;
  if (votes && false_founders_.contains({group, replica_id})) {
    fail(name_of(group, replica_id) +
         " is opened as one of the first, and does not belong to the group");
  }
  if (group == 0) control_applied_[replica_id] = status.applied_index;
  Watched& watched = groups_[group];
  if (kv::epoch_of(status.term) != 0 && !watched.may_force) {
    fail(name_of(group, replica_id) + " was forced without a confirmed recovery plan");
  }
  // After a recovery, indexes are comparable only within the latest leader's log.
  if (watched.may_force) {
    if (status.role != GroupRole::leader || status.term < watched.leader_term) return;
    watched.leader_term = status.term;
    watched.index = watched.seen = 0;
  }
  uint64_t& filled = watched.filled[replica_id];
  filled = std::max(filled, status.last_index);
  if (status.role == GroupRole::leader) {
    // What a replica has acknowledged it has, whenever it is looked at next.
    for (const ReplicaStatus& replica : replicas) {
      uint64_t& known = watched.filled[replica.replica_id];
      known = std::max(known, replica.match_index);
    }
  }
  watched.seen = std::max(watched.seen, status.configuration_index);
  if (status.joint != 0 || status.configuration_committed == 0 || replicas.empty()) return;
  if (status.configuration_index <= watched.index && !watched.places.empty()) return;
  Places places;
  for (const ReplicaStatus& replica : replicas) {
    places[replica.replica_id] = {replica.node_number, replica.role};
  }
  take(group, status.configuration_index, std::move(places));
}

bool MembersJudge::is_given_up(uint32_t node) const {
  const kv::Member* member = state().member(node);
  return member && !member->belongs();
}

// The first generation, of those that may have been acted on, that wants such a change; 0: none.
uint64_t MembersJudge::reason_for(const Watched& watched, uint64_t id, const Place* was,
                                  const Place* becomes) const {
  for (auto next = watched.targets.lower_bound(watched.acted); next != watched.targets.end();
       ++next) {
    const auto found = next->second.find(id);
    const Place* wanted = found == next->second.end() ? nullptr : &found->second;
    const bool prepares = !was && becomes && becomes->role == ReplicaRole::learner && wanted;
    const bool same = wanted && becomes ? wanted->role == becomes->role : !wanted && !becomes;
    if (prepares || same) return next->first;
  }
  return 0;
}

// Another configuration is committed. Some between the last one and this may not have been seen.
void MembersJudge::take(uint32_t group, uint64_t index, Places places) {
  Watched& watched = groups_[group];
  watched.index = index;
  if (watched.places == places) return;
  if (watched.recovered) {
    watched.places = std::move(places);
    return;
  }
  const bool first = watched.places.empty();
  uint64_t acted = watched.acted;
  const auto judge = [&](uint64_t id, const Place* was, const Place* becomes) {
    const uint32_t node = (becomes ? becomes : was)->node;
    if (first || is_given_up(node) || (was && becomes && *was == *becomes)) return;
    const uint64_t reason = reason_for(watched, id, was, becomes);
    if (reason == 0) {
      fail(name_of(group, id) + (becomes ? " has another part than" : " left, unlike what") +
           " any target since generation " + std::to_string(watched.acted) +
           " wants: its group went back to an older one");
    }
    acted = std::max(acted, reason);
  };
  for (const auto& [id, place] : places) {
    if (watched.gone.contains(id)) fail(name_of(group, id) + " had left its group and is back");
    const auto [known, fresh] = watched.nodes.emplace(id, place.node);
    if (known->second != place.node) fail(name_of(group, id) + " is on two nodes");
    const auto was = watched.places.find(id);
    const bool voted = was != watched.places.end() && was->second.role == ReplicaRole::voter;
    if (!first && !voted && place.role == ReplicaRole::voter && watched.filled[id] == 0) {
      fail(name_of(group, id) + " votes and has no data");
    }
    judge(id, was == watched.places.end() ? nullptr : &was->second, &place);
  }
  for (const auto& [id, place] : watched.places) {
    if (places.contains(id)) continue;
    watched.gone.insert(id);
    judge(id, &place, nullptr);
  }
  watched.acted = acted;
  watched.places = std::move(places);
  if (!first) GREY_MARK("sim: the service changes the replicas of a group");
}

void MembersJudge::opened(const GroupOptions& options, uint64_t known, ReplicaLog left) {
  const Watched& watched = groups_[options.group];
  if (watched.recovered || map_.is_gone(options.group)) return;
  const bool replaces = left == ReplicaLog::kept && known != options.replica_id;
  // During a change, the configuration that removed it may have committed unobserved.
  const bool is_member = watched.seen <= watched.index && watched.places.contains(known);
  if (replaces && (options.replica_id < known || is_member)) {
    fail(name_of(options.group, options.replica_id) + " is opened in place of " +
         std::to_string(known) + ", which its group has not removed");
  }
  const bool begun = !watched.places.empty() && !watched.places.contains(options.replica_id);
  const auto founder = std::make_pair(options.group, options.replica_id);
  // A node that catches up with the control log founds a child late, like any lagging replica.
  const auto first = watched.targets.find(1);
  const bool is_late = map_.parent_of(options.group) != 0 && left == ReplicaLog::none &&
                       first != watched.targets.end() && first->second.contains(options.replica_id);
  if (left != ReplicaLog::kept && options.replica_count != 0 && begun && !is_late) {
    false_founders_.insert(founder);
  } else {
    false_founders_.erase(founder);
  }
}

void MembersJudge::dropped(uint32_t group, uint64_t replica_id, ReplicaLog left) {
  const Watched& watched = groups_[group];
  if (watched.recovered || watched.gone.contains(replica_id) || map_.is_gone(group)) return;
  const auto filled = watched.filled.find(replica_id);
  const bool holds = filled != watched.filled.end() && filled->second != 0;
  if (left == ReplicaLog::kept && holds) {
    fail(name_of(group, replica_id) + " is deleted, and its group has not given it up");
  }
}

// Not of the control group: whoever is removed reads that in its replica of it.
void MembersJudge::check_members() {
  for (const auto& [group, watched] : groups_) {
    // Amid a change the latest committed configuration may be one that was never seen.
    if (group == 0 || watched.recovered || watched.seen > watched.index) continue;
    for (const auto& [id, place] : watched.places) {
      const kv::Member* member = state().member(place.node);
      if (member && member->state == kv::MemberPhase::removed) {
        fail(name_of(*member) + " was called removed and still has a replica of group " +
             std::to_string(group));
      }
    }
  }
}

std::map<uint64_t, uint32_t> MembersJudge::replicas_of(uint32_t group) const {
  std::map<uint64_t, uint32_t> nodes;
  const auto found = groups_.find(group);
  if (found == groups_.end()) return nodes;
  for (const auto& [id, place] : found->second.places) nodes[id] = place.node;
  return nodes;
}

std::set<uint32_t> MembersJudge::voters_of(uint32_t group) const {
  std::set<uint32_t> voters;
  const auto found = groups_.find(group);
  if (found == groups_.end()) return voters;
  for (const auto& [id, place] : found->second.places) {
    if (place.role == ReplicaRole::voter) voters.insert(place.node);
  }
  return voters;
}

std::string MembersJudge::unrest_of(uint32_t group) const {
  const std::string name = "group " + std::to_string(group) + ": ";
  const Watched& watched = groups_.at(group);
  if (watched.targets.empty() || watched.places != watched.targets.rbegin()->second) {
    return name + "it stands on" + text_of(watched.places) + ", generation " +
           std::to_string(watched.targets.rbegin()->first) + " wants it on" +
           text_of(watched.targets.rbegin()->second);
  }
  for (const auto& [id, place] : watched.places) {
    if (is_given_up(place.node)) return name + "it still names node " + std::to_string(place.node);
  }
  return "";
}

std::string MembersJudge::uneven() const {
  std::map<uint32_t, uint32_t> counts;
  for (const auto& [number, member] : state().members) {
    if (!member.zone.empty()) return "";  // zones of different sizes take precedence
    if (member.state == kv::MemberPhase::active) counts[number] = 0;
  }
  for (uint32_t group = 1; group < state().groups.size(); ++group) {
    for (const auto& [id, place] : groups_.at(group).places) {
      if (counts.contains(place.node)) ++counts[place.node];
    }
  }
  const auto by_count = [](const auto& a, const auto& b) { return a.second < b.second; };
  const auto [least, most] = std::minmax_element(counts.begin(), counts.end(), by_count);
  if (counts.empty() || most->second - least->second <= 1) return "";
  return "node " + std::to_string(most->first) + " has " + std::to_string(most->second) +
         " replicas, node " + std::to_string(least->first) + " only " +
         std::to_string(least->second);
}

// A split starts only after the shard's replicas have left the draining members.
bool MembersJudge::is_split_behind_drain(const kv::Job& job) const {
  if (job.kind != kv::JobKind::split) return false;
  const auto is_draining = [this](const auto& each) {
    const kv::Member* member = state().member(each.second.node);
    return member && member->state == kv::MemberPhase::draining;
  };
  const kv::Observations nothing_seen;
  bool waits = false;
  for (const kv::SplitTask& task : kv::split_tasks(job, {state(), nothing_seen})) {
    if (task.stage >= kv::SplitStage::done) continue;
    if (task.stage != kv::SplitStage::waiting) return false;
    if (std::ranges::none_of(groups_.at(task.parent).places, is_draining)) return false;
    waits = true;
  }
  return waits;
}

std::string MembersJudge::unrest() const {
  const uint32_t active = state().active_members();
  // Where too few would stay nobody can take over what a leaving node has.
  const bool blocked = active < state().cluster.replication_factor;
  const uint32_t factor = std::min(active, state().cluster.replication_factor);
  for (uint32_t group = 0; group < state().groups.size(); ++group) {
    if (map_.is_gone(group)) continue;
    if (!map_.is_live(group)) return "group " + std::to_string(group) + ": its split does not end";
    const std::string unrest = unrest_of(group);
    if (!unrest.empty()) return unrest;
    if (group != 0 && !blocked && groups_.at(group).places.size() != factor) {
      return "group " + std::to_string(group) + ": it has not " + std::to_string(factor) +
             " replicas";
    }
  }
  for (const auto& [id, job] : state().jobs) {
    const kv::Member* replaced = state().member(job.replaces);
    const bool drains = job.kind == kv::JobKind::remove ||
                        (replaced && replaced->state == kv::MemberPhase::draining);
    if (job.state != kv::JobState::running || (blocked && drains)) continue;
    if (blocked && is_split_behind_drain(job)) continue;
    return "job " + std::to_string(id) + " about " + job.subject + " does not end; " + job.note;
  }
  return blocked ? "" : uneven();
}

}  // namespace grey::sim
