#include "request/report.h"

#include <algorithm>

#include "grey/glue/ref.h"
#include "grey/host.h"
#include "layout/field_codec.h"

namespace grey::kv {
namespace {

constexpr uint32_t kMaxReported = 64;
constexpr uint32_t kMaxNotices = 64;
// Shares a byte with quorum_reachable. Earlier releases test that byte against zero, so the bit is
// sent only along with quorum_reachable.
constexpr uint8_t kNoSpaceBit = 2;
// Earlier releases reject a longer report, but ignore a fact that is not JSON. The groups' problem
// ids therefore travel as such a fact.
constexpr char kProblemIdsTopic[] = "kv.problem_ids";
constexpr uint8_t kProblemIdsMarker = 1;  // cannot begin a JSON text
constexpr size_t kMaxProblemIds = 8;      // per group
// Likewise. It is sent only once a split has been planned.
constexpr char kSplitsTopic[] = "kv.splits";
// Likewise, with only the marker as its text.
constexpr char kBelowFloorTopic[] = "kv.below_floor";

constexpr auto kReplicaReportFields = [](auto& codec, Is<ReplicaReport> auto& replica) {
  codec(replica.replica_id, replica.node);
  codec.enumerator(replica.role, ReplicaRole::outgoing);
  codec.enumerator(replica.progress, ReplicaProgress::unknown);
  codec(replica.recently_active, replica.match_index);
};

constexpr auto kGroupReportFields = [](auto& codec, Is<GroupReport> auto& group) {
  codec(group.group);
  codec.enumerator(group.role, GroupRole::removed);
  uint8_t reachable = 0;
  if (group.quorum_reachable) reachable = group.no_space ? 1 | kNoSpaceBit : 1;
  codec(reachable, group.installed, group.leader, group.term, group.commit_index,
        group.applied_index, group.last_index, group.older_copy, group.replica_id, group.bytes,
        group.received_bytes, group.retired, group.joint, group.problem, group.waits_for);
  codec.derive(group.quorum_reachable, reachable != 0);
  codec.derive(group.no_space, (reachable & kNoSpaceBit) != 0);
  codec.list(group.replicas, kReplicaReportFields, kMaxReported);
};

constexpr auto kNoticeFields = [](auto& codec, Is<NodeNotice> auto& notice) {
  codec.enumerator(notice.kind, NoticeKind::fact);
  codec(notice.topic, notice.text);
};

// `notices` are those of the report, and the facts that extend it.
constexpr auto kNodeReportFields = [](auto& codec, Is<NodeReport> auto& report, auto& notices) {
  codec(report.number, report.version, report.control_revision, report.disk_free, report.disk_used);
  codec.list(report.linked, kPlainFields, kMaxReported);
  const auto address_fields = [](auto& item, auto& moved) { item(moved.first, moved.second); };
  codec.list(report.moved, address_fields, kMaxReported);
  codec(report.level, report.highest_level, report.gossip_generation, report.api_address,
        report.gossip_address, report.zone);
  codec.list(report.groups, kGroupReportFields);
  codec.list(notices, kNoticeFields, kMaxNotices);
};

// The entries of a fact that extends the report, each with the position of its group there.
template <typename Value>
using GroupEntries = std::vector<std::pair<uint32_t, Value>>;

constexpr auto kProblemIdsFields = [](auto& codec, Is<GroupEntries<std::string_view>> auto& ids) {
  codec.constant(kProblemIdsMarker);
  codec.list_to_end(ids, [](auto& item, auto& id) { item(id.first, id.second); });
};

constexpr auto kSplitReportsFields = [](auto& codec, Is<GroupEntries<SplitReport>> auto& splits) {
  codec.constant(kProblemIdsMarker);
  codec.list_to_end(splits, [](auto& item, auto& entry) {
    auto& split = entry.second;
    item(entry.first);
    item.flags(split.has_inherited, split.is_forking);
    item.enumerator(split.step, SplitStep::sealed);
    item(split.copied_bytes, split.total_bytes, split.waits_for);
  });
};

std::vector<NodeNotice> extending_facts(const NodeReport& report) {
  GroupEntries<std::string_view> ids;
  GroupEntries<SplitReport> splits;
  for (uint32_t position = 0; position < report.groups.size(); ++position) {
    const GroupReport& group = report.groups[position];
    for (const std::string& id : group.problem_ids) ids.emplace_back(position, id);
    if (group.split != SplitReport{}) splits.emplace_back(position, group.split);
  }
  std::vector<NodeNotice> facts;
  const auto add = [&facts](const char* topic, std::string text) {
    facts.push_back({NoticeKind::fact, topic, std::move(text)});
  };
  if (!ids.empty()) add(kProblemIdsTopic, encode_fields(kProblemIdsFields, ids));
  if (!splits.empty()) add(kSplitsTopic, encode_fields(kSplitReportsFields, splits));
  if (report.leads_shard_below_floor) add(kBelowFloorTopic, std::string(1, kProblemIdsMarker));
  return facts;
}

// It ends at a malformed entry, and at one for a group that the report does not have.
template <typename Value>
GroupEntries<Value> entries_in(const NodeNotice& fact, const auto& fields, size_t groups) {
  GroupEntries<Value> entries;
  FieldDecoder decoder(view_of(fact.text));
  fields(decoder, entries);
  const auto is_unknown = [groups](const auto& entry) { return entry.first >= groups; };
  entries.erase(std::ranges::find_if(entries, is_unknown), entries.end());
  return entries;
}

void add_notice(NodeNotice notice, NodeReport* report) {
  std::vector<GroupReport>& groups = report->groups;
  if (notice.topic == kProblemIdsTopic) {
    const auto entries = entries_in<std::string_view>(notice, kProblemIdsFields, groups.size());
    for (const auto& [position, id] : entries) {
      std::vector<std::string>& ids = groups[position].problem_ids;
      if (ids.size() < kMaxProblemIds) ids.emplace_back(id);
    }
  } else if (notice.topic == kSplitsTopic) {
    for (auto& entry : entries_in<SplitReport>(notice, kSplitReportsFields, groups.size())) {
      groups[entry.first].split = std::move(entry.second);
    }
  } else if (notice.topic == kBelowFloorTopic) {
    report->leads_shard_below_floor = !notice.text.empty();
  } else {
    report->notices.push_back(std::move(notice));
  }
}

}  // namespace

void encode_report(const NodeReport& report, std::vector<uint8_t>* out) {
  std::vector<NodeNotice> notices = extending_facts(report);
  const auto count =
      std::min<int64_t>(std::ssize(report.notices), kMaxNotices - std::ssize(notices));
  notices.insert(notices.begin(), report.notices.begin(), report.notices.begin() + count);
  FieldEncoder encoder(out);
  kNodeReportFields(encoder, report, notices);
}

bool decode_report(ByteView bytes, NodeReport* out) {
  std::vector<NodeNotice> notices;
  if (!decode_fields(bytes, kNodeReportFields, out, &notices)) return false;
  for (NodeNotice& notice : notices) add_notice(std::move(notice), out);
  return true;
}

std::vector<NodeNotice> notices_of(Host* host) {
  struct Visitor final : NoticeVisitor {
    void notice(NoticeKind kind, const char* topic, const char* text) noexcept override {
      if (all.size() < kMaxNotices) all.push_back({kind, topic, text});
    }
    std::vector<NodeNotice> all;
  } visitor;
  if (const auto notices = query_interface<Notices>(host)) notices->visit(&visitor);
  return std::move(visitor.all);
}

GroupReport report_group(uint32_t number, Group* group, const std::string& problem) {
  GroupReport report;
  report.group = number;
  report.problem = problem;
  if (!group) {
    report.role = GroupRole::failed;
    return report;
  }
  GroupStatus status{};
  status.struct_size = sizeof(status);
  group->status(&status);
  report.role = status.role;
  report.quorum_reachable = status.quorum_reachable != 0;
  report.installed = status.installed != 0;
  report.no_space = status.no_space != 0;
  report.leader = status.leader;
  report.term = status.term;
  report.commit_index = status.commit_index;
  report.applied_index = status.applied_index;
  report.last_index = status.last_index;
  report.older_copy = status.older_copy != 0;
  report.received_bytes = status.received_bytes;
  report.retired = status.retired;
  report.joint = status.joint != 0 || status.configuration_committed == 0;
  if (status.problem && report.problem.empty()) report.problem = status.problem;
  if (status.role != GroupRole::leader) return report;
  ReplicaStatus replicas[kMaxReported];
  const uint32_t count = group->replicas(replicas, kMaxReported);
  for (uint32_t i = 0; i < count && i < kMaxReported; ++i) {
    report.replicas.push_back({replicas[i].replica_id, replicas[i].node_number, replicas[i].role,
                               replicas[i].progress, replicas[i].recently_active != 0,
                               replicas[i].match_index});
  }
  return report;
}

}  // namespace grey::kv
