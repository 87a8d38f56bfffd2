// How a leader holds writes back while a fence is set in all shards.
//
// From the fence's proposal on nothing else is proposed, until whoever sets the fences releases the
// hold, or its time is over. If all fences were committed before the first release was asked for,
// and each release finds its hold unbroken and the same leader in office, then there was a moment
// at which all shards stood still, each just behind its fence. So the cut is consistent: what was
// acknowledged before a write began stands before a fence if that write does.
#include "request/group_route.h"

namespace grey::kv {

void GroupRoute::set_fence(Operation* operation) {
  Fence fence;
  if (!decode_fence(operation->payload.view(), &fence).ok()) {
    return complete(operation, KvCode::bad_request);
  }
  if (fence.holds) {
    keeper_->record_time();
    hold_ = Hold{fence.id, status_.term, host_->loop()->now_ns(), operation->deadline_ns};
  }
  propose(operation);
}

// Whether writes may be proposed again, or go elsewhere.
bool GroupRoute::hold_is_over() {
  refresh();
  return status_.role != GroupRole::leader || status_.term != hold_->term ||
         host_->loop()->now_ns() >= hold_->until_ns;
}

// Whether it lasted until now. Who leads is confirmed by a quorum afterwards.
bool GroupRoute::end_hold(Operation* operation) {
  const bool held = hold_ && text_of(operation->payload.view()) == text_of(bytes_of(hold_->id)) &&
                    !hold_is_over();
  if (!held) return false;
  operation->held_term = hold_->term;
  operation->revision = (host_->loop()->now_ns() - hold_->since_ns) / 1000;
  hold_.reset();
  host_->attend(this);
  return true;
}

void GroupRoute::released(Operation* operation) {
  refresh();
  const bool same = status_.role == GroupRole::leader && status_.term == operation->held_term;
  complete(operation, same ? KvCode::ok : KvCode::condition_failed);
}

}  // namespace grey::kv
