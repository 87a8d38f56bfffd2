// What the surviving nodes report about their replicas, and the messages that carry it
// (docs/formats/service-messages.md, "Recovery").
#ifndef GREY_SERVICE_KV_RECOVERY_SURVEY_H_
#define GREY_SERVICE_KV_RECOVERY_SURVEY_H_

#include <array>
#include <compare>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "grey/consensus.h"
#include "grey/kv.h"
#include "layout/control_state.h"

namespace grey::kv {

// The feature level from which a node reports that it has stored the discarding of a replica.
inline constexpr uint32_t kDurableDiscardLevel = 4;

// The problem of a replica without GroupRecovery.
inline constexpr char kRecoveryUnsupported[] = "the consensus plugin does not support recovery";

// The last entry of a log, ordered as in a Raft election.
struct LogEnd {
  uint64_t term = 0;
  uint64_t index = 0;
  auto operator<=>(const LogEnd&) const = default;
};

struct SurveyedReplica {
  uint32_t group = 0;
  uint32_t node = 0;
  uint64_t id = 0;
  bool intact = false;  // these three: see RecoveryStatus
  bool eligible = false;
  bool settling = false;
  bool corrupt = false;  // its storage engine cannot read some keys
  bool configuration_committed = false;
  uint32_t leader = 0;  // node number; 0: none
  uint64_t term = 0;
  LogEnd last;
  uint64_t last_entry_ms = 0;
  uint64_t commit_index = 0;
  uint64_t heard_commit_index = 0;
  uint64_t age_ms = kAgeUnknown;  // it has every write that was acknowledged this long ago
  uint64_t retired = 0;
  uint64_t durable_lowest_id = 0;               // see ShardReplica; from kDurableDiscardLevel
  std::vector<ReplicaPlacement> configuration;  // empty: the replica has no data
  std::string problem;                          // also why an order was not carried out

  // From kSplitLevel. They describe the entries that it has applied.
  bool sealed = false;
  bool complete = false;              // see KvMachine::is_complete()
  bool current = false;               // it leads, and has applied the entries of all earlier terms
  uint64_t parent_seal_revision = 0;  // of a complete child
  uint64_t last_revision = 0;         // that `last` has or will get; 0: unknown
};

struct SurveyedSplit {
  uint32_t children = 0;
  Split split;
  std::array<GroupTarget, 2> targets;  // of the children
};

struct NodeSurvey {
  uint32_t level = 0;  // of its data directory
  uint64_t epoch = 0;  // in its copy of the control state
  std::vector<uint32_t> linked;
  std::vector<SurveyedReplica> replicas;
  std::vector<SurveyedSplit> splits = {};  // of its control state, ascending; from kSplitLevel
};

// The member numbers in the configurations of its replicas. Its control state may lack some.
std::set<uint32_t> configured_members(const NodeSurvey& node);

struct Survey {
  uint64_t started_ms = 0;               // wall time, before any node was asked
  std::map<uint32_t, NodeSurvey> nodes;  // those that responded, by number
};

// Arguments for GroupRecovery::force.
struct ForceOrder {
  uint32_t group = 0;
  uint64_t term = 0;
  LogEnd last;
  uint64_t retired = 0;
  std::vector<ReplicaPlacement> replicas;
};

struct NodeOrders {
  std::vector<ForceOrder> forces;
  uint64_t control_replica = 0;  // if not 0, for Control::replace_control_replica
};
using RecoveryOrders = std::map<uint32_t, NodeOrders>;  // by node

// The receiver carries out the orders, if any, and then reports.
struct SurveyRequest {
  uint64_t round = 0;
  NodeOrders orders;
};

struct SurveyReply {
  uint64_t round = 0;
  NodeSurvey node;
};

std::string encode_survey_request(const SurveyRequest& request);
std::string encode_survey_reply(const SurveyReply& reply);
// Both return false for a malformed message and for one of another type.
bool decode_survey_request(ByteView bytes, SurveyRequest* out);
bool decode_survey_reply(ByteView bytes, uint32_t sender, SurveyReply* out);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_RECOVERY_SURVEY_H_
