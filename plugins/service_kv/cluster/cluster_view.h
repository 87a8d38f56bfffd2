// The cluster as one node sees it at one moment, and what follows from it for the API's documents.
#ifndef GREY_SERVICE_KV_CLUSTER_VIEW_H_
#define GREY_SERVICE_KV_CLUSTER_VIEW_H_

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "cluster/problem.h"
#include "cluster/replica_usage.h"
#include "grey/membership.h"
#include "layout/topology.h"
#include "request/report.h"

namespace grey::kv {

struct MemberView {
  bool linked = false;                 // or this node itself
  std::optional<MemberHealth> health;  // of the membership plugin, if there is one
  std::string api_address;
  std::string version;         // "": unknown
  uint64_t down_since_ms = 0;  // 0: it has responded
  // It has not reported for so long that replicas would have noticed a failure. If they still
  // follow it, only some of its event loops are blocked.
  bool may_still_lead = false;
};

// What was gathered.
struct ClusterView {
  std::shared_ptr<const Topology> topology;  // null: no cluster yet
  uint32_t shards = 0;                       // configured, for before there is one
  uint64_t as_of_ms = 0;
  std::string version;               // of this node
  std::string waiting_for;           // why this node does not serve; ""
  std::vector<std::string> notices;  // settings that differ
  std::map<uint32_t, MemberView> members;
  std::map<uint32_t, NodeReport> reports;  // of those that answered
  std::map<uint32_t, NodeNotice> blocked;  // the nodes that cannot report, with the reason
  std::map<uint32_t, NodeUsage> usage;     // by node; only after Gatherer::gather_with_usage()

  std::set<uint32_t> plaintext_members;  // if others encrypt their data

  std::string node_id;                               // of this node
  ProblemCode waiting_code = ProblemCode::starting;  // classifies `waiting_for`
  // This node refuses writes and linearizable reads until the control group confirms its rules.
  bool rules_unconfirmed = false;
  std::vector<Problem> problems;  // empty after Gatherer::gather_locally()
  std::map<uint32_t, std::string> stop_warnings;  // by node; likewise
};

// What the reports say together about one group.
struct GroupSummary {
  uint32_t group = 0;
  const GroupReport* leader = nullptr;  // of the leader in the highest term; null: nobody leads
  uint32_t leader_number = 0;
  uint64_t term = 0;          // 0: unknown
  uint64_t commit_index = 0;  // of the leader, else the highest known
  uint32_t voters = 0;        // configured; of both halves while they change
  uint32_t good_voters = 0;   // connected, installed, at most kMaxHealthyLag entries behind
  uint32_t readable = 0;      // replicas that answered and have installed state
  bool rebuilding = false;    // some replica is being filled, or failed
  bool low_on_space = false;  // some replica lacks disk space
  bool has_quorum = false;
  bool writable = false;  // as many voters answer the leader as a write needs
  bool stalled = false;   // a split keeps its leader from serving
  uint32_t fault_tolerance =
      0;  // how many more voters may go, whichever: the lesser of both halves
};

enum class ClusterState { healthy, degraded, read_only, unavailable };
const char* state_name(ClusterState state);

inline constexpr uint64_t kMaxHealthyLag = 1000;

// Whether the replica is connected and up to date, as its leader sees it.
bool is_whole(const GroupReport& leader, const ReplicaReport& replica);
// The active members that respond but have no replica of the control group, not even a learner.
// They cannot follow changes of membership, placement or access rules.
std::vector<uint32_t> members_without_control(const ClusterView& view);
// The groups of the live shards, in order of number. Before there is a cluster, the configured
// ones.
std::vector<uint32_t> live_shard_groups(const ClusterView& view);
// The control group, followed by those. Empty before there is a cluster.
std::vector<uint32_t> serving_groups(const ClusterView& view);
GroupSummary summarize(const ClusterView& view, uint32_t group);
ClusterState state_of(const ClusterView& view, const std::vector<GroupSummary>& groups);
// Whether every shard has a leader with a write quorum. A full disk does not count against it:
// reads and deletes must still get through a load balancer.
bool all_shards_have_quorum(const std::vector<GroupSummary>& groups);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_CLUSTER_VIEW_H_
