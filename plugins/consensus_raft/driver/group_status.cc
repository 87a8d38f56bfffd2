// What a replica says about itself, and its end.
#include <algorithm>
#include <utility>

#include "driver/group_replica.h"
#include "grey/glue/mark.h"
#include "grey/glue/sized.h"
#include "log/names.h"

namespace grey::raft {

bool GroupReplica::has_quorum() const {
  for (const auto* half : {&configuration().voters, &configuration().outgoing}) {
    size_t connected = 0;
    for (const ReplicaId voter : *half) {
      if (voter == self_ || host_->connected(node_of(voter))) ++connected;
    }
    if (!half->empty() && connected < half->size() / 2 + 1) return false;
  }
  return !configuration().voters.empty();
}

namespace {

// The turn's time may be older than what the turn has come to.
uint64_t since(uint64_t now_ns, uint64_t then_ns) {
  return now_ns - std::min(now_ns, then_ns);
}

ReplicaRole role_of(const Configuration& configuration, ReplicaId id) {
  if (configuration.is_learner(id)) return ReplicaRole::learner;
  const auto& incoming = configuration.voters;
  const auto& outgoing = configuration.outgoing;
  if (!std::binary_search(incoming.begin(), incoming.end(), id)) return ReplicaRole::outgoing;
  const bool stays =
      !configuration.joint() || std::binary_search(outgoing.begin(), outgoing.end(), id);
  return stays ? ReplicaRole::voter : ReplicaRole::incoming;
}

}  // namespace

std::string GroupReplica::group_name() const {
  return name_of_group(number_);
}

std::string GroupReplica::peer_name(ReplicaId peer) {
  return name_of_node(host_->host(), node_of(peer));
}

void GroupReplica::fail(const char* reason, Status status) {
  if (!problem_.empty()) return;
  problem_ = std::string(reason) + ": " + describe(status);
  log_line(host_->host(), LogLevel::error, group_name(),
           ": the local replica has failed: ", problem_);
  if (!core_.failed()) core().fail(reason);
  applier_->stop();
  give_up_committed();
  reads_.cancel_all(make_status(StatusCode::failed, "the replica has failed"));
  finish_transfer(make_status(StatusCode::failed, "the replica has failed"));
  change_.give_up();
  update_metrics();
  machine_->group_changed();
}

// It has lost something it had acknowledged, or has it again: durable with what the core writes
// now.
void GroupReplica::on_damage() {
  log_->put_state(core_.damaged_until(), std::nullopt);
  if (!core_.damaged()) {
    readable_from_ = core_.commit_index();
    return log_line(host_->host(), LogLevel::info, group_name(),
                    ": the replica has recovered all acknowledged entries");
  }
  older_copy_ = true;
  observe(host_->metrics().older_copies, 1);
  log_line(host_->host(), LogLevel::warning, group_name(),
           ": the replica's data directory was rolled back. Peers recorded index ",
           core_.damaged_until()->index.value(), " and term ", core_.damaged_until()->term.value(),
           "; it does not vote or count toward a quorum until it catches up");
}

// What it had acknowledged is gone for good. Behind a reset of the log.
void GroupReplica::give_up_old_log() {
  GREY_MARK("recovery: a log whose engine was lost is given up");
  refill_.old_log_discarded();
  log_->put_state(core_.damaged_until(), std::nullopt);
}

void GroupReplica::status(GroupStatus* out) noexcept {
  GroupStatus status{};
  switch (core_.role()) {
    case Role::leader:
      status.role = GroupRole::leader;
      break;
    case Role::follower:
      status.role = configuration().is_voter(self_) ? GroupRole::follower : GroupRole::learner;
      break;
    default:
      status.role = GroupRole::candidate;
  }
  status.problem = "";
  if (!problem_.empty()) {
    status.role = GroupRole::failed;
    status.problem = problem_.c_str();
  } else if (core_.removed()) {
    status.role = GroupRole::removed;
  } else if (core_.damaged()) {
    status.problem =
        refill_.was_needed()
            ? "storage engine is new or its disk is missing; rebuilding from other replicas"
        : older_copy_ ? "the data directory was rolled back; not voting until caught up"
                      : "the end of the log was lost; waiting to catch up from a leader. If a "
                        "majority has lost its log, stop those nodes and use greyctl recover";
  } else if (!log_progress_ && !log_->lane().short_of_space()) {
    status.problem = "log writes are stalled; check the disk";
  } else if (log_->lane().short_of_space()) {
    status.problem = "the disk is full: the Raft log cannot accept writes";
  } else if (host_->disk_nearly_full()) {
    status.problem =
        "the disk is nearly full: writes other than deletes are refused while this replica leads";
  } else if (quorum_short_of_space()) {
    status.problem = "too few replicas have disk space: writes other than deletes are refused";
  }
  status.no_space = short_of_space() || quorum_short_of_space();
  status.term = core_.term().value();
  status.leader = problem_.empty() ? node_of(core_.leader()) : 0;
  status.quorum_reachable = problem_.empty() && !lacks_leader();
  status.commit_index = core_.commit_index().value();
  status.applied_index = applier_->applied().value();
  status.last_index = core_.log().last_index().value();
  status.first_index = core_.log().first_index().value();
  const bool filling = (receiver_ && receiver_->committing()) || core_.damaged() ||
                       rebuild_.state() == RebuildState::rebuilding ||
                       applier_->applied() < readable_from_;
  status.installed = !filling && !core_.removed() && !configuration().voters.empty();
  status.current_at_ns = status.installed != 0 ? core_.current_at_ns() : 0;
  status.writable = problem_.empty() && core_.writable();
  status.no_read_quorum = leads() && !core_.readable();
  status.replica_count = static_cast<uint32_t>(configuration().member_count());
  status.joint = configuration().joint();
  status.asleep = asleep();
  status.older_copy = older_copy_;
  status.slow_disk = host_->disk_is_slow(host_->own_node());
  status.configuration_index = core_.configurations().latest_index().value();
  status.configuration_committed = core_.configurations().latest_index() <= core_.commit_index();
  status.retired = configuration().retired.value();
  status.received_bytes = receiver_ ? receiver_->received_bytes() : 0;
  fill_struct(out, status);
}

uint32_t GroupReplica::replicas(ReplicaStatus* out, uint32_t capacity) noexcept {
  const std::vector<ReplicaId> members = configuration().members();
  for (uint32_t i = 0; i < members.size() && i < capacity; ++i) {
    ReplicaStatus& replica = out[i];
    replica = {members[i].value(),
               configuration().node_of(members[i]),
               role_of(configuration(), members[i]),
               ReplicaProgress::unknown,
               0,
               0};
    if (members[i] == self_) {
      replica.progress = leads() ? ReplicaProgress::replicate : ReplicaProgress::unknown;
      replica.recently_active = problem_.empty();
      replica.match_index = core_.log().stable().value();
    }
    for (const Progress& peer : core_.peers()) {
      if (peer.id() != members[i]) continue;
      replica.progress = peer.state() == ProgressState::replicate ? ReplicaProgress::replicate
                         : peer.state() == ProgressState::probe   ? ReplicaProgress::probe
                                                                  : ReplicaProgress::snapshot;
      replica.recently_active = is_active(peer);
      replica.match_index = peer.match().value();
    }
    if (leads() && rebuild_.is_corrupt(members[i])) replica.progress = ReplicaProgress::snapshot;
  }
  return static_cast<uint32_t>(members.size());
}

bool GroupReplica::is_active(const Progress& peer) const {
  const uint32_t node = configuration().node_of(peer.id());
  const uint64_t vouched_ns = core_.quiesced() ? host_->lane_heard_ns(node, number_) : 0;
  const uint64_t heard_ns = std::max(peer.active_ns(), vouched_ns);
  return host_->connected(node) &&
         since(host_->now().monotonic_ns, heard_ns) < host_->options().election_timeout_ns;
}

uint64_t GroupReplica::lag() const {
  uint64_t lag = 0;
  if (!leads()) return lag;
  for (const Progress& peer : core_.peers()) {
    lag =
        std::max(lag, core_.log().last_index() - std::min(peer.match(), core_.log().last_index()));
  }
  return lag;
}

// The last leader is held until another is known or two election timeouts have passed.
void GroupReplica::update_metrics() {
  metrics_.term->set(static_cast<double>(core_.term().value()));
  const uint32_t leader = node_of(core_.leader());
  if (leader != 0 || lacks_leader() || !problem_.empty()) shown_leader_ = leader;
  metrics_.leader->set(shown_leader_);
  metrics_.set_leaderless(shown_leader_ == 0 && !core_.removed() && is_serving());
}

bool GroupReplica::lacks_leader() const {
  return leader_lost_ns_ != 0 && since(host_->now().monotonic_ns, leader_lost_ns_) >=
                                     2 * host_->options().election_timeout_ns;
}

void GroupReplica::stop(Completion* done) noexcept {
  stop_done_ = done;
  stopping_ = true;
  host_->wake(this);
}

// Runs in the step phase, again and again until nothing of the group is under way.
void GroupReplica::continue_stop() {
  if (!stopped_) {
    stopped_ = true;
    metrics_.set_leaderless(false);
    tick();
    // What was gathered: after an orderly end the engine alone has all that was acknowledged.
    applier_->run();
    core_.abandon();
    core_.take_effects(&effects_);
    send_messages();
    for (const ProposalResult& result : effects_.proposals) {
      proposal_ended(result);
    }
    const Status cancelled = make_status(StatusCode::cancelled, "the replica has stopped");
    for (Waiting& waiting : std::exchange(waiting_, {})) {
      refused_.emplace_back(waiting.proposal, cancelled);
    }
    applier_->stop();
    reads_.cancel_all(cancelled);
    finish_transfer(cancelled);
    change_.give_up();
    log_->set_user(nullptr);
    if (core_.removed()) drop_log();
    for (const auto& sender : senders_) sender->stop();
    if (receiver_) receiver_->stop();
  }
  give_up_committed();
  for (auto& [proposal, why] : std::exchange(refused_, {})) {
    proposal->resolved(grey::ProposalOutcome::not_proposed, why, 0);
  }
  reads_.cancel_all(make_status(StatusCode::cancelled, "the replica has stopped"));
  std::erase_if(senders_, [](const auto& sender) { return !sender->busy(); });
  const bool busy = !applier_->idle() || log_reads_ != 0 || flusher_.is_flushing() ||
                    !senders_.empty() || (receiver_ && receiver_->busy());
  if (busy || !stop_done_) return;
  Completion* done = std::exchange(stop_done_, nullptr);
  host_->closed(this);
  done->complete(ok_status());
}

// What is left tells that it was removed: it will not ask its peers again.
void GroupReplica::drop_log() {
  if (log_->state().removed) return;
  const LogIndex applied = core_.applied_index();
  SnapshotMeta last_known = snapshot_meta({*core_.log().term_at(applied), applied});
  // One that has applied nothing yet.
  if (last_known.configuration.voters.empty()) last_known.configuration = configuration();
  log_->retire(last_known);
  host_->known_replicas().cut_to(number_, self_.value(), ReplicaLog::removed);
}

// What is committed and was not told of as applied: whether it has an effect here is not known.
void GroupReplica::give_up_committed() {
  for (const Applier::Committed& committed : applier_->take_abandoned()) {
    committed.proposal->resolved(grey::ProposalOutcome::unknown,
                                 make_status(StatusCode::unknown_outcome), 0);
  }
}

void GroupReplica::proposal_ended(const ProposalResult& result) {
  if (result.id == MembershipChange::kProposalId) return change_.first_step(result);
  reinterpret_cast<grey::Proposal*>(static_cast<uintptr_t>(result.id))
      ->resolved(grey::ProposalOutcome::unknown, make_status(StatusCode::unknown_outcome), 0);
}

}  // namespace grey::raft
