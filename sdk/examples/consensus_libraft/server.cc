#include "server.h"

namespace libraft {

void Server::start(uint64_t committed) {
  stop();
  commit_index_ = std::max({commit_index_, committed, log_->base().index});
  if (log_->last().index == 0) log_->append(1, 0, {});  // the configuration; see to_loaded()
  // A sole voter leads without an election, so libraft would reuse its term.
  if (context_->peers.empty()) log_->set_vote(term() + 1, context_->self);

  bind_runtime();
  bind_log();
  bind_snapshots();
  require(raft_init(&raft_, &io_, &fsm_, context_->self, std::to_string(context_->self).c_str()));
  const auto election_ms = static_cast<unsigned>(context_->election_ns / kNsPerMs);
  raft_set_election_timeout(&raft_, election_ms);
  raft_set_heartbeat_timeout(&raft_, static_cast<unsigned>(context_->heartbeat_ns / kNsPerMs));
  raft_set_install_snapshot_timeout(&raft_, election_ms / 2);  // only repeats the offer
  raft_set_snapshot_threshold(&raft_, 1);                      // may_compact() decides
  require(raft_start(&raft_));
  started_ = true;
  settle();
}

void Server::stop() {
  if (std::exchange(started_, false)) raft_close(&raft_, [](raft* /*server*/) {});
  raft_ = {};
}

void Server::tick() {
  tick_(&io_);
  settle();
}

// Follows every call into libraft.
void Server::settle() {
  for (; !completions_.empty(); completions_.pop_front()) completions_.front()();
  if (raft_.state == RAFT_UNAVAILABLE) {
    context_->fail("libraft has shut down", make_status(StatusCode::failed));
  } else if (elected() && log_->last().term != term()) {
    // Entries of earlier terms commit only through one of this term, and libraft appends none.
    term_start_ = log_->last().index + 1;
    append({grey::Buffer()});
  }
}

void Server::append(const std::vector<grey::Buffer>& payloads) {
  const uint64_t timestamp_ms =
      std::max(context_->host->clock()->wall_ms(), log_->last().timestamp_ms);
  std::vector<raft_buffer> commands;
  commands.reserve(payloads.size());
  for (const grey::Buffer& payload : payloads)
    commands.push_back(to_command(timestamp_ms, payload));
  using Request = struct raft_apply;
  require(raft_apply(
      &raft_, allocate<Request>(), commands.data(), static_cast<unsigned>(commands.size()),
      [](Request* request, int /*status*/, void* /*result*/) { raft_free(request); }));
  settle();
}

void Server::transfer(uint32_t node) {
  transfer_ = {};
  require(raft_transfer(&raft_, &transfer_, node, [](struct raft_transfer* /*request*/) {}));
  settle();
}

// libraft's own commit index knows neither the write quorum nor what is synced here.
void Server::advance_commit() {
  if (!leads()) return;
  std::vector<uint64_t> matches{log_->synced_index()};
  for (const uint32_t peer : context_->peers) matches.push_back(match_index(peer));
  std::sort(matches.begin(), matches.end(), std::greater());
  const uint64_t index = matches[context_->quorum(context_->write_quorum) - 1];
  if (index < term_start_ || index <= commit_index_) return;
  commit_index_ = index;
  // Otherwise reads and watches on followers would wait for the next heartbeat.
  for (const uint32_t peer : context_->peers) {
    outbox_->send_now(peer, {.kind = Kind::commit, .at = log_->position(index)});
  }
}

void Server::learn_commit(const Position& at) {
  if (log_->has(at.index, at.term)) commit_index_ = std::max(commit_index_, at.index);
}

uint32_t Server::leader() const {
  if (follows()) return static_cast<uint32_t>(raft_.follower_state.current_leader.id);
  return leads() ? context_->self : 0;
}

uint64_t Server::match_index(uint32_t node) const {
  if (node == context_->self) return log_->synced_index();
  for (unsigned i = 0; elected() && i < raft_.configuration.n; ++i) {
    if (raft_.configuration.servers[i].id == node)
      return raft_.leader_state.progress[i].match_index;
  }
  return 0;
}

}  // namespace libraft
