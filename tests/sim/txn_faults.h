// Faults aimed at the steps of two-phase commit, which are too short for randomly timed faults.
#ifndef GREY_TESTS_SIM_TXN_FAULTS_H_
#define GREY_TESTS_SIM_TXN_FAULTS_H_

#include <functional>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "sim_cluster.h"

namespace grey::sim {

enum class TxnStep { submit, prepare, commit, resolve, verdict };

struct TxnEvent {
  TxnStep step = TxnStep::submit;
  uint32_t coordinator = 0;  // a machine
  uint32_t leader = 0;       // the machine that applies the step
  uint32_t group = 0;        // in which it does; 0 for a submit
  uint64_t birth = 0;        // from the transaction's id; 0 for a submit
};

class TxnFaults {
 public:
  explicit TxnFaults(SimCluster* cluster);

  // Injects faults until stop(), but not while `starving` returns true.
  void start(std::function<bool()> starving);
  // Faults in progress end as planned, or when the nemesis heals the cluster.
  void stop() { stopped_ = true; }
  void on_step(const TxnEvent& event);

 private:
  using Fault = void (TxnFaults::*)(const TxnEvent&);
  struct Trap {
    TxnStep step;
    Fault fault;
  };

  Trap choose_trap();
  void set_trap();
  void delay_random_link();
  void block(uint32_t from, uint32_t to, uint64_t length_ms);
  uint64_t outage_ms();
  void trace(const char* fault, const TxnEvent& event);
  void hold_clock(uint32_t machine, uint64_t wall_ms, uint64_t until_ns);

  void kill_coordinator(const TxnEvent& event);
  void replay_clock(const TxnEvent& event);
  void pause_coordinator(const TxnEvent& event);
  void withhold_response(const TxnEvent& event);
  void isolate_coordinator(const TxnEvent& event);
  void delay_coordinator(const TxnEvent& event);
  void kill_leader(const TxnEvent& event);

  SimCluster* cluster_;
  testkit::SimRandom random_;
  const bool frequent_;
  const TxnFocus focus_;
  std::vector<Fault> allowed_;
  std::function<bool()> starving_;
  std::optional<Trap> trap_;
  std::map<std::pair<uint32_t, uint32_t>, uint32_t> blocks_;  // that overlap, by link
  uint64_t withheld_until_ns_ = 0;
  uint32_t held_clock_ = 0;  // a machine whose wall clock does not advance
  bool stopped_ = true;
};

}  // namespace grey::sim

#endif  // GREY_TESTS_SIM_TXN_FAULTS_H_
