// Whatever goes wrong in a run. Each seed allows some kinds of fault and forbids the others, since
// faults of all kinds at once hide those that need quiet in between.
#ifndef GREY_TESTS_SIM_NEMESIS_H_
#define GREY_TESTS_SIM_NEMESIS_H_

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "careless_operator.h"
#include "cluster_operator.h"
#include "focused_faults.h"
#include "membership_control.h"
#include "sim_cluster.h"

namespace grey::sim {

class Nemesis {
 public:
  explicit Nemesis(SimCluster* cluster);

  // Strikes until heal(), but not while `starving` says that the clients hardly come to anything: a
  // run in which no time is left between two faults tests waiting only. What was begun goes on.
  void start(std::function<bool()> starving);
  // Ends all faults, starts all nodes and makes no more trouble.
  void heal();
  // Ends membership changes; other faults continue.
  void dismiss_operator();

  uint64_t total() const;
  const std::map<std::string, uint64_t>& counts() const { return counts_; }
  uint64_t held_back() const { return held_back_; }  // strikes, for starving clients
  std::string allowed() const;
  // The faults that the consensus plugin or the cluster's size rules out, by reason.
  static std::map<std::string, std::string> left_out(const SimOptions& options);

 private:
  using Fault = void (Nemesis::*)();
  struct Kind {
    const char* name;
    Fault cause;
  };
  static const std::vector<Kind>& kinds();

  // A node on whose medium something has rotted, until it is known to be whole again.
  struct Rotten {
    uint64_t starts = 0;  // of the node, when that happened
  };

  void plan();
  void strike();
  void strike(const Kind& kind);
  bool allows(Fault fault) const;
  static bool needs_tls(Fault fault);
  static bool needs_kv(Fault fault);
  static bool destroys_data(Fault fault);
  // Null if the plugin and the cluster's size allow the fault.
  static const char* reason_to_omit(Fault fault, const SimOptions& options);
  // Whether any seed with these options can have the fault.
  bool applies(Fault fault) const;
  bool is_possible(Fault fault) const;
  bool changes_membership() const;
  uint32_t any_node();
  // Ends what was begun, `low` to `high` ms later.
  void later(uint64_t low_ms, uint64_t high_ms, std::function<void()> action);

  void partition();
  void one_way();
  void bridge();
  void delay();
  void reset();
  void lose_datagrams();
  void cut_power();
  void cut_power_in_a_write();
  void kill();
  void restart();
  void pause();
  void drift();
  void jump();
  void slow_disk();
  void hang_disk();
  void disk_error();
  void fail_syncs();
  void fill_disk();
  void flip_bit();
  void take_image();
  void fail_engine_reads();
  void corrupt_engine();
  void long_outage();
  void change_certificate();
  void spoil_certificate();
  void pose();
  void mistake_the_year();

  void begin_anew(uint32_t number);
  void set_unfit(uint32_t number, bool unfit);
  void correct_the_year(uint32_t number);
  void restart_broken(uint32_t number);
  std::string any_plugin_file();
  void end_disk_faults(uint32_t number);
  void inject_read_fault(uint32_t victim, StatusCode code);
  void end_transient_read_faults(uint32_t number);
  void issue_command();
  void watch();
  uint32_t choose_rotten();
  void put_image_back(uint32_t attempts);
  bool image_finds_its_cluster();
  void change_membership();
  void part_halves();
  void change_members();
  void part_control_leader();
  void strike_amid_a_change();

  SimCluster* cluster_;
  testkit::SimRandom random_;
  MembershipControl membership_;              // of register groups
  ClusterOperator operator_;                  // of the kv target
  std::optional<CarelessOperator> careless_;  // replaces operator_ in its scenario
  std::optional<FocusedFaults> focused_;      // replaces the random faults
  std::vector<Kind> allowed_;
  std::map<std::string, uint64_t> counts_;
  std::map<uint32_t, Rotten> rotten_;
  std::map<uint32_t, int64_t> years_off_ms_;  // of the nodes' clocks
  uint32_t imaged_ = 0;                       // the node of which there is an image
  std::optional<NodeImage> image_;
  std::set<uint32_t> image_knows_;  // members, by number
  std::string whom_;                // the fault that was made last befell
  std::function<bool()> starving_;
  uint64_t held_back_ = 0;
  bool healed_ = false;
};

}  // namespace grey::sim

#endif  // GREY_TESTS_SIM_NEMESIS_H_
