#include "replica.h"

namespace libraft {

Replica::Replica(grey::Host* host, grey::Loop* loop, const grey::GroupOptions& options,
                 grey::StateMachine* machine, StoredLog stored)
    : context_{.host = host,
               .loop = loop,
               .machine = machine,
               .group = options.group,
               .write_quorum = options.write_quorum,
               .read_quorum = options.read_quorum,
               .wake = [this] { wake(); },
               .fail = [this](const char* what, Status status) { fail(what, status); }},
      log_(&context_, std::move(stored)) {}

Status Replica::start() {
  const grey::AppliedState applied = context_.machine->applied();
  // The process may have died between installing a snapshot and recording it in the log.
  const Position installed = installed_position(context_.machine);
  if (installed.index == applied.index && installed.term <= log_.state().term) {
    log_.compact(installed);
  }
  if (applied.index > log_.base().index && !log_.has(applied.index, applied.term)) {
    return make_status(StatusCode::corruption, "the log lacks entries that the engine has applied");
  }
  if (applied.index < log_.base().index && log_.state().members.size() == 1) {
    return make_status(StatusCode::corruption, "the engine lacks entries that were compacted");
  }
  timer_ = grey::Ref<grey::Timer>::adopt(context_.loop->make_timer(&wake_task_));
  if (!empty()) start_server();
  wake();
  return grey::ok_status();
}

void Replica::start_server() {
  for (const grey::ReplicaPlacement& member : log_.state().members) {
    if (member.replica_id == log_.state().replica_id) {
      context_.self = member.node_number;
    } else {
      context_.peers.push_back(member.node_number);
    }
  }
  server_.start(applier_.index());
}

// One of a group's first replicas can be opened empty, if its node was down during a split.
void Replica::join(uint32_t from, const Message& message) {
  if (message.kind == Kind::empty) return;
  if (message.kind != Kind::members) return outbox_.send(from, {.kind = Kind::empty});
  const auto is_self = [&](const auto& each) { return each.replica_id == log_.state().replica_id; };
  if (std::none_of(message.members.begin(), message.members.end(), is_self)) return;
  log_.set_members(message.members);
  log_.set_vote(message.term, 0);
  log_.compact(message.at);
  start_server();
  context_.machine->group_changed();
}

void Replica::receive(uint32_t from, Message message) {
  // A replica whose disk is stuck goes silent, so that its memory stays bounded.
  if (!running() || log_.disk_full() || outbox_.full()) return;
  wake();
  if (empty()) return join(from, message);
  if (std::count(context_.peers.begin(), context_.peers.end(), from) == 0) return;
  context_.heard_ns[from] = context_.now_ns();
  switch (message.kind) {
    case Kind::empty:
      return outbox_.send(
          from, {.kind = Kind::members, .at = log_.base(), .members = log_.state().members});
    case Kind::read:
    case Kind::read_result:
    case Kind::confirm:
    case Kind::confirmed:
      return reads_.receive(from, message);
    case Kind::fetch:
      if (message.term == server_.term()) sender_.receive(from, message);
      return;
    case Kind::chunk:
      return receiver_.receive(std::move(message));
    case Kind::offer:
      server_.receive(from, message);
      if (message.term == server_.term() && message.at.index > log_.base().index &&
          !log_.has(message.at.index, message.at.term)) {
        receiver_.begin(from);
      }
      return;
    case Kind::vote:
    case Kind::timeout_now:
      if (!applier_.has_state()) return;
      [[fallthrough]];
    default:
      return server_.receive(from, std::move(message));
  }
}

void Replica::wake() {
  if (std::exchange(awake_, true)) return;
  context_.loop->defer(
      grey::TurnPhase::step,
      new grey::OnceTask([self = grey::Ref<Replica>::share(this)] { self->step(); }));
}

// A callback may stop or fail the replica midway. That wakes it again, and the next step ends it.
void Replica::step() {
  awake_ = false;
  if (!running()) return wind_down();
  const uint64_t now_ns = context_.now_ns();
  if (now_ns >= tick_ns_) {
    tick_ns_ = now_ns + context_.heartbeat_ns / 3;
    if (applier_.has_state()) server_.tick();  // otherwise it must not campaign
  }
  if (!empty() && (context_.active(server_.leader()) || context_.reaches_quorum(0))) {
    contact_ns_ = now_ns;
  }
  applier_.append();
  server_.advance_commit();
  step_snapshots();
  if (running() && !receiver_.busy()) applier_.apply();
  if (!running()) return;
  compact_if_due();
  log_.write();
  outbox_.flush();
  reads_.step(applier_.index());
  finish_transfer();
  report_changes();
  timer_->arm(std::min(tick_ns_, reads_.next_deadline_ns()));
}

void Replica::step_snapshots() {
  sender_.step(leads() && !receiver_.busy());
  if (!applier_.has_state()) receiver_.begin(server_.leader());
  const bool idle = !applier_.busy() && !flushing_ && !sender_.busy();
  const std::optional<Position> installed = receiver_.step(server_.leader(), idle);
  if (!installed) return;
  log_line(context_.host, grey::LogLevel::info, "group ", context_.group,
           ": installed a snapshot at index ", installed->index);
  // libraft learns of the snapshot as it would after a crash at this point.
  log_.compact(*installed);
  server_.start(installed->index);
  applier_.skip_to(installed->index);
  context_.machine->group_changed();
}

void Replica::compact_if_due() {
  if (flushing_ || sender_.busy() || receiver_.busy()) return;
  if (log_.bytes() < compact_at_bytes_ || applier_.index() <= log_.base().index) return;
  flushing_ = true;
  // The durable index is valid even if the flush has failed.
  context_.machine->make_durable(grey::completion([this](Status /*status*/) {
    flushing_ = false;
    uint64_t index = std::min(context_.machine->durable_index(), applier_.index());
    // Within limits, a leader keeps what its followers are about to need.
    for (const uint32_t peer : context_.peers) {
      if (leads() && context_.active(peer) && log_.bytes() < 4 * log_size_) {
        index = std::min(index, server_.match_index(peer));
      }
    }
    if (index > log_.base().index && !sender_.busy()) log_.compact(log_.position(index));
    compact_at_bytes_ = log_.bytes() + log_size_;
    wake();
  }));
}

void Replica::finish_transfer() {
  if (!transfer_done_ || server_.transferring()) return;
  const bool moved = server_.follows() && server_.leader() != 0;
  const StatusCode failure = running() ? StatusCode::timed_out : StatusCode::cancelled;
  std::exchange(transfer_done_, nullptr)->complete(make_status(moved ? StatusCode::ok : failure));
}

void Replica::report_changes() {
  const grey::GroupStatus now = current_status();
  const std::tuple condition{now.role,      now.term,           now.leader,          now.writable,
                             now.installed, now.no_read_quorum, now.quorum_reachable};
  if (std::exchange(reported_, condition) != condition) context_.machine->group_changed();
}

// The replica stays down until the node restarts.
void Replica::fail(const char* what, Status status) {
  if (!problem_.empty()) return;
  problem_ = std::string(what) + ": " + describe(status);
  log_line(context_.host, grey::LogLevel::error, "group ", context_.group, ": ", problem_);
  wake();
}

void Replica::wind_down() {
  timer_ = {};
  server_.stop();
  if (!stopping_) report_changes();
  applier_.append();
  reads_.cancel();
  finish_transfer();
  sender_.step(false);
  receiver_.step(0, false);
  // Each of these wakes the replica when it ends.
  if (log_.busy() || flushing_ || applier_.busy() || sender_.busy() || receiver_.busy()) return;
  applier_.abandon();
  if (awake_) return;  // a callback has made another request
  for (grey::Completion* done : std::exchange(stops_, {})) complete_later(done, grey::ok_status());
}

}  // namespace libraft
