// The writing half of GroupRoute: the queue of writes, and proposing them when this node leads.
#include <algorithm>
#include <unordered_map>
#include <utility>

#include "grey/glue/mark.h"
#include "request/group_route.h"
#include "request/member_request.h"
#include "request/txn_shared.h"
#include "shard/txn_steps.h"

namespace grey::kv {

// A write that has to wait holds back the later writes to its key, and no others.
void GroupRoute::pump_writes() {
  replica_.large_writes().begin_retries();
  if (waiting_writes_.empty() || is_held()) return;
  std::unordered_map<uint64_t, WaitReason> blocked;  // by order key; later writes share the reason
  for (Operation* operation : std::exchange(waiting_writes_, {})) {
    if (order_.superseded(*operation)) {
      operation->message =
          "a later write to the key overtook this one after a leader change; nothing was written";
      complete(operation, KvCode::read_only);
      continue;
    }
    const auto earlier = blocked.find(operation->order_key());
    const WaitReason reason = is_held()                  ? WaitReason::backup
                              : earlier != blocked.end() ? earlier->second
                                                         : dispatch(operation);
    if (reason == WaitReason::none) continue;
    // The transaction may not need this shard, and can commit without a combiner.
    if (reason != WaitReason::backup && is_for_combiner(*operation)) {
      complete(operation, KvCode::read_only);
      continue;
    }
    if (operation->order_key() != 0) blocked.try_emplace(operation->order_key(), reason);
    operation->timeline.wait(reason, host_->loop()->now_ns());
    waiting_writes_.push_back(operation);
  }
}

WaitReason GroupRoute::write_here(Operation* operation) {
  if (!order_.may_send(*operation, host_->topology().own_number)) return WaitReason::earlier_write;
  if (operation->kind != OperationKind::split && !replica_.owns_slots())
    return wait_for_split(operation);
  if (status().writable == 0) {
    GREY_MARK("route: too few replicas answer for a write");
    operation->message = "fewer replicas respond than write_quorum requires; nothing was written";
    complete(operation, KvCode::read_only);
    return WaitReason::none;
  }
  if (!replica_.health().can_apply(operation->payload.view())) {
    operation->message = kUnreadableMessage;
    complete(operation, KvCode::read_only);
    return WaitReason::none;
  }
  if (is_for_combiner(*operation)) {
    if (replica_.engine_is_full() || host_->loop()->now_ns() < replica_.drains_until_ns) {
      complete(operation, KvCode::read_only);  // this shard could not decide the batch
      return WaitReason::none;
    }
    operation->state = OperationState::proposed;
    operation->timeline.enter(Phase::locks, host_->loop()->now_ns());
    host_->txn_shared()->combiners[host_->loop()->index()](operation);
    return WaitReason::none;
  }
  if (operation->kind != OperationKind::fence) return propose(operation);
  set_fence(operation);
  return WaitReason::none;
}

WaitReason GroupRoute::propose(Operation* operation) {
  const bool full = status().no_space != 0 && group_number_ != kControlGroup;
  // With a full engine it would be committed, and then wait for room for longer than its client.
  if (replica_.engine_is_full() || (full && operation->may_put())) {
    complete(operation, KvCode::no_space);
    return WaitReason::none;
  }
  if (is_drained(*operation)) {
    GREY_MARK("split: a draining parent refuses a transaction");
    complete(operation, kKeyLocked);
    return WaitReason::none;
  }
  const SplitAdmission turn = replica_.split_throttle().admit(*operation, host_->loop()->now_ns());
  if (turn == SplitAdmission::wait) return WaitReason::split;
  if (turn == SplitAdmission::refuse) {
    operation->message = "writes outrun the split of this shard; nothing was written. Retry later";
    complete(operation, KvCode::busy);
    return WaitReason::none;
  }
  LockQueue& locks = replica_.lock_queue();
  switch (locks.admit(operation, replica_.machine()->txns().table(), host_->loop()->now_ns())) {
    case LockAdmission::proceed:
      break;
    case LockAdmission::wait:
      return WaitReason::locks;
    case LockAdmission::refuse:
      complete(operation, kKeyLocked);
      return WaitReason::none;
  }
  if (!replica_.large_writes().try_enter(operation, host_->loop()->now_ns())) {
    return wait_as_large_write(operation);
  }
  Buffer command = operation->payload;
  if (wants_stamp(command.view())) {
    const bool agreed = host_->topology().control->cluster.level >= kTimeLevel;
    const ShardTime now = agreed ? replica_.time_keeper()->stamp() : 0;
    operation->message = agreed ? "" : "the cluster is changing its feature level; retry";
    if (now == 0) {
      replica_.large_writes().resolved(*operation, host_->loop()->now_ns());
      return wait_for_clock(operation);
    }
    command = stamped(command, now);
  } else if (has_type(command.view(), CommandType::resolve) &&
             host_->topology().control->cluster.level >= kDeferredTtlLevel) {
    command = stamped_resolve(command, replica_.time_keeper()->running_stamp());
  } else if (operation->kind == OperationKind::area) {
    command = replica_.machine()->history().with_unused_areas(command, status().term);
  }
  operation->state = OperationState::proposed;
  operation->timeline.enter(Phase::replication, host_->loop()->now_ns());
  order_.sent(*operation, host_->topology().own_number);
  locks.proposed(operation);
  replica_.split_throttle().proposed(operation, host_->loop()->now_ns());
  const BufferRef payload = command.ref();
  replica_.group()->propose(&payload, operation);
  // Writes that wait for a lock can follow its resolve at once.
  if (operation->kind == OperationKind::txn_step && !waiting_writes_.empty()) host_->attend(this);
  return WaitReason::none;
}

WaitReason GroupRoute::wait_as_large_write(Operation* operation) {
  const uint64_t now_ns = host_->loop()->now_ns();
  uint64_t& give_up_ns = operation->write().gate_limit_ns;
  if (give_up_ns == 0) give_up_ns = large_write_wait_limit_ns(now_ns, operation->deadline_ns);
  if (now_ns < give_up_ns) return WaitReason::large_write;
  operation->message = kTooManyLargeWrites;
  complete(operation, KvCode::busy);
  return WaitReason::none;
}

// The shard's clock starts with a log entry of its own. A forwarded write waits for it here, since
// later writes to its key would overtake it on the way back. Near its deadline it does go back, so
// that the client gets a definite refusal instead of a timeout.
WaitReason GroupRoute::wait_for_clock(Operation* operation) {
  const uint64_t margin_ns = host_->topology().election_timeout_ns;
  if (operation->from_node == 0 || host_->loop()->now_ns() + margin_ns < operation->deadline_ns) {
    return WaitReason::clock;
  }
  turn_away(operation, false);
  return WaitReason::none;
}

// For an operation that is refused or held: a lease must not age while it cannot be renewed.
void GroupRoute::protect_leases(const Operation& operation) {
  if (is_lease_kind(operation.kind) && replica_.machine()) replica_.time_keeper()->pause();
}

// From the fence's proposal on nothing else is proposed, until whoever sets the fences releases the
// hold, or its time is over. If all fences were committed before the first release was asked for,
// and each release finds its hold unbroken and the same leader in office, then there was a moment
// at which all shards were paused, each just behind its fence. So the cut is consistent: what was
// acknowledged before a write began is before a fence if that write is.
void GroupRoute::set_fence(Operation* operation) {
  Fence fence;
  if (!decode_fence(operation->payload.view(), &fence).ok()) {
    return complete(operation, KvCode::bad_request);
  }
  if (fence.holds) {
    replica_.time_keeper()->record_time();
    replica_.gate().hold({string_of(bytes_of(fence.id)), status().term, host_->loop()->now_ns(),
                          operation->deadline_ns});
    // pump_writes() does not look at them during the hold.
    for (Operation* held : waiting_writes_)
      held->timeline.wait(WaitReason::backup, host_->loop()->now_ns());
  }
  propose(operation);
}

// Whether it lasted until now. Who leads is confirmed by a quorum afterwards.
bool GroupRoute::end_hold(Operation* operation) {
  const uint64_t now_ns = host_->loop()->now_ns();
  replica_.gate().expire(status(), now_ns);
  const auto hold = replica_.gate().release(operation->payload.text());
  host_->attend(this);
  if (!hold) return false;
  operation->read_as<ReleaseProgress>().held_term = hold->term;
  operation->read_as<ReleaseProgress>().held_us = (now_ns - hold->since_ns) / 1000;
  return true;
}

void GroupRoute::released(Operation* operation) {
  refresh();
  const bool same =
      replica_.leads() && status().term == operation->read_as<ReleaseProgress>().held_term;
  complete(operation, same ? KvCode::ok : KvCode::condition_failed);
}

}  // namespace grey::kv
