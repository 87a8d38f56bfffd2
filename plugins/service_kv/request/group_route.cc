#include "request/group_route.h"

#include <algorithm>
#include <cassert>
#include <utility>

#include "grey/glue/mark.h"
#include "grey/glue/plugin.h"
#include "request/member_request.h"

namespace grey::kv {

GroupRoute::GroupRoute(RouteHost* host, uint32_t group)
    : host_(host), group_number_(group), opened_ns_(host->loop()->now_ns()) {
  topology_changed();
}

GroupRoute::~GroupRoute() {
  assert(idle());
}

// Where the data is, where it comes from, and whoever was named since.
void GroupRoute::topology_changed() {
  const GroupTarget& target = host_->topology().control->groups[group_number_];
  for (const ReplicaPlacement& replica : target.replicas) know(replica.node_number);
  for (const uint32_t node : target.former) know(node);
  const auto gone = [this](const Candidate& known) {
    const Member* member = host_->topology().control->member(known.node);
    return !member || !member->belongs();
  };
  std::erase_if(candidates_, gone);
  replica_.topology_changed();
  if (waiting() != 0 || replica_.group()) wake_polls();
}

void GroupRoute::start(Operation* operation) {
  operation->handler = this;
  tick_due_ns_ = 0;
  operation->sequence = next_sequence_++;
  link(operation);
  const bool in_turn = order_.add(operation);
  if (operation->is_write() && operation->write().doubtful) order_.in_doubt(*operation);
  if (stopping_) {
    ended(operation, Ending::service_stops);
  } else if (operation->is_write() && is_held()) {
    protect_leases(*operation);
    wait(operation, WaitReason::backup);
    host_->attend(this);  // the hold may be over
  } else if (in_turn) {
    dispatch_or_wait(operation);
  } else {
    wait(operation, WaitReason::earlier_write);
  }
}

void GroupRoute::dispatch_or_wait(Operation* operation) {
  const WaitReason reason = dispatch(operation);
  if (reason != WaitReason::none) wait(operation, reason);
}

WaitReason GroupRoute::dispatch(Operation* operation) {
  replica_.lock_queue().leave(operation);
  if (is_poll_kind(operation->kind)) operation->read_as<PollProgress>().wake_ns = 0;
  if (operation->from_node != 0) return serve_remote(operation);
  // Nobody waits for it any more: the tick ends it. A write must not be done long after its time.
  if (operation->deadline_ns <= host_->loop()->now_ns()) return WaitReason::expired;
  const ShardMap& map = host_->topology().map;
  // A retired child may still have to be loaded.
  const bool is_load = operation->kind == OperationKind::split;
  if (is_load ? map.is_gone(group_number_) : map.has_ended(group_number_))
    return pass_on(operation);
  refresh();
  if (operation->is_write()) operation->term = names_terms() ? known_term_ : 0;
  if (operation->consistency == KvConsistency::stale && !operation->is_write()) {
    const bool may_lack_keys = (operation->kind == OperationKind::scan ||
                                operation->kind == OperationKind::keyspace_read) &&
                               !replica_.caught_up();
    // The source of an unfinished move may still hold the only data.
    const auto& former = host_->topology().control->groups[group_number_].former;
    const bool outdated =
        replica_.may_be_leftover() && std::ranges::count(former, host_->topology().own_number) == 0;
    if (!replica_.serves_stale() || may_lack_keys || outdated) return dispatch_away(operation);
    reader_.read(operation);
    return WaitReason::none;
  }
  if (!replica_.usable() || replica_.may_be_leftover()) return dispatch_away(operation);
  if (!quorum_in_sight()) {
    ended(operation, Ending::nobody_to_ask);
    return WaitReason::none;
  }
  const bool asks_here =
      replica_.leads() || (!operation->is_write() && !operation->is_watch_read() &&
                           !operation->read().not_here && replica_.is_current());
  if (asks_here) {
    if (host_->loop()->now_ns() < local_not_before_ns_) return WaitReason::leader;
    if (operation->is_write()) return write_here(operation);
    if (!replica_.owns_slots()) return wait_for_split(operation);
    if (is_poll_kind(operation->kind)) return reader_.poll(operation);
    if (!leader_known()) return WaitReason::leader;
    confirm(operation);
    return WaitReason::none;
  }
  const uint32_t leader = status().leader;
  if (leader == 0 || leader == host_->topology().own_number) return WaitReason::leader;
  return forward_to(operation, leader);
}

// Without a replica here that could help: by what is known of the leader, else in turn.
WaitReason GroupRoute::dispatch_away(Operation* operation) {
  if (leader_hint_ != 0) {
    if (!order_.may_send(*operation, leader_hint_)) return WaitReason::earlier_write;
    if (forward_to(operation, leader_hint_) == WaitReason::none) return WaitReason::none;
  }
  WaitReason reason = WaitReason::leader;
  const uint64_t now_ns = host_->loop()->now_ns();
  const bool is_stale_read =
      operation->consistency == KvConsistency::stale && !operation->is_write();
  bool hope = now_ns < opened_ns_ + 2 * host_->topology().election_timeout_ns;
  for (size_t i = 0; i < candidates_.size(); ++i) {
    const Candidate& next = candidates_[(rotation_ + i) % candidates_.size()];
    if (!host_->accepts_requests(next.node)) continue;
    if (is_stale_read || !next.no_quorum || next.not_before_ns <= now_ns) hope = true;
    const WaitReason refusal = forward_to(operation, next.node);
    if (refusal == WaitReason::split) reason = refusal;
    if (refusal == WaitReason::none) {
      rotation_ = static_cast<uint32_t>((rotation_ + i) % candidates_.size());
      return WaitReason::none;
    }
  }
  if (hope) return reason;
  ended(operation, Ending::nobody_to_ask);
  return WaitReason::none;
}

WaitReason GroupRoute::serve_remote(Operation* operation) {
  refresh();
  if (operation->kind != OperationKind::split && host_->topology().map.has_ended(group_number_))
    return wait_for_split(operation);
  if (!replica_.usable() || operation->kind == OperationKind::leader_query) {
    turn_away(operation, false);
  } else if (operation->consistency == KvConsistency::stale && !operation->is_write()) {
    replica_.serves_stale() ? reader_.read(operation) : turn_away(operation, false);
  } else if (!quorum_in_sight()) {
    turn_away(operation, true);
  } else if (operation->is_write()) {
    if (replica_.leads() && !has_outlived_term(*operation)) return write_here(operation);
    turn_away(operation, false);
  } else if (operation->is_watch_read() && !replica_.leads()) {
    turn_away(operation, false);
  } else if (is_poll_kind(operation->kind)) {
    return replica_.owns_slots() ? reader_.poll(operation) : wait_for_split(operation);
  } else {
    replica_.is_current() && leader_known() ? confirm(operation) : turn_away(operation, false);
  }
  return WaitReason::none;
}

WaitReason GroupRoute::forward_to(Operation* operation, uint32_t node) {
  const Candidate* known = know(node);
  if (!known || !host_->accepts_requests(node)) return WaitReason::leader;
  // The transaction may not need this shard, and would be left in doubt.
  if (is_for_combiner(*operation) && is_silent(node)) return WaitReason::leader;
  if (!order_.may_send(*operation, node)) return WaitReason::earlier_write;
  if (known->not_before_ns > host_->loop()->now_ns())
    return known->splits ? WaitReason::split : WaitReason::leader;
  operation->state = OperationState::forwarded;
  operation->target = node;
  operation->forwarded_ns = host_->loop()->now_ns();
  operation->timeline.forward(node, operation->forwarded_ns);
  order_.sent(*operation, node);
  host_->forward(operation, node);
  return WaitReason::none;
}

// A replica that stops keeping up is waited for as long as it may take to see that a leader is
// gone: then the leader that is known is one that can be asked instead.
void GroupRoute::confirm(Operation* operation) {
  if (operation->kind == OperationKind::release && !end_hold(operation)) {
    return complete(operation, KvCode::condition_failed);
  }
  if (replica_.leads() && replica_.health().state() == RebuildState::stalled) {
    operation->message = kUnreadableMessage;
    return complete(operation, KvCode::internal);
  }
  if (status().no_read_quorum != 0) {
    operation->message =
        "fewer replicas respond than read_quorum requires; only stale reads are available";
    return complete(operation, KvCode::no_quorum);
  }
  const uint64_t now_ns = host_->loop()->now_ns();
  uint64_t timeout_ns = operation->deadline_ns > now_ns ? operation->deadline_ns - now_ns : 1;
  if (!replica_.leads()) {
    timeout_ns = std::min(timeout_ns, 2 * host_->topology().election_timeout_ns);
  }
  operation->state = OperationState::confirming;
  operation->timeline.enter(Phase::read_index, now_ns);
  replica_.group()->read_index(timeout_ns, operation);
}

void GroupRoute::confirm_again(Operation* operation) {
  if (stopping_) return ended(operation, Ending::service_stops);
  dispatch_or_wait(operation);
}

void GroupRoute::replied(Operation* operation, const ForwardedReply& reply, const Buffer& value) {
  order_.attempt_ended(*operation);
  if (reply.outcome == ForwardOutcome::done) {
    if (operation->is_write() || operation->is_watch_read()) leader_hint_ = operation->target;
    take_wire_revision(reply, operation);
    operation->expires_ms = reply.expires_ms;
    // It was so old when the reply was sent, which nobody here knows better than this.
    operation->current_at_ns = moment_of(reply.age_ms, operation->forwarded_ns);
    operation->value = value;
    if (reply.code == KvCode::unknown_outcome) return ended(operation, Ending::silence);
    complete(operation, reply.code);
    return;
  }
  if (operation->term != 0 && reply.leader_hint != 0) {
    known_term_ = std::max(known_term_, reply.revision);
    if (reply.leader_hint == operation->target && reply.revision > operation->term) {
      GREY_MARK("route: a write names an old term, and is sent again");
      leader_hint_ = operation->target;
      return ended(operation, Ending::not_taken);
    }
  }
  if (Candidate* known = candidate(operation->target)) {
    known->not_before_ns = host_->loop()->now_ns() + kTurnedDownNs;
    known->no_quorum = reply.code == KvCode::read_only || reply.code == KvCode::no_quorum;
    known->splits = reply.code == kMoved;
  }
  if (reply.code == kMoved) host_->hurry_topology();
  GREY_MARK("route: a forwarded request turned down, tried elsewhere");
  ++rotation_;
  leader_hint_ = reply.leader_hint == operation->target ? 0 : reply.leader_hint;
  ended(operation, Ending::not_taken);
}

void GroupRoute::forward_failed(Operation* operation) {
  order_.attempt_ended(*operation);
  // Not at once: the link would be as full, or as gone, as it was a moment ago.
  if (Candidate* known = candidate(operation->target)) {
    known->not_before_ns = host_->loop()->now_ns() + kTurnedDownNs;
    known->splits = false;
  }
  ended(operation, Ending::not_taken);
}

void GroupRoute::read_confirmed(Operation* operation, Status status) noexcept {
  if (status.ok()) {
    operation->kind == OperationKind::release ? released(operation) : reader_.read(operation);
  } else if (status.code == StatusCode::timed_out) {
    ask_leader(operation);
  } else {
    GREY_MARK("read: read index asked again after the leader was lost");
    local_not_before_ns_ = host_->loop()->now_ns() + kTurnedDownNs;
    operation->read().not_here = true;  // the leader, if there is one, knows why
    ended(operation, Ending::not_taken);
  }
}

void GroupRoute::ask_leader(Operation* operation) {
  refresh();
  const bool in_time = host_->loop()->now_ns() < operation->deadline_ns;
  if (!in_time || replica_.leads()) return ended(operation, Ending::nobody_to_ask);
  GREY_MARK("route: a read that is not confirmed here goes to the leader");
  operation->read().not_here = true;
  ended(operation, Ending::not_taken);
}

void GroupRoute::wait(Operation* operation, WaitReason reason) {
  operation->state = OperationState::waiting;
  operation->timeline.wait(reason, host_->loop()->now_ns());
  if (!operation->is_write()) {
    due_ns(*operation) != 0 ? parked_polls_.push_back(operation)
                            : waiting_reads_.push_back(operation);
    return;
  }
  auto place = waiting_writes_.end();
  while (place != waiting_writes_.begin() && (*(place - 1))->sequence > operation->sequence) {
    --place;
  }
  waiting_writes_.insert(place, operation);
}

uint64_t GroupRoute::delayed() const {
  const auto polls = std::ranges::count_if(waiting_reads_, is_poll_kind, &Operation::kind);
  return waiting() - static_cast<uint64_t>(polls);
}

void GroupRoute::unwait(Operation* operation) {
  if (std::erase(parked_polls_, operation) != 0) return;
  auto& queue = operation->is_write() ? waiting_writes_ : waiting_reads_;
  queue.erase(std::find(queue.begin(), queue.end(), operation));
}

// It was surely not done, or has a session: once more, when there is someone to ask.
void GroupRoute::retry(Operation* operation) {
  if (stopping_) {
    ended(operation, Ending::service_stops);
  } else if (operation->from_node != 0) {
    turn_away(operation, false);
  } else {
    wait(operation, operation->is_write() && is_held() ? WaitReason::backup : WaitReason::leader);
    host_->attend(this);
  }
}

void GroupRoute::pump() {
  tick_due_ns_ = 0;
  if (stopping_) return;
  refresh();
  replica_.update_keepers();
  // Requests will come as soon as the split is committed.
  if (replica_.machine() && replica_.machine()->is_complete() && !replica_.owns_slots() &&
      !host_->topology().map.has_ended(group_number_))
    host_->hurry_topology();
  replica_.gate().expire(status(), host_->loop()->now_ns());
  if (!waiting_reads_.empty()) {
    for (Operation* operation : std::exchange(waiting_reads_, {})) dispatch_or_wait(operation);
  }
  pump_writes();
}

// No answer of the node it was forwarded to is waited for any longer.
void GroupRoute::give_up(Operation* operation, const char* message) {
  host_->forget(operation);
  order_.attempt_ended(*operation);
  if (operation->is_write()) operation->message = message;
  ended(operation, Ending::silence);
}

void GroupRoute::peer_down(uint32_t node) {
  for (Operation* operation = first_; operation;) {
    Operation* next = operation->next;
    if (operation->state == OperationState::forwarded && operation->target == node) {
      if (operation->is_write()) GREY_MARK("route: a link broke under a forwarded write");
      give_up(operation,
              "lost the connection to the node handling the write; it may have been applied");
    }
    operation = next;
  }
  if (leader_hint_ == node) leader_hint_ = 0;
}

void GroupRoute::link(Operation* operation) {
  operation->previous = last_;
  operation->next = nullptr;
  (last_ ? last_->next : first_) = operation;
  last_ = operation;
}

void GroupRoute::unlink(Operation* operation) {
  (operation->previous ? operation->previous->next : first_) = operation->next;
  (operation->next ? operation->next->previous : last_) = operation->previous;
  operation->previous = operation->next = nullptr;
}

bool GroupRoute::quorum_in_sight() {
  if (status().quorum_reachable != 0) return true;
  return host_->loop()->now_ns() < opened_ns_ + 2 * host_->topology().election_timeout_ns;
}

// Without one a read index could only be waited for.
bool GroupRoute::leader_known() const {
  return replica_.leads() || status().leader != 0;
}

void GroupRoute::refresh() {
  replica_.refresh();
  if (status().leader == leader_.node && status().term == leader_.term) return;
  if (status().leader != 0 && replica_.usable()) note_leader(status().leader, status().term);
}

// As candidate(), and remembers one that is new; null for this node itself.
GroupRoute::Candidate* GroupRoute::know(uint32_t node) {
  if (node == 0 || node == host_->topology().own_number) return nullptr;
  if (Candidate* known = candidate(node)) return known;
  return &candidates_.emplace_back(Candidate{node});
}

GroupRoute::Candidate* GroupRoute::candidate(uint32_t node) {
  for (Candidate& known : candidates_) {
    if (known.node == node) return &known;
  }
  return nullptr;
}

void GroupRoute::replica_changed() {
  for (Candidate& known : candidates_) known.not_before_ns = 0;
  local_not_before_ns_ = 0;
  wake_polls();
}

void GroupRoute::stop(Completion* done) {
  stopping_ = true;
  stop_done_ = done;
  for (Operation* operation = first_; operation;) {
    Operation* next = operation->next;
    if (operation->state == OperationState::waiting) {
      unwait(operation);
      ended(operation, Ending::service_stops);
    } else if (operation->state == OperationState::queued) {
      host_->fetches()->leave(operation);
      ended(operation, Ending::service_stops);
    } else if (operation->state == OperationState::forwarded) {
      host_->forget(operation);
      order_.attempt_ended(*operation);
      ended(operation, Ending::stops_amid_try);
    }
    operation = next;
  }
  if (replica_.closing()) return;  // replica_closed() continues
  replica_.stop([this] {
    closed_ = true;
    end_stop();
  });
}

void GroupRoute::replica_closed() {
  leader_ = {};
  closed_ = stopping_;
  wake_polls();
  end_stop();
}

// Operations in the hands of the engine come back after the group's end.
void GroupRoute::end_stop() {
  if (!closed_ || !idle() || !stop_done_) return;
  Completion* done = stop_done_;
  stop_done_ = nullptr;
  done->complete(ok_status());
}

}  // namespace grey::kv
