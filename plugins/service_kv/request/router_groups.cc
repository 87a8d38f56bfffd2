// The part of Router that owns the groups of its loop.
#include <memory>
#include <string>
#include <utility>

#include "grey/glue/plugin.h"
#include "grey/glue/status.h"
#include "layout/placement.h"
#include "request/router.h"
#include "shard/data_fault.h"

namespace grey::kv {

void Router::begin(std::shared_ptr<const Topology> topology,
                   const std::vector<ReplicaAtStart>& replicas) {
  topology_ = std::move(topology);
  add_routes();
  for (ShardReplica* replica : replicas_) {
    const ReplicaAtStart& start = replicas[replica->group_number()];
    replica->was_examined = !start.awaits_fork;
    if (start.replica.id != 0) open(replica, start);
  }
}

// The route of a group that has ended stays, and passes operations on.
void Router::add_routes() {
  for (auto group = static_cast<uint32_t>(routes_.size()); group < topology_->groups(); ++group) {
    const bool lives_here = shared_->consensus->loop_of(group) == index_;
    routes_.push_back(lives_here ? std::make_unique<GroupRoute>(this, group) : nullptr);
    if (!lives_here) continue;
    here_.push_back(routes_.back().get());
    replicas_.push_back(here_.back()->replica());
  }
}

void Router::open(ShardReplica* replica, const ReplicaAtStart& start) {
  ErrorText error = empty_error_text();
  Status status = start.status;
  if (status.ok()) {
    status = replica->open(shared_->consensus, start.replica, &error);
  } else {
    set_error(&error,
              "the storage engine cannot open the shard; stop this node and run greyctl repair");
    if (is_data_fault(status)) shared_->corrupt->add(replica->group_number(), status);
  }
  if (status.ok()) return;
  replica->set_problem(describe(status) + ": " + error.text);
  if (start.status.ok() && status.code == StatusCode::unsupported && start.replica.founds &&
      replica->group_number() == kControlGroup) {
    const std::string reason =
        std::string("the consensus plugin cannot run this cluster: ") + error.text +
        ". Change the settings, and start again with an empty data directory";
    return shared_->host->request_shutdown(reason.c_str());
  }
  log_line(shared_->host, LogLevel::error, "the replica of ", group_name(replica->group_number()),
           " cannot be opened: ", describe(status), ": ", error.text);
}

void Router::set_topology(std::shared_ptr<const Topology> topology) {
  topology_ = std::move(topology);
  for (GroupRoute* next : here_) next->topology_changed();
  if (stop_done_) return;
  add_routes();
  const auto is_known = [this](const Operation& each) { return each.group < routes_.size(); };
  for (Operation* operation : topology_wait_.take(is_known)) arrive(operation);
}

GroupRoute* Router::route(uint32_t group) {
  return group < routes_.size() ? routes_[group].get() : nullptr;
}

ShardReplica* Router::replica(uint32_t group) {
  GroupRoute* home = route(group);
  return home ? home->replica() : nullptr;
}

void Router::collect(std::vector<GroupReport>* out) {
  if (!topology_) return;
  for (ShardReplica* next : replicas_) {
    if (!next->group() && next->problem().empty()) continue;
    if (map().is_gone(next->group_number())) continue;
    GroupReport& report =
        out->emplace_back(report_group(next->group_number(), next->group(), next->problem()));
    if (*next->health().problem() != '\0') report.installed = false;
    report.replica_id = next->replica_id();
    report.no_space = report.no_space || next->engine_is_full();
    report.waits_for = next->waits_for;
    report.split = next->split_report();
    if (const StuckLocks& stuck = next->stuck_locks(); stuck.count != 0) {
      if (!report.problem.empty()) report.problem += "; ";
      report.problem += kStuckLocksProblem + std::to_string(stuck.count) +
                        ". Their keys are blocked, and the oldest waits for " +
                        group_name(stuck.blocker);
      report.problem += stuck.blocker < map().groups()
                            ? ". Bring that shard's nodes back or free their disk space; if they "
                              "are permanently lost, run greyctl recover plan"
                            : ", which this node does not know. If a recovery has undone its "
                              "split, run greyctl cluster split until that number is in use again";
    }
  }
}

}  // namespace grey::kv
