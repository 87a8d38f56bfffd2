// What one node knows of the groups it has replicas of, as it tells the others
// (docs/formats/service-messages.md).
#ifndef GREY_SERVICE_KV_REPORT_H_
#define GREY_SERVICE_KV_REPORT_H_

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "grey/bytes.h"
#include "grey/consensus.h"
#include "grey/notices.h"

namespace grey::kv {

struct ReplicaReport {
  uint64_t replica_id = 0;
  uint32_t node = 0;
  ReplicaRole role = ReplicaRole::voter;
  ReplicaProgress progress = ReplicaProgress::unknown;
  bool recently_active = false;
  uint64_t match_index = 0;
};

// In GroupReport::problem, followed by their number.
inline constexpr char kStuckLocksProblem[] = "transaction locks older than 10 s: ";

// What the leader of a parent is doing.
enum class SplitStep : uint8_t {
  none = 0,
  measuring = 1,
  copying = 2,
  catching_up = 3,
  draining = 4,
  sealed = 5
};

struct SplitReport {
  bool has_inherited = false;  // the replica is a child's, and complete
  SplitStep step = SplitStep::none;
  uint64_t copied_bytes = 0;
  uint64_t total_bytes = 0;
  std::string waits_for = {};  // why the leader makes no progress
  bool is_forking = false;     // the replica is a parent's, and is being copied

  bool operator==(const SplitReport&) const = default;
};

struct GroupReport {
  uint32_t group = 0;
  GroupRole role = GroupRole::follower;
  bool quorum_reachable = false;
  bool installed = false;
  bool no_space = false;  // the replica lacks disk space; as leader it refuses writes
  uint32_t leader = 0;
  uint64_t term = 0;
  uint64_t commit_index = 0;
  uint64_t applied_index = 0;
  uint64_t last_index = 0;
  bool older_copy = false;
  uint64_t replica_id = 0;      // of the replica here
  uint64_t bytes = 0;           // that it holds, an estimate
  uint64_t received_bytes = 0;  // of the snapshot that it is being filled with
  uint64_t retired = 0;         // the greatest replica id that ever left the group
  bool joint = false;           // a change of its configuration is under way
  std::string problem;
  std::vector<std::string> problem_ids;  // classify `problem`; see cluster/replica_problems.h
  std::string waits_for;  // of a leader: why the group is not yet where it should be; ""
  std::vector<ReplicaReport> replicas;  // of a leader only
  SplitReport split = {};
  bool is_below_floor = false;  // it leads a shard that has never jumped; not sent
};

struct NodeNotice {
  NoticeKind kind = NoticeKind::notice;
  std::string topic;
  std::string text;
};

struct NodeReport {
  uint32_t number = 0;
  std::string version;
  uint64_t control_revision = 0;  // of the control state that it knows; 0: of none
  uint64_t disk_free = 0;         // where its data is; 0: unknown
  uint64_t disk_used = 0;         // by its storage engine
  std::vector<uint32_t> linked;   // the members that answer it
  // Those of them that do so at another address than it knows from the control state, and which.
  std::vector<std::pair<uint32_t, std::string>> moved;
  uint32_t level = 0;              // that its data directory names
  uint32_t highest_level = 0;      // that its build can write
  uint64_t gossip_generation = 0;  // of the keys that its gossip is sealed with; 0: it has none
  // As it is configured now.
  std::string api_address;
  std::string gossip_address;
  std::string zone;
  bool leads_shard_below_floor = false;  // reported only until the cluster has short revisions
  std::vector<GroupReport> groups;  // with a replica here, in order of group
  std::vector<NodeNotice> notices;
};

void encode_report(const NodeReport& report, std::vector<uint8_t>* out);
bool decode_report(ByteView bytes, NodeReport* out);

// What the host says of the node.
std::vector<NodeNotice> notices_of(Host* host);

// Reads status and, on a leader, replicas. On the group's loop.
GroupReport report_group(uint32_t number, Group* group, const std::string& problem);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_REPORT_H_
