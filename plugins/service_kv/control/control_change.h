// A client's change of the control state, which waits while its feature level is being prepared.
#ifndef GREY_SERVICE_KV_CONTROL_CHANGE_H_
#define GREY_SERVICE_KV_CONTROL_CHANGE_H_

#include <functional>

#include "control/control_writer.h"

namespace grey::kv {

enum class ChangeOutcome {
  confirmed,      // the edit has seen the newest state, and what it has changed is durable
  not_serving,    // this node is not a running member
  level_pending,  // nothing was proposed
  no_quorum,      // nothing was proposed
  inconsistent,   // the writer has rejected the edited state
  unknown,
};

// On loop 0. If the level is neither active nor being prepared, the edit runs and must refuse.
class ControlChange {
 public:
  explicit ControlChange(uint32_t level) : level_(level) {}

  // Retries until the deadline, while `is_serving` holds and the scope runs.
  Async<ChangeOutcome> write(Scope* scope, ControlWriter* writer, ControlWriter::Edit edit,
                             uint64_t deadline_ns, std::function<bool()> is_serving);

  // The parts of write(), for a caller that batches changes: an edit for the writer, and what the
  // writer's result means.
  bool attempt(const ControlWriter::Edit& edit, ControlState* state);
  ChangeOutcome outcome(KvCode code) const;

  // In any attempt so far, which may have succeeded without a reply.
  bool proposed() const { return proposed_; }

 private:
  uint32_t level_;
  bool awaits_level_ = false;  // in the latest attempt
  bool proposed_ = false;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_CONTROL_CHANGE_H_
