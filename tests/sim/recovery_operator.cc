#include "recovery_operator.h"

#include <algorithm>

#include "admin/json_fields.h"
#include "cluster/expulsion.h"
#include "grey/glue/mark.h"

namespace grey::sim {

namespace json = boost::json;

RecoveryOperator::RecoveryOperator(SimCluster* cluster, LedgerClient* ledger)
    : cluster_(cluster), ledger_(ledger), random_(cluster->world().random().branch()) {}

void RecoveryOperator::start() {
  choose_victims();
  // While the survivors are cut off, the victims acknowledge writes that recovery cannot find.
  const bool must_lose = cluster_->options().focus == TxnFocus::losses;
  const bool isolate = must_lose || random_.chance(50);
  for (uint32_t machine = 1; isolate && machine <= cluster_->size(); ++machine) {
    if (lost_.contains(machine)) continue;
    for (const uint32_t victim : lost_) cluster_->network().block(victim, machine);
  }
  const uint64_t least_ms = must_lose ? 4000 : 0;
  cluster_->after_ms(isolate ? least_ms + random_.below(6000 - least_ms) : 0, [this] {
    add_stranded_members();
    keep_one_survivor();
    for (uint32_t machine = 1; machine <= cluster_->size(); ++machine) {
      // A removed node that does not know it yet can also hold entries that recovery discards.
      const kv::Member* member = cluster_->member_at(machine);
      const bool unaware = member && !member->belongs() && !knows_its_removal(machine);
      if (unaware || lost_.contains(machine)) lose(machine);
    }
    step();
  });
}

// The chosen survivor can be force-removed while it is cut off, which would leave no data at all.
void RecoveryOperator::keep_one_survivor() {
  uint32_t spared = 0;
  for (const auto& [number, member] : cluster_->members_judge().state().members) {
    if (!member.belongs() || member.state == kv::MemberPhase::joining) continue;
    if (!is_lost(number)) return;
    spared = std::max(spared, cluster_->machine_of(number));
  }
  lost_.erase(spared);
  const kv::Member* survivor = spared != 0 ? cluster_->member_at(spared) : nullptr;
  if (!survivor) return;
  // It refuses to recover while a node connects whose admission it has missed, and says to stop it.
  const std::set<uint32_t> known = cluster_->members_judge().known_to(survivor->number);
  for (const auto& [number, member] : cluster_->members_judge().state().members) {
    if (number == survivor->number || is_lost(number) || known.contains(number)) continue;
    lost_.insert(cluster_->machine_of(number));
  }
}

void RecoveryOperator::lose(uint32_t machine) {
  const kv::Member* member = cluster_->member_at(machine);
  if (member) known_members_[machine] = cluster_->members_judge().known_to(member->number);
  lost_.insert(machine);
  cluster_->lose(machine);
}

bool RecoveryOperator::knows_its_removal(uint32_t machine) {
  return !cluster_->node(machine).disk().paths_with(kv::kExpulsionPath).empty();
}

// One active member always survives.
void RecoveryOperator::choose_victims() {
  std::vector<uint32_t> active;
  for (uint32_t machine = 1; machine <= cluster_->size(); ++machine) {
    const kv::Member* member = cluster_->member_at(machine);
    if (member && member->state == kv::MemberPhase::active) active.push_back(machine);
  }
  if (active.empty()) return;
  const uint32_t survivor = active[random_.below(active.size())];
  const uint32_t group = cluster_->any_group(&random_);
  for (int attempt = 0; attempt < 100 && has_surviving_quorum(group); ++attempt) {
    const auto machine = static_cast<uint32_t>(random_.between(1, cluster_->size()));
    const kv::Member* member = cluster_->member_at(machine);
    if (machine != survivor && member && member->belongs()) lost_.insert(machine);
  }
}

// A member refuses the connections of a survivor whose admission it has missed, until its
// bootstrap_peers name that node. This operator edits no configuration. It treats a member that can
// connect to no other survivor as lost.
void RecoveryOperator::add_stranded_members() {
  const MembersJudge& judge = cluster_->members_judge();
  std::set<uint32_t> survivors;
  for (const auto& [number, member] : judge.state().members) {
    if (!is_lost(number) && !judge.known_to(number).empty()) survivors.insert(number);
  }
  for (const uint32_t member : std::set(survivors)) {
    const auto accepts = [&](uint32_t other) {
      return survivors.contains(other) && judge.known_to(other).contains(member);
    };
    if (survivors.size() == 1 || std::ranges::any_of(judge.known_to(member), accepts)) continue;
    lost_.insert(cluster_->machine_of(member));
    survivors.erase(member);
  }
}

bool RecoveryOperator::is_lost(uint32_t member) {
  const uint32_t machine = cluster_->machine_of(member);
  if (machine == 0 || lost_.contains(machine)) return true;
  // Recovery can lose the record of a removal, but the removed node never serves again.
  return !cluster_->member_at(machine)->belongs() || knows_its_removal(machine);
}

bool RecoveryOperator::has_surviving_quorum(uint32_t group) {
  const std::set<uint32_t> voters = cluster_->members_judge().voters_of(group);
  const auto lost = std::ranges::count_if(voters, [this](uint32_t each) { return is_lost(each); });
  return 2 * static_cast<size_t>(lost) < voters.size();
}

std::string RecoveryOperator::pending() const {
  if (phase_ == Phase::done) return "";
  if (phase_ != Phase::returning || lost_.empty()) return "last response: " + last_response_;
  return cluster_->node(*lost_.begin()).name() + " returned and was not told that it is removed";
}

void RecoveryOperator::step() {
  if (lost_.empty()) {
    phase_ = Phase::done;
    return cluster_->command(cluster_->any_daemon(&random_), "recover/acknowledge", "{}");
  }
  cluster_->after_ms(random_.between(500, 3000), [this] { step(); });
  if (phase_ == Phase::applying) return apply();
  if (phase_ == Phase::expelling) return expel();
  if (phase_ == Phase::returning) return return_next_machine();
  SimDaemon* daemon = cluster_->any_daemon(&random_);
  if (!daemon) return;
  daemon->document("cluster/members", [this, daemon](uint32_t status, const std::string& body) {
    if (status == 200) request_plan(daemon, body);
  });
}

// The coordinator's member list may be outdated, and only its names are valid in the request.
void RecoveryOperator::request_plan(SimDaemon* daemon, const std::string& members) {
  const json::object listing = kv::fields_of(members);
  json::array names;
  for (const json::value& member : listing.at("members").as_array()) {
    const auto number = member.at("number").to_number<uint32_t>();
    // As the manual says, a member whose data directory is still empty counts as lost.
    if (!faults_ && !is_lost(number) && cluster_->is_blank(cluster_->machine_of(number))) {
      lose(cluster_->machine_of(number));
    }
    if (is_lost(number)) names.push_back(member.at("id"));
  }
  if (listing.at("members").as_array().empty()) return;
  if (names.empty()) names.emplace_back(cluster_->node(*lost_.begin()).name());
  for (const uint32_t number : unknown_members_) {
    if (is_lost(number)) names.emplace_back("#" + std::to_string(number));
  }
  const auto planned = [this, daemon, plans = plans_](uint32_t status, const std::string& body) {
    if (phase_ != Phase::planning || plans != plans_) return;
    last_response_ = body;
    if (status == 200) return confirm(daemon->process()->node()->number(), kv::fields_of(body));
    note_unknown_member(body);
    if (body.find("remove-member --force") != std::string::npos) phase_ = Phase::expelling;
  };
  cluster_->command(daemon, "recover/plan", serialize(json::object{{"lost", names}}), planned);
}

// A coordinator that has missed a member's admission asks for that member by its number.
void RecoveryOperator::note_unknown_member(const std::string& refusal) {
  constexpr std::string_view kRequest = "permanently lost, add #";
  if (refusal.find("no member named #") != std::string::npos) unknown_members_.clear();
  const size_t found = refusal.find(kRequest);
  if (found == std::string::npos) return;
  GREY_MARK("sim: a recovery asks about an unknown member");
  unknown_members_.insert(
      static_cast<uint32_t>(std::stoul(refusal.substr(found + kRequest.size()))));
}

// The checkers excuse exactly the loss that the plan reports.
void RecoveryOperator::confirm(uint32_t coordinator, const json::object& plan) {
  for (const json::value& step : plan.at("groups").as_array()) {
    const auto group = step.at("group").to_number<uint32_t>();
    const uint32_t leader = cluster_->leader_of(group);
    if (plans_ == 0 && leader != 0 && cluster_->status_of(leader, group)->writable != 0) {
      cluster_->fail("recovery would force group " + std::to_string(group) +
                     ", which has a quorum");
    }
    const json::value& complete_until = step.at("complete_until_ms");
    if (!complete_until.is_null()) GREY_MARK("sim: recovery proves a group complete up to a time");
    if (step.at("action") == "recreate") GREY_MARK("sim: recovery recreates a shard");
    accept_ledger_loss(coordinator, step.as_object());
    // The source may be a deposed leader, whose last entries the lost nodes had replaced.
    const uint64_t kept = std::min({step.at("last_index").to_number<uint64_t>(),
                                    cluster_->judge().highest_applied(group, lost_),
                                    cluster_->judge().committed_until_term(
                                        group, step.at("last_term").to_number<uint64_t>())});
    cluster_->judge().accept_loss(group, kept);
    cluster_->members_judge().accept_loss(group, kept);
    if (const json::value* unconfirmed = step.as_object().if_contains("unconfirmed_entries")) {
      const AppliedState last{step.at("last_index").to_number<uint64_t>(),
                              step.at("last_term").to_number<uint64_t>()};
      const uint64_t first = last.index + 1 - unconfirmed->to_number<uint64_t>();
      cluster_->judge().accept_unconfirmed(group, first, last);
    }
  }
  plan_ = plan;
  ++plans_;
  phase_ = Phase::applying;
}

// See the field `split` in docs/formats/recovery-plan.md.
void RecoveryOperator::accept_ledger_loss(uint32_t coordinator, const json::object& step) {
  const std::string split = kv::text_at(step, "split");
  if (split == "unused" || split == "replaced") return;
  const json::value& complete_until = step.at("complete_until_ms");
  const bool is_dated = split.empty() && !complete_until.is_null();
  ledger_->accept_loss(step.at("group").to_number<uint32_t>(), coordinator,
                       is_dated ? complete_until.to_number<uint64_t>() : 0,
                       split == "reloaded" || split == "damaged");
}

void RecoveryOperator::apply() {
  if (faults_ && random_.chance(50)) {
    // The steps take from milliseconds to seconds.
    cluster_->after_ms(random_.below(uint64_t{4} << random_.below(10)),
                       [this] { crash_survivor(); });
  }
  const auto applied = [this, plans = plans_](uint32_t status, const std::string& body) {
    if (phase_ != Phase::applying || plans != plans_) return;
    last_response_ = body;
    if (status == 409) {
      GREY_MARK("sim: a recovery plan is refused");
      phase_ = Phase::planning;
    } else if (status == 200 && kv::flag_at(kv::fields_of(body), "done")) {
      GREY_MARK("sim: a recovery completes");
      phase_ = Phase::expelling;
    }
  };
  const json::object arguments = {
      {"plan", plan_}, {"confirm", plan_.at("digest")}, {"accept_empty", true}};
  cluster_->command(cluster_->any_daemon(&random_), "recover/apply", serialize(arguments), applied);
}

void RecoveryOperator::crash_survivor() {
  SimDaemon* daemon = cluster_->any_daemon(&random_);
  if (!daemon) return;
  const uint32_t machine = daemon->process()->node()->number();
  cluster_->cut_power(machine);
  cluster_->after_ms(random_.below(2000), [this, machine] { cluster_->start(machine); });
}

// Removes the lost members that no plan covered, for example because every group kept its quorum.
void RecoveryOperator::expel() {
  bool expelled = true;
  for (const auto& [number, member] : cluster_->members_judge().state().members) {
    if (!member.belongs() || !is_lost(number)) continue;
    expelled = false;
    cluster_->command(cluster_->any_daemon(&random_), "members/remove",
                      serialize(json::object{{"member", member.node_id}, {"force", true}}),
                      [this](uint32_t status, const std::string& body) {
                        last_response_ = body;
                        if (status != 200 && phase_ == Phase::expelling) phase_ = Phase::planning;
                      });
  }
  if (expelled && !faults_) phase_ = Phase::returning;
}

// A node whose admission was lost too, or that knows no current member, is only refused.
bool RecoveryOperator::can_be_told(uint32_t machine) {
  return cluster_->member_at(machine) && !cluster_->is_blank(machine) &&
         std::ranges::any_of(known_members_[machine],
                             [this](uint32_t each) { return !is_lost(each); });
}

// One at a time: two lost nodes that meet can elect a leader, which no protocol can prevent.
void RecoveryOperator::return_next_machine() {
  const uint32_t machine = *lost_.begin();
  testkit::SimNode& node = cluster_->node(machine);
  if (!node.process()) return cluster_->start_lost(machine);
  const bool told = knows_its_removal(machine);
  if (!told && can_be_told(machine)) return;
  if (told) GREY_MARK("sim: a lost node returns and learns that it is removed");
  lost_.erase(machine);
  cluster_->reinstall(machine);
  cluster_->command(cluster_->any_daemon(&random_), "members/add",
                    serialize(json::object{{"address", address_of(machine)}}));
}

}  // namespace grey::sim
