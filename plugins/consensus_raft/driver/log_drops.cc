#include "driver/log_drops.h"

#include <utility>

#include "grey/glue/plugin.h"

namespace grey::raft {
namespace {

// Whether nothing of its group can be lost with the replica: the group has removed it, or it has
// taken nothing in. What it has voted does not matter, since it never votes again.
bool may_go(const LogHandle& group) {
  const SnapshotMeta& boundary = group.state().boundary;
  const bool empty = group.last() == LogIndex(0) && boundary.configuration == Configuration{};
  return group.state().removed || empty;
}

}  // namespace

void LogDrops::refuse(Completion* done, Status status) {
  post(loop_, [done, status] { done->complete(status); });
}

void LogDrops::drop(LoopLogs* logs, uint32_t number, uint64_t replica_id, Completion* done) {
  const Lane* lane = logs->port_of(number).lane;
  if (lane->failed()) return refuse(done, make_status(StatusCode::failed, "the log has failed"));
  LogHandle* group = logs->find(number);
  const uint64_t known = group ? group->state().replica.value() : 0;
  if (replica_id > known) {
    return refuse(done, make_status(StatusCode::not_found, "no such replica in the log"));
  }
  if (replica_id < known) return refuse(done, ok_status());  // another took its place
  if (!may_go(*group)) {
    return refuse(done, make_status(StatusCode::failed_precondition,
                                    "the replica has not been removed from its group"));
  }
  const uint64_t ticket = ++last_;
  waiting_[ticket] = {lane, done};
  group->drop([this, ticket, number, replica_id] {
    const auto found = waiting_.extract(ticket);
    if (found.empty()) return;
    known_->cut_to(number, replica_id, ReplicaLog::dropped);
    found.mapped().done->complete(ok_status());
  });
}

void LogDrops::look_at_lanes() {
  for (auto next = waiting_.begin(); next != waiting_.end();) {
    const auto one = next++;
    if (!one->second.lane->failed()) continue;
    refuse(one->second.done, make_status(StatusCode::failed, "the log has failed"));
    waiting_.erase(one);
  }
}

void LogDrops::close() {
  for (const auto& [ticket, one] : std::exchange(waiting_, {})) {
    one.done->complete(make_status(StatusCode::unknown_outcome, "the log has been closed"));
  }
}

}  // namespace grey::raft
