// The response to a change of the control state that was not confirmed.
#ifndef GREY_SERVICE_KV_CHANGE_FAILURE_H_
#define GREY_SERVICE_KV_CHANGE_FAILURE_H_

#include "cluster/verb_fields.h"
#include "control/control_change.h"

namespace grey::kv {

inline constexpr char kChangeIsRepeatable[] =
    "the control group did not confirm the change in time; it is safe to retry";

// `advice` is the message for an unknown outcome.
inline Document change_failure(ChangeOutcome outcome, const char* advice = kChangeIsRepeatable) {
  switch (outcome) {
    case ChangeOutcome::not_serving:
      return error_document(503, "starting", "this node is not serving as a member", true);
    case ChangeOutcome::level_pending:
      return nobody_leads(
          "the cluster is still raising its feature level, which needs every member to be running");
    case ChangeOutcome::no_quorum:
      return nobody_leads("the control group has no leader with a quorum");
    default:
      return error_document(504, "unknown_outcome", advice, false);
  }
}

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_CHANGE_FAILURE_H_
