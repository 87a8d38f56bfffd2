#include "request/report.h"

#include <algorithm>

#include "grey/glue/ref.h"
#include "grey/glue/wire.h"
#include "grey/host.h"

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
constexpr uint8_t kHasInheritedFlag = 1;
constexpr uint8_t kIsForkingFlag = 2;

void encode_replica(const ReplicaReport& replica, VectorWriter* writer) {
  writer->number<uint64_t>(replica.replica_id);
  writer->number<uint32_t>(replica.node);
  writer->number<uint8_t>(static_cast<uint8_t>(replica.role));
  writer->number<uint8_t>(static_cast<uint8_t>(replica.progress));
  writer->number<uint8_t>(replica.recently_active ? 1 : 0);
  writer->number<uint64_t>(replica.match_index);
}

bool decode_replica(WireReader* reader, ReplicaReport* out) {
  out->replica_id = reader->number<uint64_t>();
  out->node = reader->number<uint32_t>();
  const uint8_t role = reader->number<uint8_t>();
  const uint8_t progress = reader->number<uint8_t>();
  out->recently_active = reader->number<uint8_t>() != 0;
  out->match_index = reader->number<uint64_t>();
  out->role = static_cast<ReplicaRole>(role);
  out->progress = static_cast<ReplicaProgress>(progress);
  return reader->ok() && role <= static_cast<uint8_t>(ReplicaRole::outgoing) &&
         progress <= static_cast<uint8_t>(ReplicaProgress::unknown);
}

bool decode_group(WireReader* reader, GroupReport* out) {
  out->group = reader->number<uint32_t>();
  const uint8_t role = reader->number<uint8_t>();
  const uint8_t reachable = reader->number<uint8_t>();
  out->quorum_reachable = reachable != 0;
  out->no_space = (reachable & kNoSpaceBit) != 0;
  out->installed = reader->number<uint8_t>() != 0;
  out->leader = reader->number<uint32_t>();
  out->term = reader->number<uint64_t>();
  out->commit_index = reader->number<uint64_t>();
  out->applied_index = reader->number<uint64_t>();
  out->last_index = reader->number<uint64_t>();
  out->older_copy = reader->number<uint8_t>() != 0;
  out->replica_id = reader->number<uint64_t>();
  out->bytes = reader->number<uint64_t>();
  out->received_bytes = reader->number<uint64_t>();
  out->retired = reader->number<uint64_t>();
  out->joint = reader->number<uint8_t>() != 0;
  out->problem = std::string(reader->text());
  out->waits_for = std::string(reader->text());
  const uint32_t count = reader->number<uint32_t>();
  if (!reader->ok() || count > kMaxReported || role > static_cast<uint8_t>(GroupRole::removed)) {
    return false;
  }
  out->role = static_cast<GroupRole>(role);
  out->replicas.resize(count);
  for (ReplicaReport& replica : out->replicas) {
    if (!decode_replica(reader, &replica)) return false;
  }
  return true;
}

// Empty if there are none.
std::string encode_problem_ids(const std::vector<GroupReport>& groups) {
  std::string out;
  WireWriter writer(&out);
  for (uint32_t position = 0; position < groups.size(); ++position) {
    for (const std::string& id : groups[position].problem_ids) {
      if (out.empty()) writer.number<uint8_t>(kProblemIdsMarker);
      writer.number<uint32_t>(position);
      writer.text(id);
    }
  }
  return out;
}

// Stops at anything malformed, which leaves the remaining problems unclassified.
void decode_problem_ids(ByteView bytes, std::vector<GroupReport>* groups) {
  WireReader reader(bytes);
  if (reader.number<uint8_t>() != kProblemIdsMarker) return;
  while (reader.remaining() != 0) {
    const uint32_t position = reader.number<uint32_t>();
    const std::string_view id = reader.text();
    if (!reader.ok() || position >= groups->size()) return;
    std::vector<std::string>& ids = (*groups)[position].problem_ids;
    if (ids.size() < kMaxProblemIds) ids.emplace_back(id);
  }
}

std::string encode_split_reports(const std::vector<GroupReport>& groups) {
  std::string out;
  WireWriter writer(&out);
  for (uint32_t position = 0; position < groups.size(); ++position) {
    const SplitReport& split = groups[position].split;
    if (split == SplitReport{}) continue;
    if (out.empty()) writer.number<uint8_t>(kProblemIdsMarker);
    writer.number(position);
    writer.number(static_cast<uint8_t>((split.has_inherited ? kHasInheritedFlag : 0) |
                                       (split.is_forking ? kIsForkingFlag : 0)));
    writer.number(static_cast<uint8_t>(split.step));
    writer.number(split.copied_bytes);
    writer.number(split.total_bytes);
    writer.text(split.waits_for);
  }
  return out;
}

void decode_split_reports(ByteView bytes, std::vector<GroupReport>* groups) {
  WireReader reader(bytes);
  if (reader.number<uint8_t>() != kProblemIdsMarker) return;
  while (reader.remaining() != 0) {
    const auto position = reader.number<uint32_t>();
    const auto flags = reader.number<uint8_t>();
    SplitReport split{
        (flags & kHasInheritedFlag) != 0, static_cast<SplitStep>(reader.number<uint8_t>()),
        reader.number<uint64_t>(),        reader.number<uint64_t>(),
        std::string(reader.text()),       (flags & kIsForkingFlag) != 0};
    if (!reader.ok() || position >= groups->size() || split.step > SplitStep::sealed) return;
    (*groups)[position].split = std::move(split);
  }
}

void encode_notices(const NodeReport& report, VectorWriter* writer) {
  const auto write = [writer](const NodeNotice& notice) {
    writer->number<uint8_t>(static_cast<uint8_t>(notice.kind));
    writer->text(notice.topic);
    writer->text(notice.text);
  };
  std::vector<NodeNotice> facts = {
      {NoticeKind::fact, kProblemIdsTopic, encode_problem_ids(report.groups)},
      {NoticeKind::fact, kSplitsTopic, encode_split_reports(report.groups)},
      {NoticeKind::fact, kBelowFloorTopic,
       std::string(report.leads_shard_below_floor ? 1 : 0, kProblemIdsMarker)}};
  std::erase_if(facts, [](const NodeNotice& fact) { return fact.text.empty(); });
  const size_t extra = facts.size();
  const size_t count = std::min(report.notices.size(), kMaxNotices - extra);
  writer->number<uint32_t>(static_cast<uint32_t>(count + extra));
  std::for_each_n(report.notices.begin(), count, write);
  std::ranges::for_each(facts, write);
}

}  // namespace

void encode_report(const NodeReport& report, std::vector<uint8_t>* out) {
  WireWriter writer(out);
  writer.number<uint32_t>(report.number);
  writer.text(report.version);
  writer.number<uint64_t>(report.control_revision);
  writer.number<uint64_t>(report.disk_free);
  writer.number<uint64_t>(report.disk_used);
  writer.number<uint32_t>(static_cast<uint32_t>(report.linked.size()));
  for (const uint32_t node : report.linked) writer.number<uint32_t>(node);
  writer.number<uint32_t>(static_cast<uint32_t>(report.moved.size()));
  for (const auto& [node, address] : report.moved) {
    writer.number<uint32_t>(node);
    writer.text(address);
  }
  writer.number<uint32_t>(report.level);
  writer.number<uint32_t>(report.highest_level);
  writer.number<uint64_t>(report.gossip_generation);
  writer.text(report.api_address);
  writer.text(report.gossip_address);
  writer.text(report.zone);
  writer.number<uint32_t>(static_cast<uint32_t>(report.groups.size()));
  for (const GroupReport& group : report.groups) {
    writer.number<uint32_t>(group.group);
    writer.number<uint8_t>(static_cast<uint8_t>(group.role));
    const uint8_t reachable = group.no_space ? 1 | kNoSpaceBit : 1;
    writer.number<uint8_t>(group.quorum_reachable ? reachable : 0);
    writer.number<uint8_t>(group.installed ? 1 : 0);
    writer.number<uint32_t>(group.leader);
    writer.number<uint64_t>(group.term);
    writer.number<uint64_t>(group.commit_index);
    writer.number<uint64_t>(group.applied_index);
    writer.number<uint64_t>(group.last_index);
    writer.number<uint8_t>(group.older_copy ? 1 : 0);
    writer.number<uint64_t>(group.replica_id);
    writer.number<uint64_t>(group.bytes);
    writer.number<uint64_t>(group.received_bytes);
    writer.number<uint64_t>(group.retired);
    writer.number<uint8_t>(group.joint ? 1 : 0);
    writer.text(group.problem);
    writer.text(group.waits_for);
    writer.number<uint32_t>(static_cast<uint32_t>(group.replicas.size()));
    for (const ReplicaReport& replica : group.replicas) encode_replica(replica, &writer);
  }
  encode_notices(report, &writer);
}

bool decode_report(ByteView bytes, NodeReport* out) {
  WireReader reader(bytes);
  out->number = reader.number<uint32_t>();
  out->version = std::string(reader.text());
  out->control_revision = reader.number<uint64_t>();
  out->disk_free = reader.number<uint64_t>();
  out->disk_used = reader.number<uint64_t>();
  const uint32_t linked = reader.number<uint32_t>();
  if (linked > kMaxReported) return false;
  for (uint32_t i = 0; i < linked; ++i) out->linked.push_back(reader.number<uint32_t>());
  const uint32_t moved = reader.number<uint32_t>();
  if (moved > kMaxReported) return false;
  for (uint32_t i = 0; i < moved; ++i) {
    const uint32_t node = reader.number<uint32_t>();
    out->moved.emplace_back(node, reader.text());
  }
  out->level = reader.number<uint32_t>();
  out->highest_level = reader.number<uint32_t>();
  out->gossip_generation = reader.number<uint64_t>();
  out->api_address = std::string(reader.text());
  out->gossip_address = std::string(reader.text());
  out->zone = std::string(reader.text());
  const uint32_t count = reader.number<uint32_t>();
  for (uint32_t i = 0; i < count; ++i) {
    GroupReport group;
    if (!decode_group(&reader, &group)) return false;
    out->groups.push_back(std::move(group));
  }
  const uint32_t notices = reader.number<uint32_t>();
  if (notices > kMaxNotices) return false;
  for (uint32_t i = 0; i < notices; ++i) {
    const uint8_t kind = reader.number<uint8_t>();
    const std::string topic(reader.text());
    if (kind > static_cast<uint8_t>(NoticeKind::fact)) return false;
    if (topic == kSplitsTopic) {
      decode_split_reports(reader.bytes(), &out->groups);
      continue;
    }
    if (topic == kBelowFloorTopic) {
      out->leads_shard_below_floor = !reader.text().empty();
      continue;
    }
    if (topic == kProblemIdsTopic) {
      decode_problem_ids(reader.bytes(), &out->groups);
      continue;
    }
    out->notices.push_back({static_cast<NoticeKind>(kind), topic, std::string(reader.text())});
  }
  return reader.done();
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
