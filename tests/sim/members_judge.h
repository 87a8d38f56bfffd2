// Watches how members and replicas come and go, and knows what must never be: control state, the
// groups' own configurations and what nodes open and drop are judged together.
#ifndef GREY_TESTS_SIM_MEMBERS_JUDGE_H_
#define GREY_TESTS_SIM_MEMBERS_JUDGE_H_

#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "control_replay.h"
#include "grey/consensus.h"

namespace grey::sim {

class MembersJudge {
 public:
  // Some replica of the control group applies this entry; those that others applied before are
  // ignored.
  void control_applied(AppliedState position, ByteView command, uint64_t now_ns);
  // What a replica says of its group.
  void observed(uint32_t group, uint64_t replica_id, const GroupStatus& status,
                const std::vector<ReplicaStatus>& replicas);
  // A node opens a replica. `known` and `left`: what its log had of the group before.
  void opened(const GroupOptions& options, uint64_t known, ReplicaLog left);
  // A node forgets a replica; `left`: what its log had of it.
  void dropped(uint32_t group, uint64_t replica_id, ReplicaLog left);
  // When all replicas have been observed.
  void check_members();
  // The operator confirmed a recovery, which may replace the group's entries after `index`.
  void accept_loss(uint32_t group, uint64_t index);

  // Optional. Called when a split takes the number of a group whose plan a recovery has lost.
  std::function<void(uint32_t group)> on_reuse;

  // What was wrong first, or "".
  const std::string& verdict() const { return verdict_; }
  const kv::ControlState& state() const { return replay_.state(); }
  // Of state(); it has no shards until the cluster is founded.
  const kv::ShardMap& map() const { return map_; }
  // The slots of a group that has ever been live, even if a recovery has undone that; else none.
  kv::SlotRange served_slots(uint32_t group) const;
  uint64_t changed_ns() const { return changed_ns_; }  // when the state was changed last
  // "" once every job has ended, or can go no further, and every group is where it should be, with
  // nodes that hold equally many; until then what is missing.
  std::string unrest() const;
  // Other members than this one, by what it has heard last; nothing where that is not known.
  std::set<uint32_t> known_to(uint32_t number) const;
  // Whether all of `members` have left the cluster. False for an empty set, which means unknown.
  bool all_have_left(const std::set<uint32_t>& members) const;
  // The replicas of the group's latest configuration that is known to be committed: node by id.
  std::map<uint64_t, uint32_t> replicas_of(uint32_t group) const;
  // The members that vote in that configuration.
  std::set<uint32_t> voters_of(uint32_t group) const;

 private:
  struct Place {
    uint32_t node = 0;
    ReplicaRole role = ReplicaRole::voter;
    bool operator==(const Place&) const = default;
  };
  using Places = std::map<uint64_t, Place>;  // by replica id
  struct Watched {
    uint64_t index = 0;  // of its latest committed configuration
    Places places;       // in that
    uint64_t seen = 0;   // the index of the newest one that was seen, committed or not
    // By generation. `acted`: the newest one that some change of the group came from.
    std::map<uint64_t, Places> targets;
    uint64_t acted = 0;
    std::map<uint64_t, uint32_t> nodes;   // of every replica id that ever was
    std::set<uint64_t> gone;              // ids that have left
    std::map<uint64_t, uint64_t> filled;  // the last index that a replica had, by id
    // Recovery may have rolled back its configurations or targets, so their order is not checked.
    bool recovered = false;
    bool may_force = false;    // a confirmed recovery plan names it
    uint64_t leader_term = 0;  // the latest since then
  };

  static std::string text_of(const Places& places);
  void fail(std::string sentence);
  void update_map();
  void check_plans(const kv::ControlState& before);
  void check_change(const kv::ControlState& before);
  void check_target(uint32_t group, const kv::GroupTarget& before, const kv::GroupTarget& now);
  void take(uint32_t group, uint64_t index, Places places);
  uint64_t reason_for(const Watched& watched, uint64_t id, const Place* was,
                      const Place* becomes) const;
  bool is_given_up(uint32_t node) const;
  bool is_split_behind_drain(const kv::Job& job) const;
  std::string unrest_of(uint32_t group) const;
  std::string uneven() const;

  ControlReplay replay_;
  ControlReplay::Entries undone_;  // by accept_loss()
  kv::ShardMap map_;
  std::map<uint32_t, kv::SlotRange> served_slots_;  // by group
  std::map<uint32_t, kv::Split> plans_;             // by first child, including lost ones
  uint64_t control_index_ = 0;
  uint64_t changed_ns_ = 0;
  std::map<uint64_t, uint64_t> control_applied_;      // by replicas of the control group
  std::map<uint64_t, std::set<uint32_t>> belonging_;  // members, by control index
  std::map<uint32_t, Watched> groups_;
  // Replicas that believe to have founded a group, to which they do not belong: group and id.
  std::set<std::pair<uint32_t, uint64_t>> false_founders_;
  std::string verdict_;
};

}  // namespace grey::sim

#endif  // GREY_TESTS_SIM_MEMBERS_JUDGE_H_
