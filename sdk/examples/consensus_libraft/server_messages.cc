// Translates libraft's messages, and enforces the rules of Raft that it cannot be relied on for.
#include "server.h"

namespace libraft {

constexpr uint64_t kMaxAppendBytes = 2 << 20;  // exceeded by at most one entry

void Server::receive(uint32_t from, Message message) {
  raft_message input{};
  switch (message.kind) {
    case Kind::append:
    case Kind::offer:
      return receive_append(from, std::move(message));
    case Kind::append_result:
      return receive_result(from, message);
    case Kind::vote:
      return receive_vote(from, message);
    case Kind::vote_result:
      input.type = RAFT_IO_REQUEST_VOTE_RESULT;
      input.request_vote_result = {message.term, message.flag, raft_tribool_false};
      return deliver(from, input);
    case Kind::timeout_now:
      input.type = RAFT_IO_TIMEOUT_NOW;
      input.timeout_now = {message.term, message.at.index, message.at.term};
      return deliver(from, input);
    case Kind::commit:
      if (message.term == term()) learn_commit(message.at);
      return;
    default:
      return;
  }
}

void Server::deliver(uint32_t from, raft_message message) {
  const std::string address = std::to_string(from);
  message.server_id = from;
  message.server_address = address.c_str();
  receive_(&io_, &message);
  settle();
}

// libraft acknowledges and commits up to the end of its log, where entries of an earlier leader
// may remain. Only the range that this message covers is known to match.
void Server::receive_append(uint32_t from, Message message) {
  if (message.term < term()) return outbox_->send(from, {.kind = Kind::append_result});
  if (message.id > log_->last().index) {
    // libraft never resends acknowledged entries, so this replica would stall and look healthy.
    return context_->fail("the log was rolled back",
                          make_status(StatusCode::corruption, "acknowledged entries are missing"));
  }
  if (message.at.index < log_->base().index) {
    // Compacted entries are committed and so they match, but libraft would reject them.
    message.at = log_->base();
    std::erase_if(message.entries,
                  [&](const Entry& entry) { return entry.at.index <= message.at.index; });
  }
  const uint64_t matched = message.at.index + message.entries.size();
  const uint64_t committed = std::min(message.number, matched);
  raft_message input{};
  input.type = RAFT_IO_APPEND_ENTRIES;
  input.append_entries = {.term = message.term,
                          .prev_log_index = message.at.index,
                          .prev_log_term = message.at.term,
                          .leader_commit = committed,
                          .entries = to_batch(message.entries),
                          .n_entries = static_cast<unsigned>(message.entries.size())};
  accepted_ = false;
  deliver(from, input);
  if (accepted_) {
    commit_index_ = std::max(commit_index_, committed);
    outbox_->send(from, {.kind = Kind::append_result, .at = {matched}});
  } else if (message.kind == Kind::append) {
    // The hint skips a whole conflicting suffix, instead of one entry per attempt.
    const uint64_t last = log_->last().index;
    const uint64_t hint = message.at.index > last ? last : commit_index_;
    outbox_->send(from, {.kind = Kind::append_result, .number = message.at.index, .at = {hint}});
  }
}

void Server::receive_result(uint32_t from, const Message& message) {
  const raft_index before = raft_.commit_index;
  raft_message input{};
  input.type = RAFT_IO_APPEND_ENTRIES_RESULT;
  input.append_entries_result = {message.term, message.number, message.at.index};
  deliver(from, input);
  // Counting replicas must not commit an entry of an earlier term (thesis 3.6.2).
  if (elected() && raft_.commit_index < term_start_) {
    raft_.commit_index = raft_.last_applied = before;
  }
}

void Server::receive_vote(uint32_t from, const Message& message) {
  // One vote per term, even for the target of a leadership transfer.
  const uint32_t vote = log_->state().vote;
  if (message.term == term() && vote != 0 && vote != from) return;
  raft_message input{};
  input.type = RAFT_IO_REQUEST_VOTE;
  // A follower would otherwise stay loyal to a dead leader until its own randomized timeout.
  const bool leader_is_silent = follows() && !context_->active(leader());
  input.request_vote = {.term = message.term,
                        .candidate_id = from,
                        .last_log_index = message.at.index,
                        .last_log_term = message.at.term,
                        .disrupt_leader = message.flag || leader_is_silent,
                        .pre_vote = false};
  deliver(from, input);
}

void Server::send(const raft_message& message) {
  const auto to = static_cast<uint32_t>(message.server_id);
  switch (message.type) {
    case RAFT_IO_APPEND_ENTRIES:
      return send_append(to, message.append_entries);
    case RAFT_IO_APPEND_ENTRIES_RESULT:  // receive_append() responds
      accepted_ = message.append_entries_result.rejected == 0;
      return;
    case RAFT_IO_REQUEST_VOTE:
      return outbox_->send(
          to,
          {.kind = Kind::vote, .at = log_->last(), .flag = message.request_vote.disrupt_leader});
    case RAFT_IO_REQUEST_VOTE_RESULT:
      return outbox_->send(
          to, {.kind = Kind::vote_result, .flag = message.request_vote_result.vote_granted});
    case RAFT_IO_TIMEOUT_NOW:
      return outbox_->send(to, {.kind = Kind::timeout_now, .at = log_->last()});
    case RAFT_IO_INSTALL_SNAPSHOT:
      return outbox_->send(to, {.kind = Kind::offer, .at = log_->base()});
    default:
      return;
  }
}

// libraft sends the whole rest of its log. It recovers from a shortened message as from a lost one.
void Server::send_append(uint32_t to, const raft_append_entries& request) {
  const uint64_t previous = request.prev_log_index;
  if (previous < log_->base().index) {
    return outbox_->send(to, {.kind = Kind::offer, .at = log_->base()});
  }
  Message message{.kind = Kind::append,
                  .id = match_index(to),
                  .number = commit_index_,
                  .at = log_->position(previous)};
  const uint64_t limit = context_->active(to) ? kMaxAppendBytes : 0;
  for (uint64_t i = 1, bytes = 0; i <= request.n_entries && bytes < limit; ++i) {
    bytes += message.entries.emplace_back(log_->entry(previous + i)).bytes();
  }
  outbox_->send(to, std::move(message));
}

}  // namespace libraft
