// The limits, instruments and services that the routers of all loops share.
#ifndef GREY_SERVICE_KV_ROUTER_SHARED_H_
#define GREY_SERVICE_KV_ROUTER_SHARED_H_

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "grey/common/memory_budget.h"
#include "grey/consensus.h"
#include "grey/membership_keys.h"
#include "request/corruption_marks.h"
#include "request/fork_board.h"
#include "request/rewrite_budget.h"
#include "request/txn_shared.h"
#include "shard/fence.h"
#include "shard/transit_memory.h"

namespace grey::kv {

class LeaseLimit;
class PeerRpc;
class Router;
class ShardReplica;

// Told of changes in the partition of the control group, on its loop.
class ControlObserver {
 public:
  virtual void control_applied() noexcept = 0;

 protected:
  ~ControlObserver() = default;
};

// What all loops share; outlives them.
struct RouterShared {
  LeaseLimit* lease_limit(Loop* loop) const { return lease_limits[loop->index()].get(); }

  Host* host = nullptr;
  Storage* storage = nullptr;
  Consensus* consensus = nullptr;
  PeerRpc* rpc = nullptr;  // on loop 0
  uint64_t max_key_bytes = 32 << 10;
  uint64_t max_value_bytes = 8 << 20;
  // The records of a key with a lease are slightly larger, which an engine's limits may forbid.
  uint64_t max_leased_key_bytes = UINT64_MAX;
  uint64_t max_leased_value_bytes = UINT64_MAX;
  uint64_t max_leases = 1'000'000;
  uint32_t max_operations = 65536;             // under way, of one loop's clients
  uint64_t max_operation_bytes = 256 << 20;    // of their keys and values
  uint64_t session_retention_ms = 86'400'000;  // what commands with a session carry
  Ref<NodeMemory> memory;
  TransitMemory transit{[this] { return memory->of_loop(0)->limit() / 2 * host->loop_count(); }};
  RewriteBudget rewrites{[this] { return memory->of_loop(0)->limit() / 8 * host->loop_count(); }};
  std::vector<std::unique_ptr<Router>> routers;           // by loop
  std::vector<std::shared_ptr<LeaseLimit>> lease_limits;  // likewise
  std::unique_ptr<CorruptionMarks> corrupt;
  std::function<void(uint32_t group)> save_replica;               // any loop; see RouteHost
  std::function<void(JournalSize, JournalSize)> journal_resized;  // likewise
  std::function<void(Router*, ShardReplica*)> drive_split;  // on the replica's loop; see RouteHost
  std::function<void(Router*)> start_forks;                 // on the router's loop
  ForkBoard forks;
  // On the group's loop; may be empty. Whether a backup still reads the replica.
  std::function<bool(uint32_t group)> has_backup_views;
  std::function<std::string()> access_rules;  // any loop; encoded, or empty if there are none
  std::atomic<bool> draining{false};
  std::atomic<uint64_t> unflushed_bytes{0};
  Ref<Instrument> forwarded;
  Ref<Instrument> malformed;
  Ref<Instrument> waiting;
  Ref<Instrument> sessions;
  Ref<Instrument> repeated;
  Ref<Instrument> crowded_out;
  Ref<Instrument> expired;
  Ref<Instrument> leases_granted;
  TxnShared txns;
  FenceObserver* fences = nullptr;  // both set before the first group is opened
  ControlObserver* control = nullptr;
  MembershipKeys* membership_keys = nullptr;  // null: the membership plugin cannot seal
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_ROUTER_SHARED_H_
