// Routes the operations of one group: to this node's replica, if there is one, or to the leader.
//
// Operations are served here where that is right, else forwarded (one hop), else they wait for a
// leader until their deadline. Writes wait in the order of their arrival. A write is tried again
// only when it surely was not done before, or has a session, and never behind a later write of its
// key.
#ifndef GREY_SERVICE_KV_GROUP_ROUTE_H_
#define GREY_SERVICE_KV_GROUP_ROUTE_H_

#include <deque>
#include <vector>

#include "layout/topology.h"
#include "request/forward_message.h"
#include "request/local_reader.h"
#include "request/operation.h"
#include "request/outcomes.h"
#include "request/route_host.h"
#include "request/shard_replica.h"
#include "request/write_order.h"

namespace grey::kv {

class GroupRoute final : public OperationHandler, private ReplicaObserver, private ReadRouting {
 public:
  static constexpr uint64_t kTickNs = 20'000'000;

  GroupRoute(RouteHost* host, uint32_t group);
  ~GroupRoute();

  // The topology is another one: whom to ask may have changed.
  void topology_changed();

  // Takes an operation over, from a client here or from another node.
  void start(Operation* operation);
  // Tries again what waits.
  void pump();
  // Ends what is past its deadline or is waited for in vain, and pumps.
  void tick();
  // tick() has nothing to do before then, unless start() or pump() is called.
  uint64_t tick_due_ns() const { return tick_due_ns_; }
  // The reply to RouteHost::query_leader(); node 0: unknown.
  void leader_reported(uint32_t node, uint64_t term);
  void peer_down(uint32_t node);
  void replied(Operation* operation, const ForwardedReply& reply, const Buffer& value);
  void forward_failed(Operation* operation);

  // Ends the replica; operations are answered. `done` once, when nothing calls this any more.
  void stop(Completion* done);

  ShardReplica* replica() { return &replica_; }
  bool idle() const { return first_ == nullptr; }
  uint64_t waiting() const { return waiting_reads_.size() + waiting_writes_.size(); }
  // The same without watches, which also wait when nothing is wrong.
  uint64_t delayed() const;
  bool attended = false;  // the host's: pump() is due

 private:
  // How long a node that turned an operation down is left alone, unless news come first.
  static constexpr uint64_t kTurnedDownNs = 20'000'000;

  // The part of an election timeout that a node which was replaced as leader is given to answer
  // what may be done again elsewhere.
  static constexpr uint64_t kRepeatableGraceParts = 4;

  // Who leads according to this node's replica or a query, and since when; node 0: unknown.
  struct KnownLeader {
    uint32_t node = 0;
    uint64_t since_ns = 0;
    uint64_t term = 0;
  };

  struct Candidate {
    uint32_t node;
    uint64_t not_before_ns = 0;  // it turned an operation down
    bool no_quorum = false;      // and because it sees none
    bool splits = false;         // or because of a split
  };

  void dispatch_or_wait(Operation* operation);
  // Unless the reason is `none`, the caller must queue the operation.
  WaitReason dispatch(Operation* operation);
  WaitReason dispatch_away(Operation* operation);
  WaitReason serve_remote(Operation* operation);
  WaitReason pass_on(Operation* operation);
  WaitReason wait_for_split(Operation* operation);
  bool is_drained(const Operation& operation) const;
  void ask_leader(Operation* operation);
  WaitReason forward_to(Operation* operation, uint32_t node);
  bool overtaken(const Operation& operation) const;
  bool is_stranded(const Operation& operation) const;
  bool is_silent(uint32_t node) const;
  bool names_terms() const { return host_->topology().control->cluster.level >= kWriteTermLevel; }
  bool has_outlived_term(const Operation& operation) const;
  uint64_t late_at_ns(const Operation& operation) const;
  uint64_t due_ns(const Operation& operation) const;
  void query_late_nodes();
  void note_leader(uint32_t node, uint64_t term);
  void wake_polls();
  void give_up(Operation* operation, const char* message);
  WaitReason propose(Operation* operation);
  WaitReason wait_as_large_write(Operation* operation);
  WaitReason wait_for_clock(Operation* operation);
  void protect_leases(const Operation& operation);
  void set_fence(Operation* operation);
  bool is_held() { return !replica_.gate().empty(); }
  bool end_hold(Operation* operation);
  void released(Operation* operation);
  WaitReason write_here(Operation* operation);
  void confirm(Operation* operation);
  void confirm_again(Operation* operation) override;
  void meets_split(Operation* operation) override;
  void wait(Operation* operation, WaitReason reason) override;
  void unwait(Operation* operation);
  void retry(Operation* operation) override;
  void end_in_doubt(Operation* operation);
  void turn_away(Operation* operation, bool no_quorum);
  void ended(Operation* operation, Ending ending);
  void complete(Operation* operation, KvCode code) override;
  void conclude(Operation* operation, KvCode code);
  void abandon(Operation* operation);
  void expire(Operation* operation);
  void end_stop();
  void link(Operation* operation);
  void unlink(Operation* operation);

  bool stopping() const override { return stopping_; }
  const GroupStatus& status() const { return replica_.status(); }
  bool leader_known() const;
  bool quorum_in_sight();  // or it is too early to tell
  void refresh();          // status(), leader_
  Candidate* candidate(uint32_t node);
  Candidate* know(uint32_t node);
  void pump_writes();

  void proposal_resolved(Operation* operation, ProposalOutcome outcome,
                         Status why) noexcept override;
  void read_confirmed(Operation* operation, Status status) noexcept override;
  void replica_changed() override;
  void replica_unblocked() override { wake_polls(); }
  void replica_closed() override;

  RouteHost* host_;
  const uint32_t group_number_;
  const uint64_t opened_ns_;
  ShardReplica replica_{host_, group_number_, this};
  LocalReader reader_{host_, &replica_, this};
  // This replica turned an operation down: it is left alone until then, unless news come first.
  uint64_t local_not_before_ns_ = 0;
  std::vector<Candidate> candidates_;  // other nodes that have a replica, had one or were named
  uint32_t rotation_ = 0;
  uint32_t leader_hint_ = 0;
  KnownLeader leader_;
  uint64_t known_term_ = 1;  // the highest in which a leader is known to have been elected
  uint64_t next_query_ns_ = 0;
  bool seeks_leader_ = false;  // the last queries went to all candidates

  Operation* first_ = nullptr;  // all operations, in order of arrival
  Operation* last_ = nullptr;
  uint64_t tick_due_ns_ = 0;
  uint64_t next_sequence_ = 1;
  std::deque<Operation*> waiting_reads_;
  std::vector<Operation*> parked_polls_;  // see PollProgress::wake_ns; pump() skips them
  // In order of sequence. Those of other nodes wait for a hold, a lock, a gate or the clock.
  std::deque<Operation*> waiting_writes_;
  WriteOrder order_;
  bool stopping_ = false;
  bool closed_ = false;  // neither group nor machine calls any more
  Completion* stop_done_ = nullptr;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_GROUP_ROUTE_H_
