#include "membership_checker.h"

#include <cstring>

namespace grey::sim {
namespace {

// The bound that greyctl plugin test allows, too.
constexpr uint64_t kAgreementSeconds = 120;
// A late rumor may upset an agreement once more, so only one that lasts counts.
constexpr uint64_t kStableSeconds = 10;

class MemberCollector final : public MemberVisitor {
 public:
  void member(const MemberState* state) noexcept override { members.push_back(*state); }

  std::vector<MemberState> members;
};

}  // namespace

MembershipChecker::View MembershipChecker::view_at(uint32_t machine) {
  SimDaemon* daemon = cluster_->daemon(machine);
  if (!daemon || !daemon->serving()) return {};
  MemberCollector collector;
  daemon->membership()->visit(&collector);
  const std::string& name = cluster_->node(machine).name();
  const auto fail = [&](const std::string& what) {
    cluster_->fail("membership: " + name + " " + what);
  };
  View view;
  for (const MemberState& member : collector.members) {
    const std::string id(member.node_id, ::strnlen(member.node_id, sizeof(member.node_id)));
    if (id.empty() || id.size() == sizeof(member.node_id)) {
      fail("lists a member whose id is empty or not terminated");
    } else if (member.health > MemberHealth::dead) {
      fail("lists " + id + " with an invalid health");
    } else if (!view.empty() && id <= view.rbegin()->first) {
      fail("lists " + id + " after " + view.rbegin()->first +
           "; members must be unique and sorted by id");
    }
    view[id] = member.health;
  }
  if (!view.contains(name)) fail("does not list itself");
  return view;
}

void MembershipChecker::check_lists() {
  for (uint32_t machine = 1; machine <= cluster_->size(); ++machine) {
    const View view = view_at(machine);
    const kv::Member* member = cluster_->member_at(machine);
    if (!member || member->number > cluster_->founders()) continue;
    for (uint32_t other = cluster_->founders() + 1; other <= cluster_->size(); ++other) {
      discovers_members_ = discovers_members_ || view.contains(cluster_->node(other).name());
    }
  }
}

std::vector<uint32_t> MembershipChecker::acquainted_machines() {
  std::vector<uint32_t> machines;
  for (uint32_t machine = 1; machine <= cluster_->size(); ++machine) {
    const kv::Member* member = cluster_->member_at(machine);
    const bool belongs = member && member->belongs() && member->state != kv::MemberPhase::joining;
    const bool known = belongs && (discovers_members_ || member->number <= cluster_->founders());
    if (known || !cluster_->members_change()) machines.push_back(machine);
  }
  return machines;
}

std::string MembershipChecker::find_not_alive(const std::vector<uint32_t>& machines) {
  for (const uint32_t observer : machines) {
    const View view = view_at(observer);
    for (const uint32_t machine : machines) {
      const std::string& name = cluster_->node(machine).name();
      const auto found = view.find(name);
      if (found != view.end() && found->second == MemberHealth::alive) continue;
      std::string dissent = cluster_->node(observer).name();
      if (found == view.end()) return dissent.append(" does not list the running member ") + name;
      return dissent.append(" reports the running member ").append(name) +
             (found->second == MemberHealth::dead ? " as dead" : " as suspect");
    }
  }
  return "";
}

std::string MembershipChecker::find_alive(const std::vector<uint32_t>& observers,
                                          uint32_t machine) {
  const std::string& name = cluster_->node(machine).name();
  for (const uint32_t observer : observers) {
    const View view = view_at(observer);
    const auto found = view.find(name);
    if (found == view.end() || found->second != MemberHealth::alive) continue;
    return cluster_->node(observer).name() + " still reports " + name + " as alive";
  }
  return "";
}

std::string MembershipChecker::await_agreement(const Advance& advance, const std::string& event,
                                               const std::function<std::string()>& find_dissent) {
  const testkit::SimWorld& world = cluster_->world();
  const uint64_t deadline_ns = world.now_ns() + kAgreementSeconds * testkit::kSecondNs;
  uint64_t dissent_ns = world.now_ns();
  std::string dissent;
  std::string verdict = advance(UINT64_MAX, [&] {
    if (std::string found = find_dissent(); !found.empty()) {
      dissent = std::move(found);
      dissent_ns = world.now_ns();
    }
    return dissent_ns >= deadline_ns ||
           world.now_ns() >= dissent_ns + kStableSeconds * testkit::kSecondNs;
  });
  if (!verdict.empty() || dissent_ns < deadline_ns) return verdict;
  return "membership: " + std::to_string(kAgreementSeconds) + " s after " + event + ", " + dissent;
}

std::string MembershipChecker::check_detection(const Advance& advance) {
  const auto find_any_not_alive = [this] { return find_not_alive(acquainted_machines()); };
  std::string verdict = await_agreement(advance, "the faults ended", find_any_not_alive);
  const std::vector<uint32_t> machines = acquainted_machines();
  if (!verdict.empty() || machines.size() < 2) return verdict;

  testkit::SimRandom random = cluster_->world().random().branch();
  const uint32_t victim = machines[random.below(machines.size())];
  const std::string& name = cluster_->node(victim).name();
  const bool loses_power = random.chance(50);
  cluster_->hold_down(victim, true);
  loses_power ? cluster_->cut_power(victim) : cluster_->kill(victim);
  verdict = await_agreement(advance, name + (loses_power ? " lost power" : " was killed"),
                            [&] { return find_alive(machines, victim); });
  if (!verdict.empty()) return verdict;

  cluster_->hold_down(victim, false);
  cluster_->start(victim);
  return await_agreement(advance, name + " restarted", find_any_not_alive);
}

}  // namespace grey::sim
