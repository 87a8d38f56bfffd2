#include "driver/overfill_guard.h"

#include <algorithm>
#include <utility>

#include "driver/group_replica.h"

namespace grey::raft {
namespace {

constexpr uint64_t kCommitStallNs = 1'000'000'000;
// Accepted after a commit stall, so that each of the following deletes does not wait for its own.
constexpr uint64_t kStallCreditBytes = 1 << 20;
// Long enough for a follower to free space by truncating its log.
constexpr uint64_t kFollowerStallNs = 5'000'000'000;

}  // namespace

bool OverfillGuard::admit(const Message& message) {
  if (replica_->number_ == kControlGroup || message.term < replica_->core_.term()) return true;
  if (const auto* heartbeat = std::get_if<Heartbeat>(&message.body)) {
    watch_commit(message.term, *heartbeat);
  }
  const auto* append = std::get_if<AppendRequest>(&message.body);
  return !append || admit_entries(*append);
}

// A leader whose quorum needs a full follower refuses puts, and its deletes must commit.
void OverfillGuard::watch_commit(Term term, const Heartbeat& heartbeat) {
  const uint64_t now_ns = replica_->host_->now().monotonic_ns;
  if (std::exchange(term_, term) != term || heartbeat.leader_commit >= awaited_) {
    awaited_ = heartbeat.stable;
    awaited_since_ns_ = now_ns;
  }
  needed_for_quorum_ = now_ns >= awaited_since_ns_ + kCommitStallNs &&
                       replica_->configuration().is_voter(replica_->self_);
}

bool OverfillGuard::admit_entries(const AppendRequest& append) {
  const LogIndex last = replica_->core_.log().last_index();
  if (append.previous.index > last) return true;  // the core rejects it
  uint64_t bytes = 0;
  for (const Entry& entry : append.entries) {
    if (entry.index > last && entry.type == EntryType::command) bytes += size_of(entry);
  }
  if (bytes == 0 || replica_->host_->claim_disk_space(bytes)) return true;
  if (needed_for_quorum_) credit_bytes_ = bytes + kStallCreditBytes;
  if (bytes > credit_bytes_) return false;
  credit_bytes_ -= bytes;
  return true;
}

// The core keeps probing during the transfer, so a follower that gains space resumes from the log.
void OverfillGuard::watch_followers() {
  const uint64_t now_ns = replica_->host_->now().monotonic_ns;
  const auto before = std::exchange(lagging_, {});
  for (const Progress& peer : replica_->core_.peers()) {
    if (!replica_->is_full(peer) || peer.match() >= replica_->applier_->applied()) continue;
    const auto known = before.find(peer.id());
    const bool unmoved = known != before.end() && known->second.match == peer.match();
    Lagging& lagging = lagging_[peer.id()];
    lagging = unmoved ? known->second : Lagging{peer.match(), now_ns, now_ns};
    const auto sends_to_peer = [&](const auto& sender) { return sender->peer() == peer.id(); };
    if (std::ranges::any_of(replica_->senders_, sends_to_peer)) lagging.offered_ns = now_ns;
    if (peer.state() != ProgressState::probe || now_ns < lagging.offered_ns + kFollowerStallNs ||
        now_ns >= peer.heard_ns() + replica_->host_->options().election_timeout_ns) {
      continue;
    }
    lagging.offered_ns = now_ns;
    replica_->start_sender(peer.id());
    replica_->host_->wake(replica_);
  }
}

bool OverfillGuard::stalled(ReplicaId follower) const {
  const auto found = lagging_.find(follower);
  return found != lagging_.end() &&
         replica_->host_->now().monotonic_ns >= found->second.since_ns + kFollowerStallNs;
}

}  // namespace grey::raft
