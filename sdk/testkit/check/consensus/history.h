// What the replicas of one group have applied and reported, checked for contradictions.
#ifndef GREY_TESTKIT_CHECK_CONSENSUS_HISTORY_H_
#define GREY_TESTKIT_CHECK_CONSENSUS_HISTORY_H_

#include <deque>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "grey/consensus.h"
#include "site.h"

namespace grey::testkit::consensus {

// One proposed payload. Its first eight bytes are its id.
struct Command {
  uint64_t id;
  uint32_t node;  // of the proposer
  uint64_t size;
  uint32_t checksum;
  Proposal* proposal = nullptr;
  uint64_t index = 0;       // 0 until a state machine has seen it
  bool has_result = false;  // the proposer's state machine has seen it with `proposal`
  std::optional<ProposalOutcome> outcome = {};

  bool acknowledged() const { return outcome == ProposalOutcome::committed; }
};

class History {
 public:
  // A new command with a payload of `size` bytes, or of eight if that is more.
  Command& add_command(uint32_t node, uint64_t size, std::string* payload);

  // Each of these ends the check if the event contradicts an earlier one.
  void record_entry(const Site& site, const CommittedEntry& entry);
  void record_outcome(const Site& site, Command& command, ProposalOutcome outcome, uint64_t index);
  void record_leader(const Site& site, uint64_t term);

  void record_snapshot(AppliedState state) { snapshots_.emplace(state.index, state.term); }
  bool has_snapshot(AppliedState state) const {
    return snapshots_.contains({state.index, state.term});
  }

  // Until allow_commits(), committing what is proposed from now on at `node` (0: anywhere) breaks
  // `rule`. `condition` ends the sentence "... was committed while".
  void forbid_commits(uint32_t node, const Rule& rule, std::string condition);
  void allow_commits() { ban_.reset(); }

  // The highest index at which a command is known to be committed.
  uint64_t committed_index() const { return committed_index_; }
  uint64_t timestamp_ms(uint64_t index) const { return entries_.at(index).timestamp_ms; }

 private:
  struct Entry {
    uint64_t term;
    uint64_t timestamp_ms;
    Command* command;  // null: an entry of the plugin's own, without a payload
    Site first_seen;
  };
  struct Ban {
    uint32_t node;
    uint64_t first_id;
    Rule rule;
    std::string condition;
  };

  static std::string describe_entry(const Entry& entry);
  Command* command_of(const Site& site, const CommittedEntry& entry);
  void check_ban(const Site& site, const Command& command) const;
  void check_agreement(uint64_t index, const Entry& known, const Entry& seen) const;
  void check_neighbors(uint64_t index, const Entry& seen) const;
  void record_command(const Site& site, Command& command, const CommittedEntry& entry);

  std::deque<Command> commands_;  // by id - 1
  std::map<uint64_t, Entry> entries_;
  std::map<uint64_t, Site> leaders_;  // by term
  std::set<std::pair<uint64_t, uint64_t>> snapshots_;
  std::optional<Ban> ban_;
  uint64_t committed_index_ = 0;
};

// The same bytes for the same seed.
std::string random_bytes(uint64_t seed, uint64_t size);

}  // namespace grey::testkit::consensus

#endif  // GREY_TESTKIT_CHECK_CONSENSUS_HISTORY_H_
