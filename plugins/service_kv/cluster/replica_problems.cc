#include "cluster/replica_problems.h"

#include <optional>

#include "request/shard_replica.h"

namespace grey::kv {
namespace {

// A split normally pauses its shard for a fraction of a second.
constexpr uint64_t kLongPauseNs = 3'000'000'000;

void add_stalled_split(ShardReplica* replica, GroupReport* report) {
  if (report->role != GroupRole::leader || replica->paused_ns() < kLongPauseNs) return;
  if (!report->problem.empty()) report->problem += "; ";
  report->problem += replica->machine()->is_sealed()
                         ? "requests are paused for a split that has not completed"
                         : "requests wait for data from the shard that it was split from";
  report->problem_ids.emplace_back(problem_kind(ProblemCode::split_stalled).id);
}

std::optional<ProblemCode> local_problem(ShardReplica* replica, const GroupReport& report) {
  if (const ReplicaHealth& health = replica->health(); *health.problem() != '\0') {
    if (health.outvoted() || health.state() == RebuildState::intact) return ProblemCode::diverged;
    return health.state() == RebuildState::rebuilding ? ProblemCode::corrupt
                                                      : ProblemCode::no_intact_replica;
  }
  if (replica->engine_is_full()) return ProblemCode::no_space;
  if (report.role == GroupRole::failed || !replica->problem().empty()) return ProblemCode::failed;
  GroupStatus status{};
  status.struct_size = sizeof(status);
  replica->group()->status(&status);
  if (!status.problem || *status.problem == '\0') return std::nullopt;
  if (report.no_space) return ProblemCode::no_space;
  return report.installed ? ProblemCode::impaired : ProblemCode::rebuilding;
}

}  // namespace

void add_problem_ids(ShardReplica* replica, GroupReport* report) {
  if (const auto code = report->problem.empty() ? std::nullopt : local_problem(replica, *report)) {
    report->problem_ids.emplace_back(problem_kind(*code).id);
  }
  if (replica->stuck_locks().count != 0) {
    report->problem_ids.emplace_back(problem_kind(ProblemCode::stuck_locks).id);
  }
  add_stalled_split(replica, report);
}

std::vector<ProblemCode> problem_codes(const GroupReport& report) {
  std::vector<ProblemCode> codes;
  if (report.problem.empty()) return codes;
  codes.reserve(report.problem_ids.size());
  for (const std::string& id : report.problem_ids) codes.push_back(problem_with_id(id));
  if (!codes.empty()) return codes;
  if (report.role == GroupRole::failed) return {ProblemCode::failed};
  return {report.no_space ? ProblemCode::no_space : ProblemCode::unclassified};
}

}  // namespace grey::kv
