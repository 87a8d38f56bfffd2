#include "driver/recovery_face.h"

#include <utility>

#include "driver/group_replica.h"
#include "grey/glue/sized.h"

namespace grey::raft {

RecoveryFace::RecoveryFace(GroupReplica* replica) : InterfaceOf(replica), replica_(replica) {}

void RecoveryFace::inspect(RecoveryStatus* out) noexcept {
  const Raft& core = replica_->core_;
  const ReplicaId self = replica_->self_;
  RecoveryStatus status{};
  status.intact = !core.failed() && !core.damaged() && !core.removed();
  status.eligible = core.configurations().latest().is_voter(self) ||
                    core.configurations().at(core.commit_index()).is_voter(self);
  const bool installing = replica_->receiver_ && replica_->receiver_->committing();
  status.settling = !core.failed() && (core.recalling() || installing);
  status.last_term = core.log().last().term.value();
  status.last_timestamp_ms = core.log().last_timestamp_ms();
  status.heard_commit_index = core.heard_commit_index().value();
  fill_struct(out, status);
}

Status RecoveryFace::force(const ForceOptions* options) noexcept {
  if (replica_->stopping_) return make_status(StatusCode::busy, "the replica is stopping");
  const auto target = target_of(options->replicas, options->replica_count);
  if (!target) return make_status(StatusCode::invalid_argument, "the replica list is invalid");
  Configuration forced{
      target->voters, {}, target->learners, {}, target->homes, ReplicaId(options->retired)};
  const Status room = replica_->room_for(encode(forced).size(), AppendFor::upkeep);
  if (!room.ok()) return room;
  return replica_->core().force({Term(options->last_term), LogIndex(options->last_index)},
                                Term(options->term), std::move(forced));
}

}  // namespace grey::raft
