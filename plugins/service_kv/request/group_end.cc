// How operations end, or begin again.
#include "grey/glue/mark.h"
#include "request/group_route.h"

namespace grey::kv {
namespace {

// What only the state machine says: it holds for every try of the same serial.
bool is_final(KvCode code) {
  return code == KvCode::ok || code == KvCode::not_found || code == KvCode::condition_failed ||
         code == KvCode::bad_request;
}

}  // namespace

void GroupRoute::proposal_resolved(Operation* operation, ProposalOutcome outcome,
                                   Status why) noexcept {
  replica_.lock_queue().leave(operation);
  replica_.split_throttle().resolved(operation);
  replica_.large_writes().resolved(*operation, host_->loop()->now_ns());
  if (operation->write().abandoned) {
    unlink(operation);
    delete operation;
    if (waiting() != 0) host_->attend(this);
    end_stop();
    return;
  }
  order_.attempt_ended(*operation);
  switch (outcome) {
    case ProposalOutcome::committed:
      if (operation->code == kMoved) {
        GREY_MARK("split: an entry is applied behind the seal");
        return meets_split(operation);
      }
      // Behind a lock that an earlier leader proposed. A coordinator restarts its own steps.
      if (operation->code == kKeyLocked && operation->kind != OperationKind::txn_step) {
        return ended(operation, Ending::not_taken);
      }
      return complete(operation, operation->code);
    case ProposalOutcome::unknown:
      return ended(operation, Ending::silence);
    case ProposalOutcome::lost:
      return ended(operation, Ending::overwritten);
    case ProposalOutcome::not_proposed:
      break;
  }
  // A keep-alive is not shed with the writes that fill the queue, but retried until its deadline.
  const bool is_shed = why.code == StatusCode::busy && !is_lease_kind(operation->kind);
  if (is_shed || why.code == StatusCode::no_space || why.code == StatusCode::too_large) {
    return complete(operation, answer_of(why.code));
  }
  if (why.code == StatusCode::busy) protect_leases(*operation);
  local_not_before_ns_ = host_->loop()->now_ns() + kTurnedDownNs;
  ended(operation, Ending::not_taken);
}

void GroupRoute::ended(Operation* operation, Ending ending) {
  // The node that asks for another one's client has others to ask.
  if (operation->from_node != 0 && ending == Ending::nobody_to_ask) {
    return turn_away(operation, true);
  }
  const Sequel sequel = sequel_of(ending, operation->is_write());
  switch (sequel.next) {
    case Next::answer:
      return complete(operation, sequel.code);
    case Next::again:
      return retry(operation);
    case Next::doubt:
      return end_in_doubt(operation);
  }
}

// A try ended without anyone who could say whether it was done. With a session another one can find
// out, or do it; the node that the client spoke to tries again, until the deadline.
void GroupRoute::end_in_doubt(Operation* operation) {
  if (!operation->session || operation->from_node != 0) {
    complete(operation, KvCode::unknown_outcome);
    return;
  }
  operation->write().doubtful = true;
  order_.in_doubt(*operation);
  operation->message = "";
  retry(operation);
}

void GroupRoute::expire(Operation* operation) {
  switch (operation->state) {
    case OperationState::waiting:
      unwait(operation);
      if (*operation->message == '\0' && replica_.usable() && leader_known() &&
          status().quorum_reachable != 0) {
        operation->message =
            "the timeout expired before the shard's leader took the request; nothing was written. "
            "Retry, with a longer timeout if this persists";
      }
      return ended(operation, Ending::nobody_to_ask);
    case OperationState::proposed:
      return abandon(operation);
    case OperationState::forwarded:
      host_->forget(operation);
      order_.attempt_ended(*operation);
      return ended(operation, Ending::out_of_time);
    case OperationState::queued:
      host_->fetches()->leave(operation);
      return reader_.expire(operation);
    case OperationState::fresh:
    case OperationState::confirming:  // the group ends it by itself
    case OperationState::fetching:
      return;
  }
}

// The proposal stays with the group; whoever waits for it is answered now.
void GroupRoute::abandon(Operation* operation) {
  operation->write().abandoned = true;
  order_.attempt_ended(*operation);
  order_.remove(*operation, KvCode::unknown_outcome);
  auto* answer = new Operation(operation->kind);
  answer->group = operation->group;
  answer->payload = operation->payload;
  static_cast<OperationOrigin&>(*answer) = *operation;
  answer->timeline = operation->timeline;
  answer->code = KvCode::unknown_outcome;
  host_->finish(answer);
}

// Tells the node that asked that it has to ask elsewhere.
void GroupRoute::turn_away(Operation* operation, bool no_quorum) {
  operation->forward_outcome = ForwardOutcome::not_leader;
  const uint32_t leader = replica_.usable() ? status().leader : 0;
  const bool may_name_itself =
      operation->kind == OperationKind::leader_query || has_outlived_term(*operation);
  operation->leader_hint = leader != host_->topology().own_number || may_name_itself ? leader : 0;
  operation->term = status().term;
  complete(operation, no_quorum ? KvCode::no_quorum : KvCode::ok);
}

void GroupRoute::complete(Operation* operation, KvCode code) {
  replica_.lock_queue().leave(operation);
  if (code != KvCode::ok) protect_leases(*operation);
  conclude(operation, code);
  order_.remove(*operation, operation->code);
  unlink(operation);
  host_->finish(operation);
  if (waiting() != 0) host_->attend(this);
  end_stop();
}

// What is told of an operation. A refusal of the latest try says nothing about those before it.
void GroupRoute::conclude(Operation* operation, KvCode code) {
  const bool unknown = operation->is_write() && operation->write().doubtful && !is_final(code);
  operation->code = unknown ? KvCode::unknown_outcome : code;
  if (unknown) operation->message = "";
  if (operation->is_write() && operation->code == KvCode::bad_request) {
    operation->message = "another write already used this session serial; nothing was written";
  }
  if (operation->from_node != 0) return;
  if (operation->code == kKeyLocked && operation->kind != OperationKind::txn_step) {
    operation->code = KvCode::busy;
    operation->message = kLockedMessage;
  } else if (operation->code == kLockUndecided) {
    operation->code = KvCode::no_quorum;
    if (operation->is_write()) return;  // only a faulty peer says this of a write
    operation->message = host_->undecided_message(operation->read().undecided_group);
  }
}

}  // namespace grey::kv
