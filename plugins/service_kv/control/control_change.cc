#include "control/control_change.h"

namespace grey::kv {

Async<ChangeOutcome> ControlChange::write(Scope* scope, ControlWriter* writer,
                                          ControlWriter::Edit edit, uint64_t deadline_ns,
                                          std::function<bool()> is_serving) {
  constexpr uint64_t kLevelPauseNs = 100'000'000;
  const auto edit_at_level = [&](ControlState* state) { return attempt(edit, state); };
  while (!scope->stopping() && is_serving()) {
    const KvCode code = co_await writer->change(edit_at_level, deadline_ns);
    // The writer retries every other failure until the deadline.
    if (code == KvCode::internal && scope->now_ns() < deadline_ns) {
      co_return ChangeOutcome::inconsistent;
    }
    const bool can_retry = is_serving() && scope->now_ns() + kLevelPauseNs < deadline_ns;
    if (code != KvCode::ok || !awaits_level_ || !can_retry) co_return outcome(code);
    co_await scope->sleep(kLevelPauseNs);
  }
  co_return ChangeOutcome::not_serving;
}

bool ControlChange::attempt(const ControlWriter::Edit& edit, ControlState* state) {
  const ClusterWish& cluster = state->cluster;
  awaits_level_ = state->revision == 0 || (cluster.level < level_ && cluster.next_level >= level_);
  if (awaits_level_ || !edit(state)) return false;
  proposed_ = true;
  return true;
}

ChangeOutcome ControlChange::outcome(KvCode code) const {
  if (code == KvCode::ok && !awaits_level_) return ChangeOutcome::confirmed;
  if (proposed_) return ChangeOutcome::unknown;
  return awaits_level_ ? ChangeOutcome::level_pending : ChangeOutcome::no_quorum;
}

}  // namespace grey::kv
