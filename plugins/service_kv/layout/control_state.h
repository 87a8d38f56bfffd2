// What the cluster wants to be: its members, and which nodes should hold each group. Kept as
// ordinary records in the partition of the control group (docs/formats/control-state.md), so that
// every replica of that group has them, and changed only as a whole by one `txn` command.
//
// These are wishes. Who votes in a group only its own configuration says.
#ifndef GREY_SERVICE_KV_CONTROL_STATE_H_
#define GREY_SERVICE_KV_CONTROL_STATE_H_

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "grey/consensus.h"
#include "grey/status.h"
#include "layout/genesis_record.h"
#include "layout/gossip_ring.h"
#include "layout/shard_map.h"

namespace grey::kv {

inline constexpr uint32_t kMaxMembers = 64;  // each has a replica of the control group
inline constexpr uint32_t kUsualFactor = 3;
inline constexpr std::string_view kClusterRecordKey = "cluster";

// Record `cluster`. Every change writes it anew, so its revision tells one state from the next.
struct ClusterWish {
  Uuid cluster_id{};
  uint32_t shards = 0;      // at bootstrap
  uint32_t level = 0;       // of all that is written anywhere (docs/formats/levels.md)
  uint32_t next_level = 0;  // every node prepares for it; 0: none
  uint64_t epoch = 0;       // raised when lost nodes were given up against a quorum
  uint32_t next_number = 0;
  uint64_t next_job = 0;
  uint32_t replication_factor = 0;  // how many voters a shard should have
  // It is that of a founding by fewer than kUsualFactor nodes, each with all data, and nobody has
  // set it since: it grows with the members up to kUsualFactor, and never shrinks.
  bool factor_grows = false;
  uint32_t write_quorum = 0;  // 0: not given, the majority; likewise the next one
  uint32_t read_quorum = 0;

  bool operator==(const ClusterWish&) const = default;
};

enum class MemberPhase : uint8_t {
  joining = 0,  // it does not know the control state yet
  active = 1,
  draining = 2,  // its replicas are being moved away
  lost = 3,      // given up: its number and uuid are refused for ever
  removed = 4,   // likewise; it held nothing any more
};
const char* state_name(MemberPhase state);

// Record `member/NUMBER`, never erased: who is gone is not to come back.
struct Member {
  uint32_t number = 0;
  std::string node_id;
  Uuid instance{};  // of its data directory: a number stands for one for ever
  std::string raft_address;
  std::string api_address;
  std::string gossip_address;
  std::string zone;  // "": none
  MemberPhase state = MemberPhase::active;
  uint32_t replaces = 0;  // the number whose replicas it gets first; 0: nobody's
  uint64_t since_ms = 0;  // wall time at which it came into this state

  bool operator==(const Member&) const = default;
  bool belongs() const { return state < MemberPhase::lost; }
  void enter(MemberPhase next, uint64_t now_ms) {
    state = next;
    since_ms = now_ms;
  }
};

// Record `group/GROUP`.
struct GroupTarget {
  uint64_t generation = 0;  // rises with each change of `replicas`
  uint64_t next_replica_id = 0;
  std::vector<ReplicaPlacement> replicas;  // voters and learners, in the order in which to lead
  std::vector<uint32_t> former;            // nodes of the target before: where data may still be

  const ReplicaPlacement* on(uint32_t node) const;
  bool operator==(const GroupTarget& other) const;
};

enum class JobKind : uint8_t {
  add = 1,
  remove = 2,
  give_up = 3,
  replace = 4,
  finalize = 5,
  rotate_key = 6,
  split = 7,
  rebuild = 8,
};
enum class JobState : uint8_t { running = 0, done = 1, cancelled = 2, failed = 3 };
inline constexpr size_t kKeptJobs = 1000;

// Record `job/ID`.
struct Job {
  uint64_t id = 0;
  JobKind kind = JobKind::add;
  JobState state = JobState::running;
  uint32_t member = 0;    // its number; 0: none yet
  uint32_t replaces = 0;  // the number of the member that it takes the place of; 0: nobody's
  std::string subject;    // the address or node id that was asked for
  uint64_t begun_ms = 0;
  uint64_t ended_ms = 0;
  uint64_t replicas = 0;  // to be moved, when it began
  uint64_t bytes = 0;     // of them
  std::string note;       // why it failed, or what to know
  uint64_t request_id = 0;  // of a split, if the client gave one

  bool operator==(const Job&) const = default;
};

struct ControlState {
  uint64_t revision = 0;  // of the record `cluster`; 0: there is none yet, genesis holds
  uint64_t term = 0;      // of the last entry applied when it was read; not stored
  ClusterWish cluster;
  std::map<uint32_t, Member> members;           // by number
  std::vector<GroupTarget> groups;              // by group, the control group first
  Splits splits;
  std::map<uint64_t, Job> jobs;                 // by id
  std::map<std::string, std::string> settings;  // records `setting/NAME`, of `cluster set`
  GossipRing gossip;                            // record `keys/gossip`, secret
  std::map<std::string, std::string> others;    // by whole key: kept as they are

  const Member* member(uint32_t number) const;                 // also one that is gone; else null
  const Member* member_named(std::string_view node_id) const;  // that belongs; else null
  uint32_t active_members() const;                             // how many there are
  // Builds it, which takes time linear in the groups. A Topology has one ready.
  ShardMap shard_map() const { return ShardMap(cluster.shards, splits); }
};

// The records by key, without the control group's own prefixes in the engine.
std::map<std::string, std::string> encode_control_state(const ControlState& state);

// Takes one record into the state. `incompatible` for a newer version, `corruption`: both name the
// record. Records of kinds that are not known are kept in `others`.
Status decode_control_record(std::string_view key, ByteView value, uint64_t revision,
                             ControlState* state);

// "" or what would be nonsense: two members of one uuid, a replica on a node that was removed, a
// replica id twice or not below the next one. Asked before anything is proposed.
std::string check_control_state(const ControlState& state);

// The state with which a cluster begins.
ControlState control_state_of(const GenesisRecord& record, uint32_t level);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_CONTROL_STATE_H_
