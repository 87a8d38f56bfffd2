// A replica's snapshot transfers, in both directions.
#include <algorithm>
#include <utility>

#include "driver/group_replica.h"
#include "grey/glue/mark.h"

namespace grey::raft {

SnapshotMeta GroupReplica::snapshot_meta(LogPosition position) {
  SnapshotMeta meta;
  meta.position = position;
  meta.timestamp_ms = core_.log().last_timestamp_ms();
  meta.configuration =
      core_.configurations().at(std::max(position.index, core_.log().boundary().index));
  return meta;
}

void GroupReplica::start_sender(ReplicaId peer) {
  for (const auto& sender : std::vector(senders_)) {
    if (sender->peer() == peer && !sender->ended()) return sender->start();
  }
  auto sender = std::make_shared<SnapshotSender>(static_cast<SnapshotOwner*>(this), peer);
  senders_.push_back(sender);
  sender->start();
}

// In snapshot state, or lost for a moment: then it is probed first.
bool GroupReplica::wants_snapshot(ReplicaId peer) {
  if (!leads()) return false;
  for (const Progress& one : core_.peers()) {
    if (one.id() == peer)
      return one.state() != ProgressState::replicate || rebuild_.is_corrupt(peer);
  }
  return false;
}

void GroupReplica::offer_snapshot(ReplicaId peer, LogPosition position) {
  // A transfer may outlive the leadership by a moment, and an offer in another leader's term would
  // be a second leader in it.
  if (!leads()) return;
  const Message offer{self_, peer, core_.term(), SnapshotOffer{position}};
  if (const uint32_t node = node_of(peer)) host_->send(node, number_, offer);
}

Status GroupReplica::send_snapshot_message(ReplicaId peer, const LogPosition& snapshot,
                                           decltype(SnapshotMessage::body) body) {
  const uint32_t node = node_of(peer);
  if (node == 0) return make_status(StatusCode::unreachable, "no such replica");
  return host_->send_snapshot(node, {number_, self_, peer, snapshot, std::move(body)});
}

void GroupReplica::sender_ended(SnapshotSender* sender, bool installed) {
  const ReplicaId peer = sender->peer();
  const LogPosition at = sender->position();
  std::erase_if(senders_, [sender](const auto& one) { return one.get() == sender; });
  if (stopping_) return host_->wake(this);
  for (const Progress& one : core_.peers()) {
    // Its word was lost, but not what the core heard of it.
    const bool has_it =
        at.index > LogIndex(0) && one.match() >= at.index && !rebuild_.is_corrupt(peer);
    installed = installed || (one.id() == peer && has_it);
  }
  if (!installed) {
    observe(host_->metrics().snapshots_not_sent, 1);
    return core().snapshot_failed(peer);
  }
  observe(host_->metrics().snapshots_sent, 1);
  core().snapshot_sent(peer, at.index);
  catching_up_.push_back({peer, core_.log().last_index()});
}

// Those that the state machine works for stay until it answers.
void GroupReplica::stop_senders() {
  for (const auto& sender : senders_) sender->stop();
  std::erase_if(senders_, [](const auto& sender) { return !sender->busy(); });
  catching_up_.clear();
}

// --- What of the log transfers need.

// The last entry that nobody who takes a snapshot, or has just taken one, needs any more.
LogIndex GroupReplica::log_needed_from() const {
  LogIndex index(UINT64_MAX);
  for (const auto& sender : senders_) index = std::min(index, sender->index().value_or(index));
  for (const CatchingUp& one : catching_up_) {
    for (const Progress& peer : core_.peers()) {
      if (peer.id() == one.peer) index = std::min(index, peer.match());
    }
  }
  return index;
}

// A transfer that restarts for lack of log would never end under the same load, so the log may take
// half of the spare disk space.
bool GroupReplica::transfers_hold_too_much() const {
  return log_->lane().used_bytes() >
         std::max(2 * log_->lane().budget_bytes(), host_->spare_bytes_per_lane());
}

// What follows their snapshots is about to go.
void GroupReplica::drop_transfers_behind(LogIndex index) {
  for (const auto& sender : senders_) {
    if (sender->index().value_or(index) < index) sender->overtaken();
  }
  for (const Progress& peer : core_.peers()) {
    if (peer.match() >= index) continue;
    std::erase_if(catching_up_, [&peer](const CatchingUp& one) { return one.peer == peer.id(); });
  }
}

// A replica has caught up once it lags by less than a slow tick. Reaching the entry that was last
// when it installed is not enough, because more than the budget may have been written since.
void GroupReplica::forget_caught_up() {
  const uint64_t now_ns = host_->now().monotonic_ns;
  std::erase_if(catching_up_, [&](const CatchingUp& one) {
    for (const Progress& peer : core_.peers()) {
      if (peer.id() != one.peer) continue;
      return peer.match() >= one.until ||
             now_ns > peer.heard_ns() + host_->snapshot_limits().silence_ns();
    }
    return true;
  });
  for (CatchingUp& one : catching_up_) one.until = core_.log().last_index();
}

void GroupReplica::start_receiver(const WantedSnapshot& wanted) {
  if (wanted.position.index < applier_->applied()) {
    // Of a log that was damaged: the state here has come further, and does not go back.
    GREY_MARK("snapshot: offered to an engine that is ahead of it");
    // A new leader whose write quorum needs this replica cannot commit up to that state by itself.
    const AppliedState state = machine_->applied();
    for (const LogPosition at : {wanted.position, {Term(state.term), LogIndex(state.index)}}) {
      (void)send_snapshot_message(wanted.from, at, SnapshotEnd{SnapshotOutcome::busy});
    }
    return;
  }
  if (receiver_) {
    const bool same =
        receiver_->snapshot() == wanted.position && receiver_->leader() == wanted.from;
    if (same || receiver_->committing()) return;
    GREY_MARK("snapshot: another one is offered amid a transfer");
    receiver_->stop();
    if (receiver_) return;  // it is busy: the leader offers again
  }
  receiver_ = std::make_shared<SnapshotReceiver>(static_cast<SnapshotOwner*>(this), wanted.from,
                                                 wanted.position);
  receiver_->start();
}

void GroupReplica::receive_snapshot(uint32_t from_node, const SnapshotMessage& message,
                                    const Buffer& frame) {
  if (stopping_ || message.to != self_) return;
  if (!homes_.accept(configuration(), message.from, from_node)) return;
  if (message.snapshot == kNoSnapshot) {
    return rebuild_.on_announcement(message.from,
                                    std::holds_alternative<SnapshotAccept>(message.body));
  }
  const bool expected =
      receiver_ && receiver_->leader() == message.from && receiver_->snapshot() == message.snapshot;
  const std::shared_ptr<SnapshotReceiver> receiver = expected ? receiver_ : nullptr;
  std::shared_ptr<SnapshotSender> sender;
  for (const auto& one : senders_) {
    if (one->peer() == message.from && !one->ended()) sender = one;
  }
  if (std::holds_alternative<SnapshotAccept>(message.body)) {
    if (sender) sender->on_accept(message.snapshot);
  } else if (const auto* fetch = std::get_if<SnapshotFetch>(&message.body)) {
    if (sender) sender->on_fetch(message.snapshot, *fetch);
  } else if (const auto* header = std::get_if<SnapshotHeader>(&message.body)) {
    if (receiver) receiver->on_header(*header);
  } else if (const auto* chunk = std::get_if<SnapshotChunk>(&message.body)) {
    if (receiver) receiver->on_chunk(*chunk, frame);
  } else {
    core().applied_elsewhere(message.snapshot);
    if (sender) sender->on_end(message.snapshot, std::get<SnapshotEnd>(message.body).outcome);
    if (receiver) receiver->stop();
  }
  host_->wake(this);
}

bool GroupReplica::may_install(LogPosition snapshot) {
  if (stopping_) return false;
  const bool replaces_log = core().begin_snapshot_install(snapshot).ok();
  install_keeps_log_ = !replaces_log && rebuild_.can_replace_state(snapshot.index);
  return replaces_log || install_keeps_log_;
}

// The engine is durable with the snapshot; only when the log is, too, does the leader hear of it.
void GroupReplica::installed(const SnapshotMeta& meta) {
  if (stopping_) return host_->wake(this);
  if (install_keeps_log_) return finish_install(meta.position);
  log_->reset(meta, [keep = Ref<GroupReplica>::share(this), meta] {
    if (keep->stopping_) return;
    keep->core().snapshot_installed(meta);
    keep->finish_install(meta.position);
  });
  if (refill_.has_old_log()) give_up_old_log();
}

void GroupReplica::finish_install(LogPosition snapshot) {
  rebuild_.resume_after(snapshot.index);
  const ReplicaId leader = std::exchange(receiver_, nullptr)->leader();
  (void)send_snapshot_message(leader, snapshot, SnapshotEnd{SnapshotOutcome::installed});
  observe(host_->metrics().snapshots_installed, 1);
  log_line(host_->host(), LogLevel::info, group_name(), ": installed a snapshot at index ",
           snapshot.index.value());
  machine_->group_changed();
}

// The state machine holds everything up to `index`, without the applier having seen the results.
void GroupReplica::apply_after(LogIndex index) {
  if (index > applier_->applied()) core().applied(index);
  for (const Applier::Committed& one : applier_->take_through(index)) {
    one.proposal->resolved(grey::ProposalOutcome::unknown, make_status(StatusCode::unknown_outcome),
                           0);
  }
  applier_->skip_to(index);
  applier_->resume();
  reads_.applied(index);
}

void GroupReplica::receiver_ended(bool begun) {
  const std::shared_ptr<SnapshotReceiver> receiver = std::exchange(receiver_, nullptr);
  if (stopping_) return host_->wake(this);
  if (begun) core().snapshot_install_failed();
  applier_->resume();
  if (!receiver) return;
  if (receiver->received_bytes() != 0) rebuild_.transfer_failed(host_->now().monotonic_ns);
  if (receiver->outcome() == SnapshotOutcome::failed) {
    observe(host_->metrics().snapshots_not_installed, 1);
  }
  (void)send_snapshot_message(receiver->leader(), receiver->snapshot(),
                              SnapshotEnd{receiver->outcome()});
}

}  // namespace grey::raft
