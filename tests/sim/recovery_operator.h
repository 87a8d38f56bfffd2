// Destroys a majority of some group, runs recovery, and checks its plans against the true state.
#ifndef GREY_TESTS_SIM_RECOVERY_OPERATOR_H_
#define GREY_TESTS_SIM_RECOVERY_OPERATOR_H_

#include <boost/json/object.hpp>

#include <map>
#include <set>
#include <string>

#include "ledger_client.h"
#include "sim_cluster.h"

namespace grey::sim {

class RecoveryOperator {
 public:
  RecoveryOperator(SimCluster* cluster, LedgerClient* ledger);

  // Loses the machines, then plans and applies until that succeeds, crashing survivors in between.
  // Finally each lost machine returns once, is reinstalled and is added again.
  void start();
  // From now on no survivor is crashed, and lost machines may return.
  void end_faults() { faults_ = false; }
  // What is still to be done, or "".
  std::string pending() const;

 private:
  enum class Phase { planning, applying, expelling, returning, done };

  void choose_victims();
  void add_stranded_members();
  void keep_one_survivor();
  void lose(uint32_t machine);
  bool knows_its_removal(uint32_t machine);
  void step();
  void request_plan(SimDaemon* daemon, const std::string& members);
  void note_unknown_member(const std::string& refusal);
  void confirm(uint32_t coordinator, const boost::json::object& plan);
  void accept_ledger_loss(uint32_t coordinator, const boost::json::object& step);
  void apply();
  void crash_survivor();
  void expel();
  void return_next_machine();
  bool can_be_told(uint32_t machine);
  bool is_lost(uint32_t member);
  bool has_surviving_quorum(uint32_t group);

  SimCluster* cluster_;
  LedgerClient* ledger_;
  testkit::SimRandom random_;
  Phase phase_ = Phase::planning;
  bool faults_ = true;
  std::set<uint32_t> lost_;                               // machines
  std::map<uint32_t, std::set<uint32_t>> known_members_;  // by lost machine
  boost::json::object plan_;
  uint64_t plans_ = 0;  // confirmed so far; identifies late responses
  std::string last_response_;
  std::set<uint32_t> unknown_members_;  // to a coordinator
};

}  // namespace grey::sim

#endif  // GREY_TESTS_SIM_RECOVERY_OPERATOR_H_
