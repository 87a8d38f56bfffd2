// Checks of the cluster as a whole: members, quorum, load and jobs.
#include <algorithm>
#include <set>

#include "busiest_view.h"
#include "doctor/checks.h"
#include "doctor/fault_tolerance.h"
#include "doctor/node_reports.h"
#include "doctor/phrases.h"
#include "doctor/rebuild_findings.h"
#include "json_view.h"

namespace greyctl::doctor {
namespace {

constexpr double kHotMinimumPerS = 1000;
constexpr double kHotFactor = 5;  // Times the mean of the other shards.
constexpr size_t kListedHotShards = 5;
constexpr double kJobStepLimitMs = 2 * 60'000;
constexpr double kJobFirstMoveLimitMs = 30 * 60'000;
constexpr double kJobLimitMs = 24 * 60 * 60'000;

// A running job always names a blocker, even if that only describes its current step.
enum class BlockerKind { progress, unclear, obstacle };

struct JobBlocker {
  std::string text;
  BlockerKind kind = BlockerKind::progress;
};

// The first of the job's most serious blockers. Its text is empty if there is none.
JobBlocker worst_blocker(const boost::json::value& job) {
  const boost::json::array& texts = list_at(job, "blockers");
  const boost::json::array& kinds = list_at(job, "blocker_kinds");
  JobBlocker worst;
  for (size_t i = 0; i < texts.size(); ++i) {
    const std::string name = i < kinds.size() ? display(kinds[i]) : "";
    BlockerKind kind = BlockerKind::unclear;
    if (name == "progress") kind = BlockerKind::progress;
    if (name == "obstacle") kind = BlockerKind::obstacle;
    if (i == 0 || kind > worst.kind) worst = {display(texts[i]), kind};
  }
  return worst;
}

// Null if the job appears to make progress. Only the age of the whole job is known, not that of
// its phase, and a drain takes as long as its data requires.
std::optional<Severity> stall_severity(const boost::json::value& job, BlockerKind kind,
                                       double age_ms) {
  if (age_ms < kJobStepLimitMs) return std::nullopt;
  const std::string phase = field(job, "phase");
  // A split job also waits while other shards split.
  const bool copies_data = phase == "moving" || phase == "leaving" || field(job, "kind") == "split";
  if (!copies_data) return Severity::warning;
  if (kind == BlockerKind::obstacle) return Severity::warning;
  const bool has_moved = number_at(job, "percent").value_or(0) > 0;
  if (kind == BlockerKind::unclear || age_ms >= (has_moved ? kJobLimitMs : kJobFirstMoveLimitMs)) {
    return Severity::advice;
  }
  return std::nullopt;
}

// The silent voters of the shards that have too few others for an election to succeed.
std::vector<std::string> nodes_needed_for_quorum(const Documents& documents) {
  const std::vector<std::string> silent = silent_nodes(documents);
  std::set<std::string> needed;
  for (const boost::json::value& shard : list_at(documents.stats.body, "shards")) {
    if (is_true(shard, "has_quorum")) continue;
    size_t voters = 0;
    std::vector<std::string> missing;
    for (const boost::json::value& replica : list_at(shard, "replicas")) {
      if (field(replica, "role") == "learner") continue;
      ++voters;
      const std::string node = field(replica, "node");
      if (std::count(silent.begin(), silent.end(), node) != 0) missing.push_back(node);
    }
    if (2 * missing.size() >= voters) needed.insert(missing.begin(), missing.end());
  }
  return {needed.begin(), needed.end()};
}

std::vector<std::string> nodes_linked_to(const Documents& documents, const std::string& id) {
  std::vector<std::string> linked;
  for (const boost::json::value& node : list_at(documents.diagnostics.body, "nodes")) {
    for (const boost::json::value& link : list_at(node, "links")) {
      if (field(link, "to") == id && field(link, "state") == "direct") {
        linked.push_back(field(node, "id"));
      }
    }
  }
  return linked;
}

std::string down_since_suffix(const Documents& documents, const std::string& id) {
  for (const boost::json::value& node : list_at(documents.members.body, "members")) {
    const std::string since = time_field(node, "down_since_ms");
    if (field(node, "id") == id && !since.empty()) return " since " + since;
  }
  return "";
}

std::vector<std::string> as_node_list(const std::string& id) {
  return id.empty() ? std::vector<std::string>() : std::vector{id};
}

struct ShardLoad {
  std::string shard;
  std::string leader;
  double reads_per_s = 0;
  double writes_per_s = 0;
  double total() const { return reads_per_s + writes_per_s; }
};

// Describes the busiest key, of `shard` unless that is empty, and the cluster's busiest client.
// Names that the caller may not see, or that a support bundle omits, are left out.
std::string busiest_suffix(const boost::json::value& stats, const std::string& shard = "") {
  std::string suffix;
  const auto add = [&suffix](const std::string& subject, const boost::json::value& entry) {
    suffix += "; " + subject + " (" + rate_text(total_rate(entry)) + " requests/s)";
  };
  for (const boost::json::value& key : list_at(stats, "busiest_keys")) {
    if (!shard.empty() && field(key, "shard") != shard) continue;
    const std::optional<std::string> name = busy_key_name(key);
    add("busiest key: " + (name ? "'" + *name + "'" : "name hidden"), key);
    break;
  }
  const boost::json::array& clients = list_at(stats, "busiest_clients");
  if (!clients.empty() && !field(clients[0], "identity").empty()) {
    add("busiest client: " + field(clients[0], "identity") + " at " + field(clients[0], "address"),
        clients[0]);
  }
  return suffix;
}

Finding hot_shard_finding(const ShardLoad& load, double others_mean,
                          const boost::json::value& stats) {
  return {.id = "hot_shards.hot",
          .nodes = as_node_list(load.leader),
          .cause = "Shard " + load.shard + " serves " + whole_text(load.reads_per_s) +
                   " reads and " + whole_text(load.writes_per_s) +
                   " writes per second; the other shards average " + whole_text(others_mean) +
                   " requests" + busiest_suffix(stats, load.shard) + ".",
          .remedy =
              "One thread serves a shard. If it is saturated, split it with greyctl cluster split, "
              "spread the load over more keys or hash tags, or use stale reads. greyctl top lists "
              "more keys and clients.",
          .command = "top -H -b -n 1 -p \"$(pidof -s greyd)\"",
          .run_on = load.leader};
}

}  // namespace

CheckResult check_nodes(const Documents& documents) {
  CheckResult result{.id = "nodes"};
  const std::vector<std::string> silent = silent_nodes(documents);
  if (silent.empty()) {
    const size_t count = nodes_reporting(documents, "id", &result).size();
    result.summary = std::to_string(count) + " of " + std::to_string(count) + " responding";
  }
  // Members cannot be replaced without a quorum.
  const boost::json::value& status = documents.status.body;
  const boost::json::value& shards = value_at(status, "shards");
  const bool has_quorum = !field(status, "leader").empty() &&
                          number_at(shards, "with_leader") == number_at(shards, "total");
  for (const std::string& id : silent) {
    const std::vector<std::string> linked = nodes_linked_to(documents, id);
    result.findings.push_back(
        {.id = "nodes.no_response",
         .severity = Severity::critical,
         .nodes = {id},
         .cause = id + " is down (no response to " + field(documents.diagnostics.body, "node") +
                  down_since_suffix(documents, id) +
                  (linked.empty() ? "): greyd is stopped, or its machine is off or cut off."
                                  : "), but is still connected to " + joined(linked) +
                                        ": it is frozen, overloaded or partly cut off.") +
                  rebuild_sentence(documents, id),
         .remedy = has_quorum ? "Find out why, and start or restart it. If the machine is "
                                "permanently lost, replace it with greyctl cluster replace-member."
                              : "Find out why, and start or restart it. Members cannot be replaced "
                                "or removed until the cluster has a quorum again.",
         .command = "systemctl status greyd --no-pager",
         .run_on = id,
         .stops = linked.empty() ? Stops::nothing : Stops::named_nodes});
  }
  if (auto advice = rebuild_advice(documents)) result.findings.push_back(std::move(*advice));
  return result;
}

CheckResult check_quorum(const Documents& documents) {
  CheckResult result{.id = "quorum"};
  const boost::json::value& status = documents.status.body;
  const auto total = number_at(value_at(status, "shards"), "total");
  const auto with_leader = number_at(value_at(status, "shards"), "with_leader");
  if (!total || !with_leader) {
    result.unknown = {status.is_null() ? documents.status.error : "the status has no shard counts"};
    return result;
  }
  if (field(status, "cluster_id").empty()) {
    result.findings.push_back(
        {.id = "quorum.not_formed",
         .severity = Severity::critical,
         .cause = "The node at the endpoint is not a member of a cluster yet.",
         .remedy = "Start all of its cluster.bootstrap_peers, or add it to their cluster.",
         .command = "greyctl cluster status"});
    return result;
  }
  std::vector<std::string> stopped;
  if (*with_leader < *total) {
    stopped.push_back(whole_text(*total - *with_leader) + " of " + whole_text(*total) + " shards");
  }
  if (field(status, "leader").empty()) stopped.emplace_back("the control group");
  result.summary = "every shard has a leader; fault tolerance " + field(status, "fault_tolerance");
  if (stopped.empty()) {
    if (auto advice = fault_tolerance_advice(documents)) result.findings = {std::move(*advice)};
    return result;
  }
  Finding finding{
      .id = "quorum.lost",
      .severity = Severity::critical,
      .nodes = silent_nodes(documents),
      .cause = "There is no leader with a quorum for " + joined(stopped, " and ") + ".",
      .remedy = "An election takes a few seconds. If this lasts, see which replicas are missing.",
      .command = "greyctl cluster replication"};
  // A recovery can lose writes, so it is mentioned only if elections cannot restore the quorum.
  if (auto needed = nodes_needed_for_quorum(documents); !needed.empty()) {
    finding.nodes = std::move(needed);
    finding.remedy =
        "Try another endpoint, in case this one is cut off. Bring the nodes or their links back, "
        "which loses nothing. Only if they are permanently lost, plan a recovery.";
    finding.command = "greyctl recover plan --lost " + shell_word(joined(finding.nodes, ","));
  }
  result.findings.push_back(std::move(finding));
  return result;
}

CheckResult check_hot_shards(const Documents& documents) {
  CheckResult result{.id = "hot_shards"};
  const boost::json::array& shards = list_at(documents.stats.body, "shards");
  if (shards.empty()) {
    result.unknown = {documents.stats.error.empty() ? kNoCluster : documents.stats.error};
  }
  std::vector<ShardLoad> loads;
  double sum = 0;
  for (const boost::json::value& shard : shards) {
    const auto reads = number_at(shard, "reads_per_s");
    const auto writes = number_at(shard, "writes_per_s");
    if (!reads || !writes || field(shard, "leader").empty()) continue;
    loads.push_back({field(shard, "shard"), field(shard, "leader"), *reads, *writes});
    sum += loads.back().total();
  }
  if (loads.size() < shards.size()) {
    result.unknown = {"no load reported for " + counted(shards.size() - loads.size(), "shard")};
  } else if (value_at(documents.stats.body, "load_complete") == false) {
    result.unknown = {"some members did not report their clients' load"};
  }
  if (loads.empty()) return result;
  std::stable_sort(loads.begin(), loads.end(), [](const ShardLoad& one, const ShardLoad& other) {
    return one.total() > other.total();
  });
  result.summary = "the busiest shard serves " + whole_text(loads.front().total()) + " requests/s" +
                   busiest_suffix(documents.stats.body);
  for (size_t i = 0; i < std::min(loads.size() - 1, kListedHotShards); ++i) {
    const double others_mean = (sum - loads[i].total()) / static_cast<double>(loads.size() - 1);
    if (loads[i].total() < std::max(kHotMinimumPerS, kHotFactor * others_mean)) break;
    result.findings.push_back(hot_shard_finding(loads[i], others_mean, documents.stats.body));
  }
  return result;
}

CheckResult check_jobs(const Documents& documents) {
  CheckResult result{.id = "jobs"};
  if (!documents.jobs.error.empty()) result.unknown = {documents.jobs.error};
  const auto now_ms = number_at(documents.status.body, "as_of_ms");
  size_t running = 0;
  for (const boost::json::value& job : list_at(documents.jobs.body, "jobs")) {
    if (is_true(job, "done")) continue;
    ++running;
    const auto begun_ms = number_at(job, "begun_ms");
    if (!now_ms || !begun_ms) {
      result.unknown.push_back("the age of job " + field(job, "job") + " is not known");
      continue;
    }
    const double age_ms = *now_ms - *begun_ms;
    const auto [blocker, kind] = worst_blocker(job);
    const auto severity = stall_severity(job, kind, age_ms);
    if (!severity) continue;
    if (*severity == Severity::advice && member(job, "blocker_kinds") == nullptr) {
      result.unknown.push_back("the control leader's release does not report whether job " +
                               field(job, "job") + " is blocked");
    }
    result.findings.push_back(
        {.id = "jobs.stalled",
         .severity = *severity,
         .nodes = as_node_list(field(job, "member")),
         .cause = "Job " + field(job, "job") + " (" + field(job, "kind") + ") is still " +
                  field(job, "phase") + " after " + span_text(age_ms) +
                  (blocker.empty() ? "" : ": " + blocker) + ".",
         .remedy = *severity == Severity::advice
                       ? "It may only be slow. Check whether its percentage or blockers change."
                       : "Remove the blocker, or cancel the job with --cancel.",
         .command = "greyctl cluster jobs"});
  }
  result.summary = running == 0 ? "none running" : std::to_string(running) + " running";
  return result;
}

}  // namespace greyctl::doctor
