#include "operations_checker.h"

#include "admin/json_fields.h"
#include "grey/glue/mark.h"

namespace grey::sim {
namespace {

// What the service reports when it knows no cause.
constexpr char kPlaceholderBlocker[] = "waiting for the next reports from the members";
constexpr uint64_t kPollMs = 2000;
constexpr uint32_t kMaxPollsWithoutBlocker = 20;
// A configuration that excludes the expelled members may already be in flight.
constexpr uint32_t kMaxPollsWithoutQuorum = 15;

}  // namespace

OperationsChecker::OperationsChecker(SimCluster* cluster)
    : cluster_(cluster), random_(cluster->world().random().branch()) {}

void OperationsChecker::start() {
  cluster_->after_ms(kPollMs, [this] { start(); });
  check_quorums();
  SimDaemon* daemon = cluster_->any_daemon(&random_);
  if (!daemon) return;
  daemon->act("jobs/list", "{}", testkit::kSecondNs,
              [this](uint32_t status, const std::string& body) {
                if (status == 200) check_jobs(body);
              });
  for (const char* name : {"cluster/stats", "cluster/diagnostics"}) {
    daemon->document(name, [cluster = cluster_, name](uint32_t status, const std::string& body) {
      if (status != 200 || kv::fields_of(body).contains("nodes")) return;
      cluster->fail(std::string(name) + " is malformed: " + body);
    });
  }
}

void OperationsChecker::check_quorums() {
  if (cluster_->has_lost_machines()) return;
  const MembersJudge& members = cluster_->members_judge();
  for (uint32_t group = 0; group < cluster_->map().groups(); ++group) {
    const std::set<uint32_t> voters = members.voters_of(group);
    size_t expelled = 0;
    for (const uint32_t voter : voters) {
      const kv::Member* member = members.state().member(voter);
      if (member && !member->belongs()) ++expelled;
    }
    uint32_t& polls = polls_without_quorum_[group];
    polls = expelled != 0 && 2 * expelled >= voters.size() ? polls + 1 : 0;
    if (polls <= kMaxPollsWithoutQuorum) continue;
    cluster_->fail("a command destroyed a quorum: " + std::to_string(expelled) + " of the " +
                   std::to_string(voters.size()) + " voters of group " + std::to_string(group) +
                   " were expelled");
  }
}

void OperationsChecker::check_jobs(const std::string& listing) {
  const boost::json::object fields = kv::fields_of(listing);
  for (const boost::json::value& job : fields.at("jobs").as_array()) {
    if (job.at("done").as_bool()) continue;
    const boost::json::array& blockers = job.at("blockers").as_array();
    const bool blocked = !blockers.empty() && blockers.front() != kPlaceholderBlocker;
    if (blocked) GREY_MARK("sim: a job names a blocker");
    const std::string progress = serialize(job.at("phase")) + serialize(job.at("percent"));
    Stall& stall = stalls_[job.at("job").as_int64()];
    if (blocked || stall.progress != progress) stall = {progress, 0};
    if (++stall.polls > kMaxPollsWithoutBlocker) {
      cluster_->fail("a job stalls without a blocker: " + serialize(job));
    }
  }
}

void OperationsChecker::check_member_lists() {
  std::string committed;
  for (const auto& [number, member] : cluster_->members_judge().state().members) {
    if (member.belongs()) committed += " " + member.node_id + ":" + state_name(member.state);
  }
  for (uint32_t machine = 1; machine <= cluster_->size(); ++machine) {
    const kv::Member* own = cluster_->member_at(machine);
    SimDaemon* daemon = cluster_->daemon(machine);
    if (!own || !own->belongs() || !daemon) continue;
    daemon->document("cluster/members", [=, this](uint32_t, const std::string& body) {
      const boost::json::object fields = kv::fields_of(body);
      std::string reported;
      for (const boost::json::value& member : fields.at("members").as_array()) {
        reported += " " + kv::text_at(member.as_object(), "id");
        reported += ":" + kv::text_at(member.as_object(), "state");
      }
      if (reported == committed) return;
      std::string violation = "stale control state: " + cluster_->node(machine).name();
      cluster_->fail(
          violation.append(" reports").append(reported).append(" instead of").append(committed));
    });
  }
}

}  // namespace grey::sim
