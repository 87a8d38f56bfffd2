// A consensus plugin as its users see it, with the judge looking on: whoever asks the simulated
// host for grey.consensus/1 gets this, and every state machine is watched by one of its own.
#ifndef GREY_TESTS_SIM_SPY_CONSENSUS_H_
#define GREY_TESTS_SIM_SPY_CONSENSUS_H_

#include <functional>
#include <map>
#include <memory>
#include <vector>

#include "grey/consensus.h"
#include "grey/glue/ref.h"
#include "grey/testkit/sim_process.h"
#include "members_judge.h"
#include "raft_judge.h"

namespace grey::sim {

// Called before a replica applies an entry.
using EntryObserver = std::function<void(uint32_t machine, uint32_t group, const CommittedEntry&)>;

// Who looks on.
class FeedChecker;

struct Judges {
  RaftJudge* raft = nullptr;
  MembersJudge* members = nullptr;  // null where no service decides who belongs to a group
  const std::vector<EntryObserver>* entries = nullptr;
  FeedChecker* feed = nullptr;  // null: the node runs no authenticator and no extension
};

class SpyConsensus final : public testkit::Service<Consensus> {
 public:
  SpyConsensus(testkit::SimProcess* process, Consensus* real, const Judges& judges);
  ~SpyConsensus();

  uint32_t loop_of(uint32_t group) noexcept override { return real_->loop_of(group); }
  uint64_t replica_of(uint32_t group, ReplicaLog* left) noexcept override {
    return real_->replica_of(group, left);
  }
  Status open_group(const GroupOptions* options, StateMachine* machine, Group** out,
                    ErrorText* error) noexcept override;
  void drop_group(uint32_t group, uint64_t replica_id, Completion* done) noexcept override;

  // The groups opened so far; borrowed. Their methods are for their loops: status() is safe between
  // turns, as the simulator has one thread.
  std::map<uint32_t, Group*> groups() const;
  // One of them, or null.
  Group* group(uint32_t number) const;
  // A group could not be opened in this process.
  bool refused() const { return refused_; }
  // The ids of these groups' replicas, by group.
  std::map<uint32_t, uint64_t> replica_ids() const;
  AppliedState applied(uint32_t group) const;
  // Asks all groups for their status and shows it to the judge.
  void observe();
  // Drops the references to the groups, after they have stopped.
  void forget_groups();

 private:
  class SpyMachine;

  testkit::SimProcess* process_;
  Consensus* real_;
  const Judges judges_;
  std::map<uint32_t, std::unique_ptr<SpyMachine>> machines_;
  bool refused_ = false;
  std::vector<std::unique_ptr<SpyMachine>> former_;  // of replicas that were replaced
};

}  // namespace grey::sim

#endif  // GREY_TESTS_SIM_SPY_CONSENSUS_H_
