// The part of GroupRoute for operations that meet a split.
//
// They wait in their usual order until the control state says how it has ended: the parent may
// still serve again. Only then do they leave for a child.
#include "grey/glue/mark.h"
#include "request/group_route.h"
#include "shard/txn_steps.h"

namespace grey::kv {

namespace {

// A parent is sealed without locks or decisions, and never commits again. So there is nothing to
// resolve, and a transaction with its home there has been resolved everywhere or will never commit.
bool answer_for_ended_group(Operation* operation) {
  const ByteView payload = operation->payload.view();
  if (operation->kind == OperationKind::decisions) {
    operation->value = operation->payload;
    return true;
  }
  if (operation->kind != OperationKind::txn_step || !is_txn_list(payload)) return false;
  if (has_type(payload, CommandType::verdict))
    operation->value = encode_txn_reply({TxnState::forgotten});
  return true;
}

}  // namespace

// For this node's operations once the group has ended. One with a single key goes to the child, and
// not straight to a later descendant, so that all writes to a key take the same path.
WaitReason GroupRoute::pass_on(Operation* operation) {
  constexpr uint32_t kNoNode = UINT32_MAX;
  if (!order_.may_send(*operation, kNoNode)) return WaitReason::split;
  if (answer_for_ended_group(operation)) {
    complete(operation, KvCode::ok);
    return WaitReason::none;
  }
  operation->message = "";
  if (operation->key.size == 0) {
    operation->code = kMoved;
    unlink(operation);
    host_->finish(operation);
    return WaitReason::none;
  }
  GREY_MARK("split: a request for a key follows it to a child");
  const ShardMap& map = host_->topology().map;
  const uint32_t first = map.children_of(group_number_);
  const uint32_t child = map.slots(first).contains(slot_of(operation->key)) ? first : first + 1;
  order_.remove(*operation, kMoved);
  unlink(operation);
  operation->group = first != 0 ? child : map.group_of(operation->key);
  operation->state = OperationState::fresh;
  if (!operation->is_write()) operation->read().not_here = operation->read().locks_settled = false;
  host_->redirect(operation);
  return WaitReason::none;
}

// The replica here does not own its slots. Returns as dispatch() does.
WaitReason GroupRoute::wait_for_split(Operation* operation) {
  host_->hurry_topology();
  // The sender knows of the commit already. Turning its write away now could let its next one pass.
  const bool is_about_to_serve =
      host_->topology().map.phase(group_number_) == GroupPhase::loading && replica_.machine() &&
      replica_.machine()->is_complete();
  if (operation->from_node == 0 || is_about_to_serve) return WaitReason::split;
  operation->forward_outcome = ForwardOutcome::not_leader;
  operation->leader_hint = 0;
  complete(operation, kMoved);
  return WaitReason::none;
}

void GroupRoute::meets_split(Operation* operation) {
  if (stopping_) return ended(operation, Ending::service_stops);
  if (wait_for_split(operation) == WaitReason::none) return;
  wait(operation, WaitReason::split);
  if (host_->topology().map.has_ended(group_number_)) host_->attend(this);
}

// A coordinator that is refused drops its locks elsewhere, so draining shards cannot deadlock.
bool GroupRoute::is_drained(const Operation& operation) const {
  if (operation.kind != OperationKind::txn_step ||
      host_->loop()->now_ns() >= replica_.drains_until_ns)
    return false;
  const ByteView command = operation.payload.view();
  TxnPart part;
  return has_type(command, CommandType::prepare) ||
         (is_txn_part(command) && decode_txn_part(command, &part).ok() &&
          !part.participants.empty());
}

}  // namespace grey::kv
