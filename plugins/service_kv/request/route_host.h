// What a route needs of its loop. All calls on that loop.
#ifndef GREY_SERVICE_KV_ROUTE_HOST_H_
#define GREY_SERVICE_KV_ROUTE_HOST_H_

#include <cstdint>

#include "grey/host.h"
#include "layout/topology.h"
#include "request/fetch_queue.h"
#include "request/large_values.h"
#include "request/operation.h"
#include "request/served_clock.h"
#include "shard/state_machine.h"

namespace grey::kv {

class CorruptionMarks;
class GroupRoute;
class InternalCalls;
class RewriteBudget;
class ShardReplica;
class TxnResolver;
class TxnShared;

class RouteHost {
 public:
  virtual Host* host() = 0;
  virtual Loop* loop() = 0;
  virtual Storage* storage() = 0;
  virtual CorruptionMarks* corruption_marks() = 0;
  // Saves a copy of the local replica, and later calls its ReplicaHealth::copy_ended().
  virtual void save_replica(uint32_t group) = 0;
  virtual const Topology& topology() = 0;
  virtual bool linked(uint32_t node) = 0;
  // Linked, and not about to shut down.
  virtual bool accepts_requests(uint32_t node) = 0;
  // Sends the operation; forward_failed() of its route tells, later, that it was not sent.
  virtual void forward(Operation* operation, uint32_t node) = 0;
  // Asks the node who leads the group. A reply goes to leader_reported() of its route.
  virtual void query_leader(uint32_t group, uint32_t node) = 0;
  // See PeerStates::silence_ns().
  virtual uint64_t silence_ns(uint32_t node) = 0;
  // No answer to a forwarded operation is wanted any more.
  virtual void forget(Operation* operation) = 0;
  // Takes the operation back, with its outcome.
  virtual void finish(Operation* operation) = 0;
  // Takes the operation back, and sends it to Operation::group, which has changed.
  virtual void redirect(Operation* operation) = 0;
  // Operations wait for a split to be committed, or for this node to learn of that.
  virtual void hurry_topology() = 0;
  // The replica leads a group with work in a split. See ShardReplica::has_split_driver.
  virtual void drive_split(ShardReplica* replica) = 0;
  // Calls pump() of the route in this turn, after what runs now.
  virtual void attend(GroupRoute* route) = 0;
  virtual FetchQueue* fetches() = 0;
  virtual LargeValues* large_values() = 0;
  virtual TransitMemory* transit_memory() = 0;
  virtual RewriteBudget* rewrite_budget() = 0;
  // Whether many responses already wait for the link to the node that has forwarded the operation.
  virtual bool has_reply_backlog(const Operation& operation) = 0;
  virtual void applied(uint32_t group, uint64_t bytes) = 0;
  // By how many clients with sessions a replica here remembers more, or less; and how many writes
  // had been done before.
  virtual void sessions(int64_t change, const SessionCounts& counts) = 0;
  // The change journal of a replica here has grown or shrunk.
  virtual void journal_resized(JournalSize from, JournalSize to) = 0;
  virtual void failed(uint32_t group, Status status) = 0;
  virtual void fenced(uint32_t group, const FenceId& id, FencedView view) = 0;
  virtual ServedClock* served_clock() = 0;
  virtual void expired(uint64_t keys) = 0;  // and were erased
  // See LeaseCalls::check_reference().
  virtual void check_lease(uint32_t group, const LeaseId& id) = 0;
  // See LeaseCalls::end().
  virtual void end_lease(uint32_t group, const LeaseId& id) = 0;
  virtual InternalCalls* calls() = 0;
  virtual TxnResolver* resolver() = 0;
  virtual TxnShared* txn_shared() = 0;
  // For a read that needs a transaction's outcome from `group`. Valid as long as the service.
  virtual const char* undecided_message(uint64_t group) = 0;

 protected:
  ~RouteHost() = default;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_ROUTE_HOST_H_
