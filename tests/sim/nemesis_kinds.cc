// Which faults there are, and which of them a run may have.
#include <algorithm>

#include "nemesis.h"
#include "sim_variety.h"

namespace grey::sim {

const std::vector<Nemesis::Kind>& Nemesis::kinds() {
  static const std::vector<Kind> kinds = {{"partition", &Nemesis::partition},
                                          {"one-way partition", &Nemesis::one_way},
                                          {"bridge", &Nemesis::bridge},
                                          {"delay", &Nemesis::delay},
                                          {"reset", &Nemesis::reset},
                                          {"power loss", &Nemesis::cut_power},
                                          {"power loss in a write", &Nemesis::cut_power_in_a_write},
                                          {"kill", &Nemesis::kill},
                                          {"restart", &Nemesis::restart},
                                          {"pause", &Nemesis::pause},
                                          {"clock drift", &Nemesis::drift},
                                          {"clock jump", &Nemesis::jump},
                                          {"slow disk", &Nemesis::slow_disk},
                                          {"hung disk", &Nemesis::hang_disk},
                                          {"disk error", &Nemesis::disk_error},
                                          {"fsync failure", &Nemesis::fail_syncs},
                                          {"full disk", &Nemesis::fill_disk},
                                          {"bit flip", &Nemesis::flip_bit},
                                          {"older copy", &Nemesis::take_image},
                                          {"engine read error", &Nemesis::fail_engine_reads},
                                          {"engine corruption", &Nemesis::corrupt_engine},
                                          {"long outage", &Nemesis::long_outage},
                                          {"membership", &Nemesis::change_membership},
                                          {"parted halves", &Nemesis::part_halves},
                                          {"members", &Nemesis::change_members},
                                          {"two control leaders", &Nemesis::part_control_leader},
                                          {"new certificate", &Nemesis::change_certificate},
                                          {"wrong key", &Nemesis::spoil_certificate},
                                          {"another's certificate", &Nemesis::pose},
                                          {"wrong year", &Nemesis::mistake_the_year},
                                          {"datagram loss", &Nemesis::lose_datagrams}};
  return kinds;
}

bool Nemesis::needs_tls(Fault fault) {
  return fault == &Nemesis::change_certificate || fault == &Nemesis::spoil_certificate ||
         fault == &Nemesis::pose || fault == &Nemesis::mistake_the_year;
}

bool Nemesis::needs_kv(Fault fault) {
  return fault == &Nemesis::fail_engine_reads || fault == &Nemesis::corrupt_engine ||
         fault == &Nemesis::long_outage;
}

bool Nemesis::destroys_data(Fault fault) {
  return fault == &Nemesis::flip_bit || fault == &Nemesis::take_image ||
         fault == &Nemesis::corrupt_engine;
}

const char* Nemesis::reason_to_omit(Fault fault, const SimOptions& options) {
  const auto is_one_of = [fault](std::initializer_list<Fault> faults) {
    return std::find(faults.begin(), faults.end(), fault) != faults.end();
  };
  const bool reconfigures =
      is_one_of({&Nemesis::change_membership, &Nemesis::part_halves, &Nemesis::change_members,
                 &Nemesis::part_control_leader, &Nemesis::long_outage});
  const bool hits_network = is_one_of(
      {&Nemesis::partition, &Nemesis::one_way, &Nemesis::bridge, &Nemesis::delay, &Nemesis::reset});
  if (options.nodes == 1 && (reconfigures || hits_network || destroys_data(fault))) {
    return "one node";
  }
  if (reconfigures && !can_reconfigure(options)) return "the plugin refuses reconfigure()";
  // The interface does not require a plugin to repair its log from other replicas.
  if (options.consensus && is_one_of({&Nemesis::flip_bit, &Nemesis::take_image})) {
    return "specific to the built-in Raft";
  }
  if (fault == &Nemesis::corrupt_engine && !options.consensus_traits.rebuilds) {
    return "no grey.group.rebuild/1";
  }
  if (options.consensus && options.consensus_traits.files.empty() &&
      is_one_of({&Nemesis::disk_error, &Nemesis::fail_syncs})) {
    return "the plugin creates no files";
  }
  return nullptr;
}

std::map<std::string, std::string> Nemesis::left_out(const SimOptions& options) {
  std::map<std::string, std::string> names;
  for (const Kind& kind : kinds()) {
    const char* reason = reason_to_omit(kind.cause, options);
    if (reason) names[reason].append(names[reason].empty() ? "" : ", ").append(kind.name);
  }
  return names;
}

bool Nemesis::applies(Fault fault) const {
  const SimOptions& options = cluster_->options();
  if (fault == &Nemesis::lose_datagrams) return options.membership && options.nodes > 1;
  return (options.tls || !needs_tls(fault)) && !reason_to_omit(fault, options);
}

std::string Nemesis::any_plugin_file() {
  const std::vector<std::string>& files = cluster_->options().consensus_traits.files;
  return files[random_.below(files.size())];
}

// Of the kv target the service decides who belongs to its groups, and an operator who belongs to
// the cluster.
bool Nemesis::is_possible(Fault fault) const {
  const Scenario scenario = scenario_of(cluster_->options());
  const bool recovers = scenario == Scenario::recovery;
  // These scenarios can leave a group with a single copy.
  if (destroys_data(fault) && (careless_ || recovers)) return false;
  // A recovery plan reports wall-clock times, which are only as exact as the clocks.
  if (fault == &Nemesis::jump || fault == &Nemesis::drift || fault == &Nemesis::mistake_the_year) {
    return !recovers;
  }
  if (fault == &Nemesis::long_outage) return careless_.has_value();
  // The memory engine loses a rebuilt replica at the next restart. A follower with a full disk is
  // rebuilt too, so with that engine a full disk can destroy the only copy.
  if (fault == &Nemesis::fail_engine_reads || fault == &Nemesis::corrupt_engine ||
      (fault == &Nemesis::fill_disk && (careless_ || recovers))) {
    return truncates_logs(cluster_->options());
  }
  if (fault == &Nemesis::change_membership || fault == &Nemesis::part_halves) {
    return cluster_->options().target == Target::registers;
  }
  if (fault == &Nemesis::change_members || fault == &Nemesis::part_control_leader) {
    return cluster_->members_change();
  }
  return true;
}

bool Nemesis::changes_membership() const {
  return allows(&Nemesis::change_membership) || allows(&Nemesis::part_halves) ||
         allows(&Nemesis::change_members) || rebuilds_members(cluster_->options());
}

bool Nemesis::allows(Fault fault) const {
  return std::any_of(allowed_.begin(), allowed_.end(),
                     [fault](const Kind& kind) { return kind.cause == fault; });
}

std::string Nemesis::allowed() const {
  std::string text;
  for (const Kind& kind : allowed_) text += (text.empty() ? "" : ", ") + std::string(kind.name);
  return text;
}

}  // namespace grey::sim
