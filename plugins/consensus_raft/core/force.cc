// Replaces the configuration of a group that has permanently lost its quorum.
#include <algorithm>

#include "core/message_check.h"
#include "core/raft_state.h"

namespace grey::raft {

Status RaftState::force(LogPosition last, Term term, Configuration forced) {
  if (!forced.valid() || forced.joint() || forced.voters != std::vector{self_} ||
      term.value() >= kHighestNumber) {
    return make_status(StatusCode::invalid_argument, "the forced configuration is invalid");
  }
  if (failed_ || removed_ || damaged_until_ || log_.last() != last ||
      configurations_.at(commit_).tombstone(self_)) {
    return make_status(StatusCode::failed_precondition, "the log is not at the expected position");
  }
  if (follows_live_leader() || recalling() || installing_ || !log_progress_) {
    return make_status(StatusCode::busy, "the replica has a leader or is not ready");
  }
  dirty_ = true;
  forced.retired = std::max(forced.retired, configuration().retired);
  become_follower(std::max(term, next_term(term_)), kNobody);
  // A replica that replayed this one's pending removal would tell it to delete itself. No command
  // is lost: a leader accepts none after proposing its own removal.
  while (configuration().tombstone(self_)) truncate_log(configurations_.latest_index());
  append_entry({term_, log_.last_index() + 1, EntryType::configuration,
                std::max(now_.wall_ms, log_.last_timestamp_ms()), encode(forced), 0});
  // An ordinary election, so no other replica sees the entry before it is durable here.
  become_candidate(false);
  return ok_status();
}

}  // namespace grey::raft
