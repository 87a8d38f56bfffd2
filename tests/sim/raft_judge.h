// Watches all replicas of a cluster and knows what Raft forbids, from what can be seen outside.
#ifndef GREY_TESTS_SIM_RAFT_JUDGE_H_
#define GREY_TESTS_SIM_RAFT_JUDGE_H_

#include <array>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "grey/consensus.h"

namespace grey::sim {

class RaftJudge {
 public:
  // A replica was opened, with this much of its log applied already.
  void opened(uint32_t node, uint32_t group, AppliedState applied);
  // It applies an entry: the next one, and the same that others applied there.
  void applied(uint32_t node, uint32_t group, uint64_t index, uint64_t term, uint64_t payload_hash);
  // Its state was replaced by a snapshot: forward only, at a position that was committed.
  void installed(uint32_t node, uint32_t group, AppliedState applied);
  // A node holds it to be committed, and may not have applied it yet.
  void committed(uint32_t node, uint32_t group, uint64_t index, uint64_t term,
                 uint64_t payload_hash);
  // What it says of itself: at most one leader a term, who has all that was committed before; terms
  // do not fall within a life.
  void observed(uint32_t node, uint32_t group, const GroupStatus& status);
  // A proposer was told that its command is committed there.
  void acknowledged(uint32_t group, uint64_t index, uint64_t payload_hash);
  // The state machine is at `applied`. Later entries failed to apply and may be delivered again.
  void resumed(uint32_t node, uint32_t group, AppliedState applied);

  // The highest index that a node outside `excluded` has applied.
  uint64_t highest_applied(uint32_t group, const std::set<uint32_t>& excluded) const;
  // The highest committed index whose term is at most `term`; 0 if there is none.
  uint64_t committed_until_term(uint32_t group, uint64_t term) const;
  // The operator confirmed a recovery, which may replace the group's entries after `index`.
  void accept_loss(uint32_t group, uint64_t index);
  // A confirmed plan has reported that the entries from `first` to `last` may not be committed.
  void accept_unconfirmed(uint32_t group, uint64_t first, AppliedState last);
  bool is_unconfirmed(uint32_t group, AppliedState entry) const;
  // Whether a recovery has discarded this entry, which was committed.
  bool is_lost(uint32_t group, AppliedState entry) const;
  // The number now belongs to a new group.
  void forget(uint32_t group);

  // What was wrong first, or "".
  const std::string& verdict() const { return verdict_; }
  uint64_t elections() const { return leaders_.size(); }
  uint64_t committed_entries() const { return committed_.size(); }

 private:
  using Place = std::pair<uint32_t, uint64_t>;  // group and index, or group and term
  struct Replica {
    uint64_t applied = 0;
    uint64_t term = 0;  // of the last entry applied
    uint64_t current_term = 0;
    uint64_t commit = 0;
  };
  struct Committed {
    uint64_t term;
    uint64_t payload_hash;
    uint32_t first_seen_on;
  };

  void fail(std::string sentence);
  void check_completeness(uint32_t node, uint32_t group, const GroupStatus& status);

  std::map<std::pair<uint32_t, uint32_t>, Replica> replicas_;  // node, group
  std::map<Place, Committed> committed_;
  std::set<std::array<uint64_t, 4>> discarded_;  // group, index, term and payload hash
  std::map<Place, uint64_t> unconfirmed_;        // (group, index) to its highest possible term
  std::map<Place, uint32_t> leaders_;  // (group, term) to node
  std::string verdict_;
};

uint64_t hash_of(ByteView bytes);

}  // namespace grey::sim

#endif  // GREY_TESTS_SIM_RAFT_JUDGE_H_
