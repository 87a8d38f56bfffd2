#include "careless_operator.h"

#include <iterator>
#include <utility>

#include "admin/json_fields.h"
#include "grey/glue/mark.h"

namespace grey::sim {
namespace {

std::string json_text(const boost::json::object& fields) {
  return serialize(fields);
}

std::string machine_name(uint32_t machine) {
  return "node-" + std::to_string(machine);
}

}  // namespace

CarelessOperator::CarelessOperator(SimCluster* cluster, testkit::SimRandom random)
    : cluster_(cluster), random_(random) {}

void CarelessOperator::issue_command() {
  if (finished_) return;
  const uint64_t dice = random_.below(100);
  if (dice < 25) return send("members/add", json_text({{"address", address_of(spare_machine())}}));
  if (dice < 45) return remove(any_machine(), dice < 35);
  if (dice < 58) return replace(any_machine());
  if (dice < 70) return change_setting();
  if (dice < 78) return transfer_leadership();
  if (dice < 82) return recover_without_confirmation();
  if (dice < 90) {
    const uint64_t next_job = cluster_->members_judge().state().cluster.next_job;
    return send("jobs/cancel", json_text({{"job", next_job - random_.below(4)}}));
  }
  static constexpr const char* kVerbs[] = {"verify", "verify", "finalize", "rotate-gossip-key",
                                           "recover/acknowledge"};
  send(kVerbs[random_.below(std::size(kVerbs))], "{}");
}

void CarelessOperator::send(const std::string& verb, const std::string& arguments) {
  // Many machines are not members, and only reject the command.
  const uint32_t leader = random_.chance(50) ? cluster_->leader_of(0) : 0;
  SimDaemon* daemon = leader != 0 ? cluster_->daemon(leader) : cluster_->any_daemon(&random_);
  cluster_->command(daemon, verb, arguments, [](uint32_t status, const std::string&) {
    if (status == 409) GREY_MARK("sim: an unsafe command is refused");
  });
}

uint32_t CarelessOperator::any_machine() {
  return static_cast<uint32_t>(random_.between(1, cluster_->size() + 1));
}

uint32_t CarelessOperator::spare_machine() {
  for (int attempt = 0; attempt < 4; ++attempt) {
    const auto machine = static_cast<uint32_t>(random_.between(1, cluster_->size()));
    const kv::Member* member = cluster_->member_at(machine);
    if (member && member->belongs()) continue;
    if (member && random_.chance(80)) cluster_->reinstall(machine);
    return machine;
  }
  return any_machine();
}

void CarelessOperator::remove(uint32_t machine, bool force) {
  send("members/remove",
       json_text(
           {{"member", machine_name(machine)}, {"force", force}, {"plan", random_.chance(10)}}));
}

void CarelessOperator::replace(uint32_t machine) {
  send("members/add", json_text({{"address", address_of(spare_machine())},
                                 {"replaces", machine_name(machine)},
                                 {"plan", random_.chance(10)}}));
}

void CarelessOperator::change_setting() {
  static constexpr const char* kSettings[] = {"replication_factor", "replication_factor",
                                              "write_quorum", "read_quorum"};
  const char* setting = kSettings[random_.below(std::size(kSettings))];
  send("settings", json_text({{setting, random_.below(6)}}));
}

void CarelessOperator::transfer_leadership() {
  const char* direction = random_.chance(50) ? "to" : "from";
  boost::json::object fields = {{direction, machine_name(any_machine())}, {"shard", "all"}};
  if (random_.chance(50)) fields["shard"] = random_.below(cluster_->map().groups());
  send("transfer", json_text(fields));
}

void CarelessOperator::recover_without_confirmation() {
  boost::json::array lost;
  for (const uint32_t machine : powered_off_) lost.emplace_back(machine_name(machine));
  if (lost.empty()) lost.emplace_back(machine_name(any_machine()));
  const auto apply = [this](uint32_t status, const std::string& plan) {
    if (status != 200) return;
    send("recover/apply", json_text({{"plan", kv::fields_of(plan)}, {"confirm", "yes"}}));
  };
  cluster_->command(cluster_->any_daemon(&random_), "recover/plan", json_text({{"lost", lost}}),
                    apply);
}

// Often the smallest set that stops one shard, so that the control group still takes commands.
void CarelessOperator::choose_outage() {
  if (random_.chance(60)) {
    const uint32_t group = cluster_->any_group(&random_, 1);
    const std::set<uint32_t> voters = cluster_->members_judge().voters_of(group);
    for (const uint32_t voter : voters) {
      const uint32_t machine = cluster_->machine_of(voter);
      if (machine != 0 && 2 * powered_off_.size() < voters.size()) powered_off_.insert(machine);
    }
    return;
  }
  for (uint64_t left = random_.between(1, 3); left > 0; --left) {
    powered_off_.insert(static_cast<uint32_t>(random_.between(1, cluster_->size())));
  }
}

void CarelessOperator::mishandle_outage() {
  if (!powered_off_.empty()) return;
  choose_outage();
  if (powered_off_.empty()) return;
  for (const uint32_t machine : powered_off_) {
    // A staggered outage makes a command unsafe after it was accepted.
    const uint64_t off_ms = random_.chance(70) ? 0 : random_.below(35'000);
    cluster_->after_ms(off_ms, [this, machine] {
      if (finished_) return;
      cluster_->cut_power(machine);
      cluster_->hold_down(machine, true);
    });
    for (int attempt = 0; attempt < 6; ++attempt) {
      cluster_->after_ms(off_ms + random_.below(15'000), [this, machine] {
        if (finished_) return;
        if (random_.chance(35)) return replace(machine);
        remove(machine, true);
      });
    }
  }
  cluster_->after_ms(random_.between(40'000, 70'000), [this] { end_outage(); });
}

void CarelessOperator::end_outage() {
  for (const uint32_t machine : std::exchange(powered_off_, {})) {
    cluster_->hold_down(machine, false);
    cluster_->start(machine);
  }
}

void CarelessOperator::finish() {
  finished_ = true;
  end_outage();
  cancel_hopeless_jobs();
}

void CarelessOperator::cancel_hopeless_jobs() {
  cluster_->after_ms(10'000, [this] { cancel_hopeless_jobs(); });
  for (const auto& [id, job] : cluster_->members_judge().state().jobs) {
    if (job.state == kv::JobState::running && job.subject == address_of(cluster_->size() + 1)) {
      send("jobs/cancel", json_text({{"job", id}}));
    }
  }
}

}  // namespace grey::sim
