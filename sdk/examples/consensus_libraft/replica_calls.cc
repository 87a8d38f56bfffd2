// The methods of Group, which the service calls.
#include "grey/glue/sized.h"
#include "replica.h"

namespace libraft {

void Replica::propose(const grey::BufferRef* payload, grey::Proposal* proposal) noexcept {
  applier_.propose(grey::Buffer(*payload), proposal);
  wake();
}

void Replica::read_index(uint64_t timeout_ns, grey::ReadDone* done) noexcept {
  reads_.add(timeout_ns, done);
  wake();
}

grey::GroupStatus Replica::current_status() const {
  grey::GroupStatus status{};
  status.role = !problem_.empty()              ? grey::GroupRole::failed
                : leads()                      ? grey::GroupRole::leader
                : server_.follows() || empty() ? grey::GroupRole::follower
                                               : grey::GroupRole::candidate;
  status.term = server_.term();
  status.leader = running() ? server_.leader() : 0;
  status.quorum_reachable =
      running() && contact_ns_ != 0 && context_.now_ns() - contact_ns_ < context_.election_ns;
  status.writable = leads() && context_.reaches_quorum(context_.write_quorum);
  status.no_read_quorum = leads() && !context_.reaches_quorum(context_.read_quorum);
  status.first_index = log_.base().index + 1;
  status.last_index = log_.last().index;
  status.commit_index = server_.commit_index();
  status.applied_index = applier_.index();
  status.installed = applier_.has_state() && !receiver_.busy();
  status.current_at_ns = status.installed != 0 ? reads_.current_at_ns() : 0;
  status.received_bytes = receiver_.received_bytes();
  status.replica_count = static_cast<uint32_t>(log_.state().members.size());
  status.configuration_committed = 1;
  status.no_space = log_.disk_full();
  status.problem = problem_.empty() && log_.disk_full() ? "the disk is full" : problem_.c_str();
  return status;
}

void Replica::status(grey::GroupStatus* out) noexcept {
  grey::fill_struct(out, current_status());
}

uint32_t Replica::replicas(grey::ReplicaStatus* out, uint32_t capacity) noexcept {
  using Progress = grey::ReplicaProgress;
  const auto& members = log_.state().members;
  for (size_t i = 0; i < members.size() && i < capacity; ++i) {
    const uint32_t node = members[i].node_number;
    const uint64_t match = server_.match_index(node);
    const bool replicating = context_.active(node) && match != 0 && match >= log_.base().index;
    out[i] = {.replica_id = members[i].replica_id,
              .node_number = node,
              .role = grey::ReplicaRole::voter,
              .progress = !leads()               ? Progress::unknown
                          : replicating          ? Progress::replicate
                          : sender_.serves(node) ? Progress::snapshot
                                                 : Progress::probe,
              .recently_active = context_.active(node),
              .match_index = match};
  }
  return static_cast<uint32_t>(members.size());
}

uint32_t Replica::best_successor() const {
  uint32_t best = 0;
  for (const uint32_t peer : context_.peers) {
    if (context_.active(peer) && server_.match_index(peer) >= server_.match_index(best))
      best = peer;
  }
  return best;
}

void Replica::transfer(uint32_t node_number, grey::Completion* done) noexcept {
  const uint32_t target = node_number != 0 ? node_number : best_successor();
  const bool is_peer = std::count(context_.peers.begin(), context_.peers.end(), target) != 0;
  const StatusCode refusal = !leads()                       ? StatusCode::not_leader
                             : transfer_done_               ? StatusCode::busy
                             : node_number != 0 && !is_peer ? StatusCode::invalid_argument
                             : !context_.active(target)     ? StatusCode::no_quorum
                                                            : StatusCode::ok;
  if (refusal != StatusCode::ok) return complete_later(done, make_status(refusal));
  transfer_done_ = done;
  server_.transfer(target);
  wake();
}

// The order of the replicas is a preference for leaders, which this plugin ignores.
void Replica::reconfigure(const grey::ReplicaPlacement* replicas, uint32_t count,
                          grey::Completion* done) noexcept {
  const auto is_voter = [](const auto& each) { return each.role == grey::ReplicaRole::voter; };
  const auto same = [](const auto& a, const auto& b) {
    return a.replica_id == b.replica_id && a.node_number == b.node_number && a.role == b.role;
  };
  const auto& members = log_.state().members;
  Status status = grey::ok_status();
  if (!leads()) {
    status = make_status(StatusCode::not_leader);
  } else if (std::none_of(replicas, replicas + count, is_voter)) {
    status = make_status(StatusCode::invalid_argument, "the configuration has no voter");
  } else if (!std::is_permutation(replicas, replicas + count, members.begin(), members.end(),
                                  same)) {
    status = make_status(StatusCode::unsupported, kFixedMembership);
  }
  complete_later(done, status);
}

void Replica::stop(grey::Completion* done) noexcept {
  stopping_ = true;
  stops_.push_back(done);
  wake();
}

void Replica::set_quorums(uint32_t write_quorum, uint32_t read_quorum) noexcept {
  context_.write_quorum = write_quorum;
  context_.read_quorum = read_quorum;
  wake();
}

void Replica::complete_later(grey::Completion* done, Status status) {
  grey::post(context_.loop, [done, status] { done->complete(status); });
}

}  // namespace libraft
