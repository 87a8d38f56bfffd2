// One replica of a consensus group, as the service that opened it sees it (see grey/consensus.h).
// Every method runs on the group's loop unless it says otherwise. No method calls the state
// machine or a callback before it returns, and every callback may call the group again.
#ifndef GREY_GROUP_H_
#define GREY_GROUP_H_

#include "grey/bytes.h"
#include "grey/plugin.h"
#include "grey/status.h"

namespace grey {

enum class ReplicaRole : uint32_t {
  voter = 0,
  learner = 1,  // is replicated to and never counted
  // Only seen, never asked for: voters of one half while a change of more than one is under way.
  incoming = 2,
  outgoing = 3,
};

// Where a replica of a group lives. Replica ids are minted once, rising within a group, and never
// used again; a replica never moves to another node. Frozen.
struct ReplicaPlacement {
  uint64_t replica_id;
  uint32_t node_number;
  ReplicaRole role;
};

enum class ProposalOutcome : uint32_t {
  committed = 0,     // results are in the proposal. Applied here, or see StateMachine::foretell
  not_proposed = 1,  // surely not done: not the leader, or it refused
  lost = 2,          // its index was overwritten: surely not done
  unknown = 3,       // this replica will not learn it (it stops, or was overtaken by a snapshot)
};

// One command on its way; belongs to the proposer until resolved.
class Proposal {
 public:
  // Exactly once, on the group's loop, never inside propose(). `why` for not_proposed:
  // `not_leader`, `busy`, `no_space`, `too_large`, `failed`... The service reports `busy`,
  // `no_space` and `too_large` to its client and retries the others. `index` is the entry's if it
  // was committed. A command that may be in a log is never `not_proposed`: a failed write or sync
  // makes it `unknown`. It is `lost` only once no leader can commit it any more. Truncating the
  // local log does not prove that, because another replica may still have the entry.
  virtual void resolved(ProposalOutcome outcome, Status why, uint64_t index) noexcept = 0;

 protected:
  ~Proposal() = default;
};

class ReadDone {
 public:
  // Ok: everything committed before the request was made is applied here. Else `not_leader`,
  // `no_quorum`, `timed_out`, `cancelled`: nothing is known. Once, never inside read_index().
  virtual void readable(Status status) noexcept = 0;

 protected:
  ~ReadDone() = default;
};

enum class GroupRole : uint32_t {
  follower = 0,
  candidate = 1,
  leader = 2,
  learner = 3,
  failed = 4,
  removed = 5,  // a committed configuration leaves it out: stop it, it will never count again
};
enum class ReplicaProgress : uint32_t { replicate = 0, probe = 1, snapshot = 2, unknown = 3 };

// Grows at the end only. The service relies on these fields:
// - It proposes only if `role` is leader and `writable` is 1, and reads only if `installed` is 1.
// - It routes by `leader`, which on a leader is the node's own number, and by `quorum_reachable`.
// - It changes no membership unless `configuration_committed` is 1.
// - Stale reads and watches take their age from `current_at_ns`. It must keep advancing on an idle
//   replica that is current, unless `asleep` is 1. The time at which the last successful
//   read_index() began is a valid value, so a plugin can derive it from periodic reads.
// - `term`, `commit_index`, `applied_index`, `last_index` and `replica_count` must be accurate.
//   From open_group() on, `last_index` covers every entry that is yet to be replayed.
// - `problem` is never null. It is borrowed until the caller returns to its loop.
// A plugin that lacks the concept behind any other field leaves it 0.
struct GroupStatus {
  uint32_t struct_size;
  GroupRole role;
  uint64_t term;
  uint32_t leader;            // its node number; 0: unknown
  uint32_t quorum_reachable;  // 1: has heard from a leader or a quorum within two election timeouts
  uint64_t commit_index;
  uint64_t applied_index;
  uint64_t last_index;
  uint64_t first_index;  // of the log
  // 0: has no state to read: it waits, is being filled, has lost what it had, or was removed.
  uint32_t installed;
  uint32_t replica_count;
  const char* problem;  // why role is `failed`, or why it does not lead; "" if nothing is wrong
  // By the group's loop clock: everything that was committed anywhere by then is applied here. 0:
  // unknown, as while it is filled.
  uint64_t current_at_ns;
  // Of a leader, 1: as many voters as a write needs have been heard from within an election
  // timeout. Otherwise what is proposed would wait.
  uint32_t writable;
  uint32_t no_space;  // 1: this node's disk is nearly full, only what frees room is to be proposed
  uint32_t joint;     // 1: a change of more than one voter is under way, in two halves
  // Of a leader, 1: fewer voters than a linearizable read needs have been heard from within an
  // election timeout. What is read would wait.
  uint32_t no_read_quorum;
  uint32_t asleep;  // 1: idle, so that this replica neither sends nor expects heartbeats
  // 1: since this process has started the replica's data were found to be an older copy of what
  // they had been. It is being filled again, or has been.
  uint32_t older_copy;
  uint32_t configuration_committed;  // 1: the configuration in force is; 0: it may yet be undone
  uint32_t reserved;
  // Of the configuration in force: the index of its entry, or that up to which the log has let go
  // of its beginning. Rises with every change that is made.
  uint64_t configuration_index;
  // The greatest id that ever left the group: one up to it that is no member can never be added.
  uint64_t retired;
  uint64_t received_bytes;  // of the snapshot that is being taken in; 0 when none is
  uint32_t slow_disk;       // 1: this node's disk is much slower than its peers': read elsewhere
  uint32_t reserved2;
};

// One replica as its leader sees it. Frozen.
struct ReplicaStatus {
  uint64_t replica_id;
  uint32_t node_number;
  ReplicaRole role;
  ReplicaProgress progress;  // unknown on followers
  uint32_t recently_active;  // 1: heard from within an election timeout
  uint64_t match_index;
};

class Group : public Object {
 public:
  static constexpr char kInterfaceId[] = "grey.group/1";

  virtual uint32_t loop_index() noexcept = 0;  // any thread

  // Appends one command in this turn's batch. Payload is kept by reference. Resolved once.
  // Commands get their indexes in the order of the calls. The payload is never empty, and can be
  // about twice `limits.value` (16 MiB by default). A plugin with a lower limit says `too_large`.
  virtual void propose(const BufferRef* payload, Proposal* proposal) noexcept = 0;

  // Asks, on leader or follower, when a linearizable read may be served from this replica's state
  // (ReadIndex, thesis 6.4). Completes by itself after at most `timeout_ns`.
  virtual void read_index(uint64_t timeout_ns, ReadDone* done) noexcept = 0;

  // The caller sets `struct_size`. The callee writes no more than that, and stores there how much
  // it wrote (fill_struct in glue/sized.h). Called for every request, so it must be cheap.
  virtual void status(GroupStatus* out) noexcept = 0;
  // Writes up to `capacity` replicas in order of replica id; returns how many there are.
  virtual uint32_t replicas(ReplicaStatus* out, uint32_t capacity) noexcept = 0;

  // Hands leadership to `node_number` (0: to whoever is best). Completes ok when another leads.
  // `not_leader`, `busy` (a transfer is under way), `invalid_argument` (that node has no other
  // voter, or a damaged one), `no_quorum` (nobody is there): nothing was begun. Anything else: the
  // other one may lead yet.
  virtual void transfer(uint32_t node_number, Completion* done) noexcept = 0;
  // This replica does not hand leadership over by itself for so long, a day at most. Requests and
  // elections do not mind.
  virtual void keep_leadership(uint64_t for_ns) noexcept = 0;

  // Changes who belongs to the group, in one step whatever differs: adds replicas (open them empty
  // first, with their ids), removes them, makes learners voters and voters learners, or only
  // changes the order, which is that in which replicas should lead. `replicas` holds all that shall
  // belong to it afterwards, and is borrowed until the call returns. At the leader, on the group's
  // loop.
  //
  // `done` completes once, later, on the loop. Ok: the final configuration is committed (or was
  // already). `not_leader`, `busy` (another change or a transfer is under way, or the leader's term
  // has just begun) and `invalid_argument` (no voter; an id twice, or one up to the greatest that
  // ever left, which is no member; a known id on another node; two voters on one node; more than
  // 64): nothing happened. `lost`: surely not done. `unknown_outcome`, also after stop(): it may
  // have happened, or may still; the replicas() of a later leader say so, and asking for the same
  // again does no harm. There is no time limit: a configuration whose new voters are no quorum
  // waits for one. How far a learner must be before it votes is the caller's to judge
  // (ReplicaStatus::match_index). `unsupported`: the plugin cannot run this configuration, and
  // nothing happened. The status text is shown to the operator.
  //
  // The service also calls this with the current members, in any order. A plugin with fixed
  // membership completes that with ok, and may ignore the order.
  //
  // Every configuration counts from when it stands in a log. A change goes on under the next leader
  // or is undone with its entry. A leader that leaves hands over once its going is committed, and
  // refuses proposals (`not_leader`) from when it is proposed. What left learns it when it asks,
  // and shows `removed`; nothing it says is heard any more.
  virtual void reconfigure(const ReplicaPlacement* replicas, uint32_t count,
                           Completion* done) noexcept = 0;

  // Ends the replica: outstanding proposals resolve as `unknown`, reads as `cancelled`; afterwards
  // the state machine is not called. Completes once, after every callback of the group and every
  // call to the state machine has completed. The caller still has to release the group.
  virtual void stop(Completion* done) noexcept = 0;

  // GroupOptions::write_quorum and read_quorum from now on, for what is under way, too. At any
  // time, on any replica; each has its own, of which only the leader's count.
  virtual void set_quorums(uint32_t write_quorum, uint32_t read_quorum) noexcept = 0;

 protected:
  ~Group() = default;
};

}  // namespace grey

#endif  // GREY_GROUP_H_
