// The condition of a versioned keyspace as one node sees it, for health checks, metrics and lists
// of members. Obtain the interface with query() on KvService or KvCaller.
#ifndef GREY_KV_KEYSPACE_PROBE_H_
#define GREY_KV_KEYSPACE_PROBE_H_

#include <cstdint>

#include "grey/kv_access.h"
#include "grey/kv_versioned.h"

namespace grey {

enum KvProbeFlag : uint32_t {
  // It is admitted like a stale read: it needs KvPermission::connect, and counts as a request.
  kKvProbeAsRequest = 1,
  kKvProbeCreates = 2,  // a missing keyspace, if the client has KvPermission::connect
};

// Grows at the end only. It is copied. Times are of the caller's loop clock.
struct KvProbeRequest {
  uint32_t struct_size;
  uint32_t flags;  // KvProbeFlag
  ByteView keyspace;
  uint64_t confirm_until_ns;  // for a linearizable read, before a stale one; 0: none is tried
  uint64_t deadline_ns;
};

// Frozen.
struct KvClusterMember {
  uint32_t number;
  uint32_t reserved;
  const char* node_id;
  const char* raft_address;
};

// Values of KvKeyspaceReport::facts.
enum KvKeyspaceFact : uint32_t {
  kKvConfirmed = 1,  // the read was linearizable, and this node trusts its access rules
  // The state may be older than one that clients have seen before this node restarted.
  kKvUnsettled = 2,
  kKvHasTotals = 4,  // the client has KvPermission::connect
  kKvHasReplica = 8,
  kKvReplicaCorrupt = 16,
  kKvOutOfSpace = 32,  // a quota on the whole keyspace, or the leader's disk, refuses writes here
  kKvRulesLoaded = 64,
};

// Grows at the end only. Everything is borrowed until done() returns.
struct KvKeyspaceReport {
  uint32_t struct_size;
  KvCode code;  // unless it is `ok`, only `message` is set
  KvCode read_code;
  uint32_t facts;
  const char* message;      // of the first code that is not `ok`
  KvKeyspaceStatus status;  // without kKvHasTotals, only the term
  uint32_t leader;          // of the keyspace's shard; 0: none is known
  KvAccessMode access_mode;
  uint64_t access_generation;      // rises with each change of the rules
  uint64_t leader_changes;         // that this node's replica has seen
  uint64_t quota_bytes;            // of the smallest quota on the whole keyspace; 0: none
  uint64_t quota_used_bytes;       // by this keyspace's keys; with kKvHasTotals
  const KvClusterMember* members;  // in order of number, including those that are down
  uint64_t member_count;
};

class KvProbeDone : public Handler {
 public:
  // Once, on the caller's loop, never inside probe().
  virtual void done(const KvKeyspaceReport* report) noexcept = 0;

 protected:
  ~KvProbeDone() = default;
};

class KvKeyspaceProbe : public Object {
 public:
  static constexpr char kInterfaceId[] = "grey.kv_keyspace_probe/1";

  // `loop` is the current one. It needs neither a quorum nor, by default, credentials. `done` is
  // borrowed until it is called.
  virtual void probe(Loop* loop, const KvProbeRequest* request, KvProbeDone* done) noexcept = 0;

 protected:
  ~KvKeyspaceProbe() = default;
};

}  // namespace grey

#endif  // GREY_KV_KEYSPACE_PROBE_H_
