// One consensus group across the simulated machines, driven as a service would drive it.
#ifndef GREY_TESTKIT_CHECK_CONSENSUS_MODEL_GROUP_H_
#define GREY_TESTKIT_CHECK_CONSENSUS_MODEL_GROUP_H_

#include <deque>
#include <functional>
#include <map>
#include <string>

#include "peer_links.h"
#include "replica.h"

namespace grey::testkit::consensus {

// The waiting methods end the check if what they wait for takes more than kPatienceSeconds. Their
// `when` begins the failure message: "after node-1 restarted".
class ModelGroup {
 public:
  // The first replicas hold the state `begin`. The pointers are borrowed.
  ModelGroup(Stage* stage, const PeerLinks* links, uint32_t number, AppliedState begin)
      : stage_(stage), links_(links), number_(number), begin_(begin) {}

  uint32_t number() const { return number_; }
  History& history() { return history_; }
  MachineBehavior& behavior() { return behavior_; }
  // As of bootstrap() or of the last change() that succeeded.
  const Placements& members() const { return members_; }
  // The replica that was last opened on `node`, in whatever state.
  Replica& replica(uint32_t node) { return *slots_.at(node).replica; }
  std::vector<Replica*> running();

  // Opens voters 1 to `voters` on the nodes of the same numbers. This and open_empty() return the
  // plugin's reason if it does not support that, and otherwise an empty string.
  std::string bootstrap(uint32_t voters);
  // Opens a replica that waits to be added.
  std::string open_empty(uint32_t node, uint64_t replica_id);
  // Opens the node's replica, if it has one, in a new process.
  void reopen(uint32_t node);
  // As reopen(), where the plugin may refuse.
  Status try_reopen(uint32_t node);
  void stop(uint32_t node);

  // Waits for a leader that is not isolated.
  Replica& leader(const std::string& when, const Rule& rule = kProgress);
  // A running voter other than `node`.
  Replica& voter_other_than(uint32_t node);
  // Proposes until `count` commands are acknowledged, and returns the last of them.
  const Command& write(const std::string& when, uint32_t count = 1, uint64_t size = 100,
                       const Rule& rule = kProgress);
  // Writes once, then waits for all running members to apply that and to complete their calls.
  void converge(const std::string& when, const Rule& rule = kProgress);
  // Calls reconfigure() at the leader, again while the result is transient, and returns the last.
  Status change(const Placements& placements);

  // `missing` ends the sentence "60 s later, ...".
  void await(const std::function<bool()>& condition, const Rule& rule, const std::string& when,
             const std::string& missing);

 private:
  struct Slot {
    uint64_t replica_id = 0;
    Placements first_configuration;
    DurableState durable;
    Replica* replica = nullptr;
  };

  Status open(uint32_t node, std::string* error);
  std::string open_new(uint32_t node, Slot slot);
  Replica* current_leader();
  [[noreturn]] void timed_out(const Rule& rule, const std::string& when,
                              const std::string& missing);

  Stage* const stage_;
  const PeerLinks* const links_;
  const uint32_t number_;
  const AppliedState begin_;
  History history_;
  MachineBehavior behavior_;
  Placements members_;
  std::map<uint32_t, Slot> slots_;  // by node
  std::deque<Replica> replicas_;    // all that were ever opened
};

}  // namespace grey::testkit::consensus

#endif  // GREY_TESTKIT_CHECK_CONSENSUS_MODEL_GROUP_H_
