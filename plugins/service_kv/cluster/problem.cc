#include "cluster/problem.h"

#include <iterator>
#include <utility>

#include "grey/glue/blocked_loop.h"

namespace grey::kv {
namespace {

constexpr auto kWarning = ProblemKind::Severity::warning;
constexpr auto kCritical = ProblemKind::Severity::critical;
constexpr auto kOnClient = ProblemKind::RunOn::client;
constexpr auto kOnNode = ProblemKind::RunOn::node;
constexpr bool kStopsNode = true;
constexpr char kJournalCommand[] = "journalctl -u greyd -n 50 --no-pager";
constexpr char kRepairPreviewCommand[] = "greyctl repair --data-dir /var/lib/grey --dry-run";

constexpr ProblemKind kProblemKinds[] = {
    {ProblemCode::starting, "node.starting", kWarning, "The node is starting. Wait for it.",
     kOnClient, "greyctl cluster wait"},
    {ProblemCode::bootstrap_waiting, "bootstrap.waiting", kWarning,
     "Start greyd on the named peers, if any, and check their DNS names and Raft ports.", kOnNode,
     kJournalCommand},
    {ProblemCode::bootstrap_blocked, "bootstrap.blocked", kWarning,
     "Add the node from a member if the cluster exists. Otherwise correct its configuration or "
     "data directory as described, and restart it.",
     kOnNode, "greyctl config check"},
    {ProblemCode::removed, "node.removed", kWarning,
     "This node is not a member. Use a member, or empty its data directory and add it again.",
     kOnNode, kJournalCommand},
    {ProblemCode::stopping, "node.stopping", kWarning,
     "Use another member. If the shutdown is unexpected, read this node's log.", kOnNode,
     kJournalCommand},
    {ProblemCode::rolled_back, "node.rolled_back", kWarning,
     "Keep the other nodes running until this one has caught up, and find out what rolled its data "
     "back. This warning stays until the node restarts.",
     kOnClient, "greyctl cluster wait --limit 1h"},
    {ProblemCode::node_other, "node.problem", kWarning, "The node's log has the details.", kOnNode,
     kJournalCommand, kStopsNode},
    {ProblemCode::no_response, "nodes.no_response", kCritical,
     "Check that greyd is running and reachable. If the node is permanently lost and the cluster "
     "still has a quorum, replace or force-remove it.",
     kOnNode, "systemctl status greyd"},
    {ProblemCode::too_few_members, "members.too_few", kWarning,
     "Start a new node and add it by its Raft address.", kOnClient,
     "greyctl cluster add-member HOST:9080"},
    {ProblemCode::join_stalled, "members.join_stalled", kWarning,
     "Check that the new node is running and can reach the members, or cancel its job.", kOnClient,
     "greyctl cluster jobs"},
    {ProblemCode::rejoin_blocked, "members.rejoin_blocked", kWarning,
     "The node rejoins automatically once the stated obstacle is gone. Check the other members.",
     kOnClient, "greyctl cluster members"},
    {ProblemCode::members_outdated, "members.outdated", kWarning,
     "Add a current member to the node's cluster.bootstrap_peers, then restart it.", kOnNode,
     "systemctl restart greyd", kStopsNode},
    {ProblemCode::split_brain, "members.split_brain", kWarning,
     "Keep clients away from the node that is alone. Compare the cluster id on both sides before "
     "emptying any data directory.",
     kOnClient, "greyctl cluster status"},
    {ProblemCode::quorum_lost, "quorum.lost", kCritical,
     "Bring the missing nodes or links back. Use greyctl recover only if a majority is permanently "
     "lost.",
     kOnClient, "greyctl cluster replication"},
    {ProblemCode::write_quorum, "quorum.write_unmet", kCritical,
     "Bring the missing replicas back, or lower write_quorum with greyctl cluster set.", kOnClient,
     "greyctl cluster replication"},
    {ProblemCode::lagging, "replicas.lagging", kWarning,
     "Replicas catch up automatically once their nodes are reachable. See which are behind.",
     kOnClient, "greyctl cluster replication"},
    {ProblemCode::rebuilding, "replicas.rebuilding", kWarning,
     "Keep the other replicas running so that this one can catch up, and check the node's disk.",
     kOnClient, "greyctl cluster wait --limit 1h"},
    {ProblemCode::corrupt, "replicas.corrupt", kWarning,
     "The replica is rebuilt from the others. Keep them running, and check the node's disk.",
     kOnClient, "greyctl cluster wait --limit 1h", kStopsNode},
    {ProblemCode::no_intact_replica, "replicas.no_intact_copy", kCritical,
     "Start any nodes that are down. If that does not help, stop this node's greyd and preview a "
     "repair, one node at a time.",
     kOnNode, kRepairPreviewCommand, kStopsNode},
    {ProblemCode::failed, "replicas.failed", kWarning,
     "Check the node's disk and log. Then stop its greyd and preview a repair, one node at a time.",
     kOnNode, kRepairPreviewCommand, kStopsNode},
    {ProblemCode::diverged, "replicas.diverged", kWarning,
     "Compare the replicas again. One that differs from the majority is rebuilt.", kOnClient,
     "greyctl cluster verify"},
    {ProblemCode::no_space, "replicas.no_space", kCritical,
     "Add disk space or delete keys; writes resume automatically. Doctor names the full disks.",
     kOnClient, "greyctl doctor"},
    {ProblemCode::impaired, "replicas.impaired", kWarning,
     "Check the node's disk. Its log has the details.", kOnNode, kJournalCommand, kStopsNode},
    {ProblemCode::unclassified, "replicas.unclassified", kWarning,
     "Do what the message says. The node's log has the details.", kOnNode, kJournalCommand,
     kStopsNode},
    {ProblemCode::stuck_locks, "transactions.stuck_locks", kWarning,
     "The shard that decides these transactions cannot commit. The locks are resolved once its "
     "nodes are back and have disk space.",
     kOnClient, "greyctl cluster replication"},
    {ProblemCode::recovery, "recovery.unacknowledged", kWarning,
     "Check the affected data, then clear the report.", kOnClient, "greyctl recover acknowledge"},
    {ProblemCode::rules_unconfirmed, "access.unconfirmed", kCritical,
     "Restore the control group's quorum and the node's links to it. Requests then resume.",
     kOnClient, "greyctl cluster members"},
    {ProblemCode::relayed, "links.relayed", kWarning,
     "Open the Raft port between the two nodes in both directions. Doctor checks every link.",
     kOnClient, "greyctl doctor"},
    {ProblemCode::slow_disk, "disk_latency.slow", kWarning,
     "Look for disk errors and for other users of the disk. Replace the node if the disk is "
     "failing.",
     kOnNode, "journalctl -k -p warning -n 100", kStopsNode},
    {ProblemCode::certificate_reload, "certificates.reload_failed", kWarning,
     "The node still uses its previous certificate. Correct the file and reload.", kOnNode,
     "systemctl reload greyd"},
    {ProblemCode::certificate_expiry, "certificates.renewal_due", kWarning,
     "Issue and install new certificates. See which ones expire on each node.", kOnClient,
     "greyctl certs status"},
    {ProblemCode::crl_expired, "certificates.crl_expired", kWarning,
     "Install a current revocation list and reload.", kOnNode, "systemctl reload greyd"},
    {ProblemCode::restart_pending, "versions.restart_pending", kWarning,
     "Restart the named nodes one at a time, and wait for a healthy cluster in between.", kOnNode,
     "systemctl restart greyd", kStopsNode},
    {ProblemCode::zone_down, "zones.down", kCritical,
     "Check the zone's power and network. Its nodes rejoin automatically when they are back.",
     kOnClient, "greyctl cluster members"},
    {ProblemCode::backup_overdue, "backup.overdue", kWarning,
     "Check that the backup agent is running, and read its log. If the repository is retired, run "
     "greyctl cluster set --forget-repository NAME.",
     kOnClient, "greyctl backup list --from REPOSITORY"},
    {ProblemCode::backup_failed, "backup.failed", kWarning,
     "Correct the error; it clears when that agent works again. If the agent or the repository is "
     "retired, run "
     "greyctl cluster set --forget-repository NAME.",
     kOnClient, "greyctl backup list --from REPOSITORY"},
    {ProblemCode::split_stalled, "splits.stalled", kCritical,
     "The shard resumes automatically once the control group and both sides of its split have a "
     "quorum. Bring the missing nodes back, or free their disk space.",
     kOnClient, "greyctl cluster jobs"},
    {ProblemCode::keyspace_port, "keyspaces.port_unavailable", kWarning,
     "The node retries every second. Free the port, or choose another with greyctl etcd keyspace "
     "create NAME --port PORT.",
     kOnNode, "ss -ltnp"},
    {ProblemCode::import_interrupted, "keyspaces.import_interrupted", kWarning,
     "Unless the command is still running, repeat it. Before you repeat a migration, delete the "
     "keyspace, which also releases its port.",
     kOnClient, "greyctl etcd keyspace list"},
    {ProblemCode::quota_exceeded, "quotas.exceeded", kWarning,
     "Delete keys under the prefix, or raise the limit with greyctl quota set.", kOnClient,
     "greyctl quota list"},
    {ProblemCode::config_reload, "config.reload_failed", kWarning,
     "The node still uses its previous settings; do not restart it. Its log has the errors. "
     "Correct the file, then run systemctl reload greyd.",
     kOnNode, kJournalCommand},
    {ProblemCode::config_restart, "config.restart_pending", kWarning,
     "Restart the named nodes one at a time, and wait for a healthy cluster in between. To keep "
     "the running settings, revert the file and reload.",
     kOnNode, "systemctl restart greyd", kStopsNode},
    {ProblemCode::keys_unavailable, "encryption.keys_unavailable", kCritical,
     "Keep the node running. Make the old or a new master key available, then rotate the keys.",
     kOnClient, "greyctl encryption rotate"},
    {ProblemCode::member_plaintext, "encryption.node_off", kWarning,
     "Set security.encryption.key_provider, restart one node at a time, and rewrite the files. "
     "greyctl cluster set require_encryption=true then refuses nodes without it.",
     kOnClient, "greyctl encryption status", kStopsNode},
    {ProblemCode::rebuild_blocked, "members.rebuild_blocked", kWarning,
     "Start the node that is down, or remove the stated obstacle. The rebuild then continues "
     "automatically.",
     kOnClient, "greyctl cluster jobs"},
    {ProblemCode::loop_blocked, "node.loop_blocked", kCritical,
     "The node exits after runtime.blocked_loop_timeout, and its log has a backtrace. If that "
     "recurs, start the node without the named plugin.",
     kOnNode, kJournalCommand},
    {ProblemCode::loop_disk_wait, "node.disk_stalled", kCritical,
     "Check the node's disk. The node resumes automatically when the disk responds.", kOnNode,
     "journalctl -k -p warning -n 100"},
    {ProblemCode::plugin_workers, "plugins.workers_blocked", kWarning,
     "Check what the plugin waits for, such as a remote service or the disk.", kOnNode,
     kJournalCommand},
    {ProblemCode::plugin_metrics, "plugins.invalid_metric", kWarning,
     "The other metrics are not affected. Report the series to the plugin's author.", kOnNode,
     kJournalCommand},
    {ProblemCode::plugin_failed, "plugins.failed", kWarning,
     "The node keeps serving without the extension. Correct the cause, then restart the node.",
     kOnNode, kJournalCommand, kStopsNode},
    {ProblemCode::plugin_problem, "plugins.problem", kWarning,
     "Correct the cause that the message names. The node needs no restart.", kOnNode,
     kJournalCommand},
};

constexpr bool has_every_code_in_order() {
  for (size_t i = 0; i < std::size(kProblemKinds); ++i) {
    if (static_cast<size_t>(kProblemKinds[i].code) != i) return false;
  }
  return std::size(kProblemKinds) == static_cast<size_t>(ProblemCode::count);
}
static_assert(has_every_code_in_order());

// A topic that ends with a dot is a prefix.
constexpr std::pair<std::string_view, ProblemCode> kProblemTopics[] = {
    {kRulesUnconfirmedTopic, ProblemCode::rules_unconfirmed},
    {"cluster.foreign_caller", ProblemCode::split_brain},
    {"cluster.foreign_member", ProblemCode::split_brain},
    {"cluster.unknown_member", ProblemCode::members_outdated},
    {"cluster.wiped", ProblemCode::rejoin_blocked},
    {"config.reload", ProblemCode::config_reload},
    {"config.restart", ProblemCode::config_restart},
    {"encryption.keys", ProblemCode::keys_unavailable},
    {kInterruptedImportTopic, ProblemCode::import_interrupted},
    {kKeyspacePortTopic, ProblemCode::keyspace_port},
    {kBlockedLoopTopic, ProblemCode::loop_blocked},
    {kLoopDiskWaitTopic, ProblemCode::loop_disk_wait},
    {"peers.relay.", ProblemCode::relayed},
    {"plugins.failed.", ProblemCode::plugin_failed},
    {"plugins.metrics.", ProblemCode::plugin_metrics},
    {"plugins.problem.", ProblemCode::plugin_problem},
    {"plugins.workers.", ProblemCode::plugin_workers},
    {"raft.slow_disk", ProblemCode::slow_disk},
    {"restart", ProblemCode::restart_pending},
    {"tls.expiry", ProblemCode::certificate_expiry},
    {"tls.reload", ProblemCode::certificate_reload},
    {"tls.revocations", ProblemCode::crl_expired},
};

}  // namespace

const ProblemKind& problem_kind(ProblemCode code) {
  return kProblemKinds[static_cast<size_t>(code)];
}

ProblemCode problem_with_id(std::string_view id) {
  for (const ProblemKind& kind : kProblemKinds) {
    if (id == kind.id) return kind.code;
  }
  return ProblemCode::unclassified;
}

ProblemCode problem_with_topic(std::string_view topic) {
  for (const auto& [name, code] : kProblemTopics) {
    if (name.ends_with('.') ? topic.starts_with(name) : topic == name) return code;
  }
  return ProblemCode::node_other;
}

}  // namespace grey::kv
