#include "driver/replica_rebuild.h"

#include <algorithm>
#include <utility>

#include "driver/group_replica.h"

namespace grey::raft {

Object* ReplicaRebuild::query(const char* interface_id) noexcept {
  return replica_->query(interface_id);
}

void ReplicaRebuild::retain() noexcept {
  replica_->retain();
}

void ReplicaRebuild::release() noexcept {
  replica_->release();
}

void ReplicaRebuild::mark_corrupt() noexcept {
  if (replica_->stopping_) return;
  tracker_.set_corrupt(true);
  replica_->host_->wake(replica_);
}

void ReplicaRebuild::mark_intact() noexcept {
  if (replica_->stopping_ || replica_->receiver_) return;
  tracker_.set_corrupt(false);
  replica_->host_->wake(replica_);
}

bool ReplicaRebuild::is_corrupt(ReplicaId id) const {
  if (id == replica_->self_) return corrupt();
  return tracker_.peer_corrupt(id, replica_->host_->now().monotonic_ns);
}

bool ReplicaRebuild::recently_corrupt(ReplicaId peer) const {
  return tracker_.peer_recently_corrupt(peer, replica_->host_->now().monotonic_ns);
}

void ReplicaRebuild::suspend_apply() {
  apply_suspended_ = true;
  replica_->applier_->stop();
  replica_->host_->wake(replica_);
}

void ReplicaRebuild::resume_after(LogIndex index) {
  tracker_.set_corrupt(false);
  if (std::exchange(apply_suspended_, false) && !replica_->core_.failed()) {
    replica_->applier_->restart();
  }
  replica_->apply_after(index);
}

// The most advanced peer that can take over without a snapshot from this leader.
const Progress* ReplicaRebuild::intact_successor() const {
  const Progress* best = nullptr;
  for (const Progress& peer : replica_->core_.peers()) {
    if (!replica_->can_lead(peer) || !replica_->is_active(peer) ||
        peer.state() == ProgressState::snapshot)
      continue;
    if (!best || peer.match() > best->match()) best = &peer;
  }
  return best;
}

RebuildState ReplicaRebuild::state() noexcept {
  if (!corrupt()) return RebuildState::intact;
  const auto is_source = [this](ReplicaId id) {
    return !is_corrupt(id) && replica_->host_->connected(replica_->node_of(id));
  };
  const bool has_source = replica_->leads()
                              ? intact_successor() != nullptr
                              : std::ranges::any_of(replica_->configuration().voters, is_source);
  if (has_source) return RebuildState::rebuilding;
  return apply_suspended_ ? RebuildState::stalled : RebuildState::no_source;
}

// A corrupt replica may win an election, because its log may be the only complete one. It leads
// until an intact replica has caught up.
void ReplicaRebuild::step() {
  if (replica_->stopping_ || replica_->core_.failed()) return;
  const uint64_t now_ns = replica_->host_->now().monotonic_ns;
  if (tracker_.announce_now(now_ns)) {
    for (const ReplicaId member : replica_->configuration().members()) {
      if (member == replica_->self_) continue;
      (void)replica_->send_snapshot_message(member, kNoSnapshot, announcement_of(corrupt()));
    }
  }
  if (!replica_->receiver_ && tracker_.end_pause(now_ns, replica_->leads()))
    replica_->applier_->resume();
  if (apply_suspended_) {
    replica_->give_up_committed();
    replica_->reads_.cancel_all(make_status(StatusCode::not_leader, "the replica is corrupt"));
    if (!corrupt() && !replica_->receiver_) {
      resume_after(LogIndex(replica_->machine_->applied().index));
    }
  }
  if (!corrupt() || !replica_->leads()) return;
  const Progress* next = intact_successor();
  if (next && next->state() == ProgressState::replicate) {
    (void)replica_->core_.transfer_leadership(next->id());  // busy while a transfer is in progress
  }
}

void ReplicaRebuild::on_announcement(ReplicaId from, bool peer_corrupt) {
  tracker_.peer_announced(from, peer_corrupt, replica_->host_->now().monotonic_ns);
  if (!peer_corrupt || corrupt() || !replica_->peer(from) ||
      replica_->applier_->applied() == LogIndex(0))
    return;
  replica_->start_sender(from);
  replica_->host_->wake(replica_);
}

// The state never moves backwards, so applying pauses until the leader offers a snapshot that is
// not older. One that is ahead of the committed log is offered again, or requested by the core.
void ReplicaRebuild::on_offer(const WantedSnapshot& offer) {
  if (!corrupt() || replica_->core_.failed() || offer.from != replica_->core_.leader()) return;
  if (!tracker_.accept_offer(replica_->host_->now().monotonic_ns)) return;
  replica_->applier_->pause();
  if (offer.position.index <= replica_->applier_->released()) replica_->start_receiver(offer);
}

// Released entries are committed and durable here, so the log matches the new state after a crash.
bool ReplicaRebuild::can_replace_state(LogIndex index) const {
  return corrupt() && !replica_->core_.failed() &&
         index.value() >= replica_->machine_->applied().index &&
         index <= replica_->applier_->released();
}

}  // namespace grey::raft
