// The kinds of problem in the cluster's status, each with a stable id and a remedy. To add one,
// extend ProblemCode, the table in problem.cc and docs/troubleshooting.md.
#ifndef GREY_SERVICE_KV_CLUSTER_PROBLEM_H_
#define GREY_SERVICE_KV_CLUSTER_PROBLEM_H_

#include <cstdint>
#include <set>
#include <string>
#include <string_view>

namespace grey::kv {

enum class ProblemCode {
  starting,
  bootstrap_waiting,
  bootstrap_blocked,
  removed,
  stopping,
  rolled_back,
  node_other,
  no_response,
  too_few_members,
  join_stalled,
  rejoin_blocked,
  members_outdated,
  split_brain,
  quorum_lost,
  write_quorum,
  lagging,
  rebuilding,
  corrupt,
  no_intact_replica,
  failed,
  diverged,
  no_space,
  impaired,
  unclassified,
  stuck_locks,
  recovery,
  rules_unconfirmed,
  relayed,
  slow_disk,
  certificate_reload,
  certificate_expiry,
  crl_expired,
  restart_pending,
  zone_down,
  backup_overdue,
  backup_failed,
  split_stalled,
  keyspace_port,
  import_interrupted,
  quota_exceeded,
  config_reload,
  config_restart,
  keys_unavailable,
  member_plaintext,
  rebuild_blocked,
  loop_blocked,
  loop_disk_wait,
  plugin_workers,
  plugin_metrics,
  plugin_failed,
  plugin_problem,
  count,
};

struct ProblemKind {
  enum class Severity { warning, critical };
  enum class RunOn { client, node };

  ProblemCode code;
  const char* id;  // Clients and other nodes depend on it.
  Severity severity;
  const char* remedy;
  RunOn run_on;  // A client's command is a greyctl command that accepts connection flags.
  const char* command;
  // The remedy or the message may ask to stop, restart, repair or replace a running member.
  bool stops_node = false;
};

struct Problem {
  ProblemCode code = ProblemCode::node_other;
  std::string message;            // For people; never parsed.
  std::set<uint32_t> nodes = {};  // Member numbers; 0 is this node while it is not a member.
  std::set<uint32_t> groups = {};
  uint64_t since_ms = 0;
  std::string stop_warning = {};  // Why the remedy must wait; see stop_safety.h.
};

// The topic of the notice that a node reports while it cannot confirm its access rules.
inline constexpr char kRulesUnconfirmedTopic[] = "access.unconfirmed";
// Those for ports that it cannot open, and for imports that have stalled in the shards it leads.
inline constexpr char kKeyspacePortTopic[] = "keyspaces.port";
inline constexpr char kInterruptedImportTopic[] = "keyspaces.import_interrupted";

const ProblemKind& problem_kind(ProblemCode code);
// For an id in a group's report; `unclassified` if this release does not know it.
ProblemCode problem_with_id(std::string_view id);
// For a notice; `node_other` if the topic is unknown.
ProblemCode problem_with_topic(std::string_view topic);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_CLUSTER_PROBLEM_H_
