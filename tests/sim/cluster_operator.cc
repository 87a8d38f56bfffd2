#include "cluster_operator.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "grey/glue/mark.h"

namespace grey::sim {
namespace {

using testkit::kMillisecondNs;

constexpr uint32_t kUsualFactor = 3;

}  // namespace

ClusterOperator::ClusterOperator(SimCluster* cluster, testkit::SimRandom random)
    : cluster_(cluster), random_(random) {}

void ClusterOperator::later(uint64_t low_ms, uint64_t high_ms, std::function<void()> action) {
  cluster_->world().after(random_.between(low_ms, high_ms) * kMillisecondNs, nullptr,
                          [this, action = std::move(action)] {
                            if (!finished_) action();
                          });
}

uint32_t ClusterOperator::any_machine(const std::function<bool(uint32_t)>& fits) {
  std::vector<uint32_t> fitting;
  for (uint32_t number = 1; number <= cluster_->size(); ++number) {
    if (fits(number)) fitting.push_back(number);
  }
  return fitting.empty() ? 0 : fitting[random_.below(fitting.size())];
}

void ClusterOperator::change() {
  if (finished_ || state().revision == 0) return;
  const uint64_t dice = random_.below(100);
  if (dice < 40) return add();
  if (dice < 62) return remove();
  if (dice < 74) return give_up();
  if (dice < 82) return cancel();
  if (dice < 94) return set_factor();
  bring_back();
}

void ClusterOperator::ask(const std::string& verb, const std::string& arguments,
                          uint32_t attempts) {
  const uint32_t asked = any_machine([this](uint32_t number) { return cluster_->daemon(number); });
  if (asked == 0 || finished_) return;
  cluster_->command(cluster_->daemon(asked), verb, arguments,
                    [=, this](uint32_t http_status, const std::string&) {
                      if (http_status < 500 || attempts == 0) return;
                      later(200, 2000, [=, this] { ask(verb, arguments, attempts - 1); });
                    });
}

void ClusterOperator::restart(uint32_t machine) {
  cluster_->kill(machine);
  cluster_->start(machine);
}

// A machine without a member, before or after it is emptied: of one that was a member before only
// an empty directory may be added.
void ClusterOperator::add() {
  const uint32_t machine = any_machine([this](uint32_t number) {
    const kv::Member* member = cluster_->member_at(number);
    return number != given_up_ && !current_ &&
           (!member || member->state >= kv::MemberPhase::lost ||
            member->state == kv::MemberPhase::joining);
  });
  if (machine == 0) return;
  const kv::Member* member = cluster_->member_at(machine);
  if (member && !member->belongs()) {
    if (random_.chance(30)) {
      restart(machine);
      GREY_MARK("sim: a node that was removed is started again");
    } else {
      former_machine_ = machine;
      former_ = cluster_->image_of(machine);
      cluster_->reinstall(machine);
      GREY_MARK("sim: a node that was removed is emptied, to come back");
    }
  }
  ask("members/add", "{\"address\":\"" + address_of(machine) + "\"}");
}

void ClusterOperator::remove() {
  const uint32_t machine = any_machine([this](uint32_t number) {
    const kv::Member* member = cluster_->member_at(number);
    return member && member->state == kv::MemberPhase::active;
  });
  if (machine == 0) return;
  ask("members/remove", "{\"member\":\"" + cluster_->node(machine).name() + "\"}");
}

// The machine has burnt down. Only where no group is short of replicas already: otherwise it may
// have had the last ones.
void ClusterOperator::give_up() {
  const bool settled = cluster_->members_judge().unrest().empty();
  if (keeps_copies_ || given_up_ != 0 || current_ || !settled ||
      state().cluster.replication_factor < kUsualFactor) {
    return;
  }
  const uint32_t machine = any_machine([this](uint32_t number) {
    const kv::Member* member = cluster_->member_at(number);
    return member && member->state == kv::MemberPhase::active;
  });
  if (machine == 0) return;
  given_up_ = machine;
  cluster_->cut_power(machine);
  cluster_->hold_down(machine, true);
  ask_to_give_up(machine, cluster_->node(machine).name(), 30);
}

void ClusterOperator::ask_to_give_up(uint32_t machine, const std::string& name, uint32_t attempts) {
  const kv::Member* member = cluster_->member_at(machine);
  const bool lost = member && !member->belongs();
  if (lost) GREY_MARK("sim: a member is given up");
  if (lost || attempts == 0) {
    given_up_ = 0;
    cluster_->hold_down(machine, false);
    later(0, 10000, [this, machine] { cluster_->start(machine); });
    return;
  }
  if (attempts % 4 == 0) {
    ask("members/remove", "{\"member\":\"" + name + "\",\"force\":true}", 0);
  }
  later(2000, 3000, [=, this] { ask_to_give_up(machine, name, attempts - 1); });
}

void ClusterOperator::cancel() {
  for (auto job = state().jobs.rbegin(); job != state().jobs.rend(); ++job) {
    if (job->second.state != kv::JobState::running) continue;
    return ask("jobs/cancel", "{\"job\":" + std::to_string(job->first) + "}");
  }
}

void ClusterOperator::set_factor() {
  if (given_up_ != 0) return;
  const uint64_t factor = keeps_copies_ ? random_.between(kUsualFactor, 5) : random_.between(1, 5);
  ask("settings", "{\"replication_factor\":" + std::to_string(factor) + "}");
}

// The data directory of an earlier member, in the place of the one that the machine has now.
void ClusterOperator::bring_back() {
  if (!former_ || current_ || given_up_ != 0) return;
  const uint32_t machine = former_machine_;
  cluster_->kill(machine);
  current_ = cluster_->image_of(machine);
  cluster_->replace_directory(machine, *former_);
  cluster_->start(machine);
  GREY_MARK("sim: the data directory of an earlier member is back");
  later(1000, 6000, [this, machine] {
    cluster_->kill(machine);
    cluster_->replace_directory(machine, *std::exchange(current_, std::nullopt));
    cluster_->start(machine);
  });
}

void ClusterOperator::finish() {
  finished_ = true;
  if (current_) {
    cluster_->kill(former_machine_);
    cluster_->replace_directory(former_machine_, *std::exchange(current_, std::nullopt));
  }
  for (uint32_t number = 1; number <= cluster_->size(); ++number) {
    cluster_->hold_down(number, false);
    // What it was told of the cluster may be over.
    if (cluster_->is_blank(number)) restart(number);
  }
}

}  // namespace grey::sim
