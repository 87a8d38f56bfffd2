// Who of the group leads by its own will: hand-over on request, at the end, for room, and back to
// the replica that is meant to lead.
#include "core/quorum.h"
#include "driver/group_replica.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "core/random.h"
#include "grey/glue/mark.h"

namespace grey::raft {
namespace {

// What fills this disk may be filling the others too: they have found out by then.
constexpr uint64_t kYieldAfterNs = 1'000'000'000;
// An attempt that comes to nothing holds proposals up.
constexpr uint64_t kYieldAgainNs = 5'000'000'000;
constexpr uint64_t kCaughtUpEntries = 64;

uint64_t lot_of(uint32_t group, ReplicaId replica) {
  return Random(uint64_t{group} << 32 ^ replica.value()).next();
}

}  // namespace

Status GroupReplica::start_transfer(ReplicaId target) {
  if (target == kNobody) return make_status(StatusCode::no_quorum, "no other replica is connected");
  if (rebuild_.is_corrupt(target)) {
    return make_status(StatusCode::invalid_argument, "the target's replica is corrupt");
  }
  return core().transfer_leadership(target);
}

void GroupReplica::transfer(uint32_t node, Completion* done) noexcept {
  Status status = make_status(StatusCode::busy, "leadership transfer in progress");
  if (!transfer_done_) {
    if (!leads()) {
      const bool there = node != 0 && node_of(core_.leader()) == node;
      status = there ? ok_status() : make_status(StatusCode::not_leader);
    } else if (node == host_->own_node()) {
      status = ok_status();
    } else {
      status = start_transfer(node == 0 ? successor() : voter_on(node));
      if (status.ok()) {
        transfer_done_ = done;
        return;
      }
    }
  }
  post(host_->loop(), [done, status] { done->complete(status); });
}

bool GroupReplica::hand_over(Completion* done) {
  if (!leads() || stopping_ || configuration().voters.size() < 2) return false;
  if (!transfer_done_ && start_transfer(successor()).ok()) {
    transfer_done_ = done;
  }
  return true;
}

void GroupReplica::finish_transfer(Status status) {
  handed_over_ = false;
  if (Completion* done = std::exchange(transfer_done_, nullptr)) done->complete(status);
}

// It is known who leads after it: perhaps this one again, when the other was not elected.
void GroupReplica::finish_hand_over() {
  const bool another = core_.leader() != self_;
  if (another) observe(host_->metrics().transfers, 1);
  finish_transfer(another ? ok_status()
                          : make_status(StatusCode::timed_out, "this replica was re-elected"));
}

// Would take over soon, and take writes then.
bool GroupReplica::ready_to_lead(const Progress& peer) const {
  return can_lead(peer) && peer.has_room() && peer.state() == ProgressState::replicate &&
         peer.match() + kCaughtUpEntries >= core_.log().last_index();
}

bool GroupReplica::can_lead(const Progress& peer) const {
  return configuration().is_voter(peer.id()) && !peer.damaged() &&
         !rebuild_.is_corrupt(peer.id()) && host_->connected(node_of(peer.id()));
}

// Of several who are as far as what is committed not always the same one: a node that stops would
// leave everything to one other.
ReplicaId GroupReplica::successor() const {
  const auto rank = [this](const Progress& peer) {
    return std::tuple(ready_to_lead(peer), !host_->disk_is_slow(node_of(peer.id())),
                      std::min(peer.match(), core_.commit_index()), lot_of(number_, peer.id()));
  };
  const Progress* best = nullptr;
  for (const Progress& peer : core_.peers()) {
    if (can_lead(peer) && (!best || rank(peer) > rank(*best))) best = &peer;
  }
  return best ? best->id() : kNobody;
}

const Progress* GroupReplica::peer(ReplicaId id) const {
  for (const Progress& peer : core_.peers()) {
    if (peer.id() == id) return &peer;
  }
  return nullptr;
}

// Where another one has room, clients need not be refused. Where none has, this one goes on with
// reads and deletes: the next leader could do no more.
void GroupReplica::watch_space() {
  // A leader of an older release ignores corruption announcements, but it does not return
  // leadership to a replica without space.
  const bool room = !short_of_space() && !rebuild_.corrupt();
  if (std::exchange(had_room_, room) != room) core().set_has_room(room);
  const uint64_t now = host_->now().monotonic_ns;
  if (!leads() || !short_of_space()) {
    yield_not_before_ns_ = now + kYieldAfterNs;
    return;
  }
  if (transfer_done_ || now < yield_not_before_ns_) return;
  const Progress* next = peer(successor());
  if (!next || !ready_to_lead(*next) || !start_transfer(next->id()).ok()) return;
  yield_not_before_ns_ = now + kYieldAgainNs;
  log_line(host_->host(), LogLevel::warning, group_name(),
           ": low on disk space; transferring leadership to ", peer_name(next->id()));
}

bool GroupReplica::short_of_space() const {
  return log_->lane().short_of_space() || host_->disk_nearly_full();
}

// A corrupt replica reports a full disk whatever its free space, see watch_space().
bool GroupReplica::is_full(const Progress& peer) const {
  return peer.reported_full() && !rebuild_.recently_corrupt(peer.id());
}

// Followers cannot tell a put from a delete, so the leader refuses puts on their behalf. If it
// filled a follower that the quorum needs, no delete could be committed any more.
bool GroupReplica::quorum_short_of_space() const {
  const auto is_full_voter = [this](const Progress& other) {
    return is_full(other) && configuration().is_voter(other.id()) &&
           host_->connected(node_of(other.id()));
  };
  if (std::ranges::none_of(core_.peers(), is_full_voter)) return false;
  // Disks of equal size fill up together. Going on without the first would gain little, and leave
  // it unable to receive the deletes.
  const auto would_overflow = [&](const Progress& other) {
    return is_full_voter(other) && other.state() != ProgressState::snapshot &&
           !overfill_.stalled(other.id());
  };
  if (host_->disk_filling_up() && std::ranges::any_of(core_.peers(), would_overflow)) return true;
  const auto accepts_data = [this](ReplicaId id) -> uint64_t {
    const Progress* other = peer(id);
    return !other || (!is_full(*other) && host_->connected(node_of(id)));
  };
  std::vector<uint64_t> scratch;
  return quorum_value(configuration(), write_quorum_, accepts_data, &scratch) == 0;
}

LogIndex GroupReplica::replicated() {
  LogIndex index = core_.log().last_index();
  for (const Progress& other : core_.peers()) index = std::min(index, other.match());
  return index;
}

void GroupReplica::rebalance() {
  if (host_->draining() || !leads() || transfer_done_) return;
  const auto is_fit = [this](const Progress* next) {
    return !configuration().joint() && next && ready_to_lead(*next) &&
           !host_->disk_is_slow(node_of(next->id()));
  };
  if (host_->disk_is_slow(host_->own_node())) {
    const ReplicaId next = successor();
    if (!is_fit(peer(next)) || !elections_.leave_slow_disk_now(host_->now().monotonic_ns)) return;
    GREY_MARK("transfer: away from a slow disk");
    return (void)start_transfer(next);
  }
  if (!host_->options().rebalance) return;
  const std::vector<Home>& homes = configuration().homes;
  if (homes.empty() || homes.front().replica == self_) return;
  const bool ready = is_fit(peer(homes.front().replica));
  if (!elections_.hand_over_now(host_->now().monotonic_ns, ready)) return;
  (void)start_transfer(homes.front().replica);
}

}  // namespace grey::raft
