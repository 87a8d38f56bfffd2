#include "cluster/documents.h"

#include <boost/json.hpp>

#include <algorithm>
#include <map>

#include "cluster/backup_status.h"
#include "cluster/document_values.h"
#include "cluster/findings.h"
#include "cluster/observe.h"
#include "cluster/rebuild_status.h"
#include "cluster/stop_safety.h"
#include "cluster/usage_totals.h"
#include "control/what_if.h"
#include "layout/placement.h"

namespace grey::kv {
namespace {

namespace json = boost::json;

std::vector<GroupSummary> summaries_of(const ClusterView& view) {
  std::vector<GroupSummary> groups;
  for (const uint32_t group : serving_groups(view)) groups.push_back(summarize(view, group));
  return groups;
}

// What nodes say of themselves; those that say the same are named together.
void add_notices(const ClusterView& view, json::array* out) {
  std::map<std::string, std::vector<std::string>> nodes_by_text;
  for (const auto& [number, node] : view.reports) {
    for (const NodeNotice& notice : node.notices) {
      if (notice.kind != NoticeKind::notice) continue;
      nodes_by_text[notice.text].push_back(node_label(view, number));
    }
  }
  for (const auto& [text, nodes] : nodes_by_text) add_count(text.c_str(), nodes, out);
}

std::string serialized(json::object object, const ClusterView& view) {
  object["as_of_ms"] = view.as_of_ms;
  return json::serialize(object);
}

// All nodes were upgraded, and the cluster still writes as before; "" if that is not so.
std::string unused_level(const ClusterView& view) {
  if (!view.topology || view.reports.size() < view.topology->members.size()) return "";
  const ClusterWish& cluster = view.topology->control->cluster;
  const uint32_t in_force = cluster.level;
  const uint32_t common = level_of_reports(view);
  if (in_force == 0 || common <= std::max(in_force, cluster.next_level)) return "";
  return "all nodes support feature level " + std::to_string(common) +
         ", but the cluster is at level " + std::to_string(in_force) +
         ": run greyctl cluster finalize to complete the upgrade; you can downgrade until then";
}

// What the loss of each zone would stop, and in words where it is worth a thought: who has put all
// nodes into one knows.
json::array zones_of(const ClusterView& view, json::array* notices) {
  json::array out;
  if (!view.topology) return out;
  const auto zones = zone_outlooks(*view.topology->control, observe(view, 0));
  for (const ZoneOutlook& zone : zones) {
    json::object each;
    each["zone"] = zone.zone;
    each["members"] = zone.members;
    each["would_stop"] =
        zone.loss.unknown == 0 ? json::value(zone.loss.stopped) : json::value(nullptr);
    out.emplace_back(std::move(each));
    if (zones.size() < 2 || zone.loss.stopped == 0) continue;
    std::vector<std::string> names;
    for (size_t i = 0; i < std::min<size_t>(zone.loss.named.size(), zone.loss.stopped); ++i) {
      names.push_back(group_name(zone.loss.named[i]));
    }
    std::string text = "the loss of zone " + zone.zone + " would stop ";
    for (const std::string& name : names) text += (&name == &names.front() ? "" : ", ") + name;
    if (zone.loss.stopped > names.size()) {
      text += " and " + std::to_string(zone.loss.stopped - names.size()) + " more";
    }
    notices->emplace_back(std::move(text));
  }
  return out;
}

Document status_document(const ClusterView& view) {
  const std::vector<GroupSummary> groups = summaries_of(view);
  uint64_t with_leader = 0;
  uint64_t under_replicated = 0;
  uint64_t tolerance = ~uint64_t{0};
  for (const GroupSummary& group : groups) {
    tolerance = std::min<uint64_t>(tolerance, group.fault_tolerance);
    if (group.group == kControlGroup) continue;
    if (group.has_quorum) ++with_leader;
    if (group.good_voters < group.voters) ++under_replicated;
  }
  json::object shards;
  shards["total"] = view.shards;
  shards["with_leader"] = with_leader;
  shards["under_replicated"] = view.topology ? json::value(under_replicated) : json::value(nullptr);
  json::object out;
  out["cluster_id"] = view.topology ? json::value(uuid_text(view.topology->record.cluster_id))
                                    : json::value(nullptr);
  out["state"] = state_name(state_of(view, groups));
  out["leader"] = groups.empty() ? json::value(nullptr) : node_name(view, groups[0].leader_number);
  out["term"] = groups.empty() ? json::value(nullptr) : known(groups[0].term);
  out["version"] = view.version;
  out["members"] =
      view.topology ? json::value(view.topology->members.size()) : json::value(nullptr);
  out["fault_tolerance"] = groups.empty() ? json::value(nullptr) : json::value(tolerance);
  out["shards"] = std::move(shards);
  out["problems"] = problem_messages(view, /*with_data=*/true);
  out["findings"] = problem_findings(view);
  out["stop_warnings"] = describe_stop_warnings(view);
  json::array notices;
  out["rebuilds"] = describe_rebuilds(view, &notices);
  add_notices(view, &notices);
  if (std::string text = unused_level(view); !text.empty()) notices.emplace_back(std::move(text));
  for (const std::string& notice : view.notices) notices.emplace_back(notice);
  out["zones"] = zones_of(view, &notices);
  out["notices"] = std::move(notices);
  add_estimates(cluster_usage(view), &out);
  const auto backups = view.topology ? backup_reports_of(*view.topology->control) : BackupReports();
  out["newest_restore_point_ms"] = known(newest_restore_point_ms(backups));
  out["backups"] = describe_backup_reports(backups, view.as_of_ms);
  return {200, serialized(std::move(out), view)};
}

const char* health_of(const MemberView& member) {
  if (!member.health) return member.linked ? "alive" : "dead";
  switch (*member.health) {
    case MemberHealth::alive:
      return "alive";
    case MemberHealth::suspect:
      return "suspect";
    case MemberHealth::dead:
      return "dead";
  }
  return "dead";
}

json::value control_role(const ClusterView& view, const GroupSummary& control, uint32_t number) {
  if (control.leader_number == number) return "leader";
  const auto& placement = view.topology->placement(kControlGroup);
  const bool voter = std::any_of(placement.begin(), placement.end(), [&](const auto& each) {
    return each.node_number == number && each.role != ReplicaRole::learner;
  });
  if (!voter) return "learner";
  return view.reports.contains(number) || control.leader ? json::value("follower")
                                                         : json::value(nullptr);
}

// The JSON objects that the node tells of itself.
void add_facts(const ClusterView& view, uint32_t number, json::object* out) {
  const auto report = view.reports.find(number);
  if (report == view.reports.end()) return;
  for (const NodeNotice& notice : report->second.notices) {
    if (notice.kind != NoticeKind::fact) continue;
    boost::system::error_code failed;
    json::value fact = json::parse(notice.text, failed);
    if (!failed && !out->contains(notice.topic)) (*out)[notice.topic] = std::move(fact);
  }
}

Document members_document(const ClusterView& view) {
  json::array members;
  if (view.topology) {
    const GroupSummary control = summarize(view, kControlGroup);
    std::map<uint32_t, uint64_t> led;  // by member
    for (const GroupSummary& group : summaries_of(view)) {
      if (group.group != kControlGroup) ++led[group.leader_number];
    }
    for (const Member* each : view.topology->members) {
      const Member& member = *each;
      const auto found = view.members.find(member.number);
      const MemberView seen = found == view.members.end() ? MemberView{} : found->second;
      uint64_t shards = 0;
      for (const uint32_t group : view.topology->map.live()) {
        if (view.topology->control->groups[group].on(member.number)) ++shards;
      }
      json::object out;
      out["id"] = member.node_id;
      out["raft_addr"] = member.raft_address;
      out["api_addr"] = seen.api_address.empty() ? member.api_address : seen.api_address;
      out["state"] = state_name(member.state);
      out["health"] = health_of(seen);
      out["down_since_ms"] = known(seen.down_since_ms);
      out["role"] = control_role(view, control, member.number);
      out["version"] = known(seen.version);
      out["shards"] = shards;
      out["number"] = member.number;
      if (!member.zone.empty()) out["zone"] = member.zone;
      const bool responded = view.reports.contains(member.number);
      out["shards_led"] = responded ? json::value(led[member.number]) : json::value(nullptr);
      add_estimates(member_usage(view, member.number), &out);
      add_facts(view, member.number, &out);
      members.emplace_back(std::move(out));
    }
  }
  json::object out;
  out["members"] = std::move(members);
  return {200, serialized(std::move(out), view)};
}

Document leader_document(const ClusterView& view) {
  json::object out;
  out["leader"] = nullptr;
  out["api_addr"] = nullptr;
  out["term"] = nullptr;
  if (view.topology) {
    const GroupSummary control = summarize(view, kControlGroup);
    out["leader"] = node_name(view, control.leader_number);
    out["term"] = known(control.term);
    if (const auto found = view.members.find(control.leader_number); found != view.members.end()) {
      out["api_addr"] = known(found->second.api_address);
    }
  }
  return {200, serialized(std::move(out), view)};
}

json::array replicas_of(const ClusterView& view, const GroupSummary& group) {
  json::array replicas;
  if (!group.leader) {
    for (const ReplicaPlacement& each : view.topology->placement(group.group)) {
      json::object out;
      out["node"] = node_name(view, each.node_number);
      out["role"] = nullptr;
      out["match_index"] = nullptr;
      out["lag"] = nullptr;
      out["state"] = nullptr;
      replicas.emplace_back(std::move(out));
    }
    return replicas;
  }
  for (const ReplicaReport& each : group.leader->replicas) {
    const bool self = each.node == group.leader_number;
    const uint64_t last = group.leader->last_index;
    const uint64_t match = self ? last : each.match_index;
    json::object out;
    out["node"] = node_name(view, each.node);
    out["role"] = self ? "leader" : each.role == ReplicaRole::learner ? "learner" : "follower";
    out["match_index"] = match;
    out["lag"] = last > match ? last - match : 0;
    out["state"] = self ? json::value("replicate") : progress_name(each.progress);
    replicas.emplace_back(std::move(out));
  }
  return replicas;
}

Document replication_document(const ClusterView& view) {
  json::array shards;
  for (const uint32_t number : live_shard_groups(view)) {
    json::object out;
    out["shard"] = shard_of_group(number);
    if (view.topology) {
      const GroupSummary group = summarize(view, number);
      out["leader"] = node_name(view, group.leader_number);
      out["term"] = known(group.term);
      out["commit_index"] = known(group.commit_index);
      out["replicas"] = replicas_of(view, group);
      add_shard_origin(view.topology->map, number, &out);
    } else {
      out["leader"] = nullptr;
      out["term"] = nullptr;
      out["commit_index"] = nullptr;
      out["replicas"] = json::array();
    }
    shards.emplace_back(std::move(out));
  }
  json::object out;
  out["shards"] = std::move(shards);
  return {200, serialized(std::move(out), view)};
}

Document ready_document(const ClusterView& view) {
  const std::vector<GroupSummary> groups = summaries_of(view);
  const ClusterState state = state_of(view, groups);
  const bool ready = view.waiting_for.empty() && state != ClusterState::unavailable &&
                     all_shards_have_quorum(groups) && !view.rules_unconfirmed &&
                     !view.blocked.contains(view.topology->own_number);
  json::object out;
  out["ready"] = ready;
  out["state"] = state_name(state);
  // This document needs no permission, and backups, keyspaces and quotas do not affect readiness.
  if (!ready) out["reasons"] = problem_messages(view, /*with_data=*/false);
  return {ready ? 200u : 503u, serialized(std::move(out), view)};
}

}  // namespace

Document make_document(std::string_view name, const ClusterView& view) {
  if (name == "cluster/status") return status_document(view);
  if (name == "cluster/members") return members_document(view);
  if (name == "cluster/leader") return leader_document(view);
  if (name == "cluster/replication") return replication_document(view);
  if (name == "readyz") return ready_document(view);
  return error_document(404, "not_found", "no such document", false);
}

void add_shard_origin(const ShardMap& map, uint32_t group, json::object* out) {
  const uint32_t parent = map.parent_of(group);
  (*out)["first_slot"] = map.slots(group).begin;
  (*out)["last_slot"] = map.slots(group).end - 1;
  (*out)["parent"] = parent == 0 ? json::value(nullptr) : json::value(shard_of_group(parent));
}

}  // namespace grey::kv
