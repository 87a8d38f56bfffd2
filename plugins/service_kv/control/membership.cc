#include "control/membership.h"

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <utility>

#include "control/quorum_check.h"
#include "control/what_if.h"
#include "grey/peer_encryption.h"
#include "layout/required_encryption.h"

namespace grey::kv {
namespace {

// The running job of this kind about the member; null if there is none.
Job* job_about(ControlState* state, JobKind kind, uint32_t number) {
  for (auto& [id, job] : state->jobs) {
    if (job.state == JobState::running && job.kind == kind && job.member == number) return &job;
  }
  return nullptr;
}

// There may be several, as when a node is removed that has hardly been added. Replacements end by
// themselves, as do rebuilds: see end_replacements() and advance_rebuilds().
void end_jobs_about(ControlState* state, const Member& member, uint64_t now_ms) {
  for (auto& [id, job] : state->jobs) {
    if (job.state != JobState::running || job.member != member.number) continue;
    if (job.kind == JobKind::replace || job.kind == JobKind::rebuild) continue;
    const bool overtaken = job.kind == JobKind::add && !member.belongs();
    end_job(&job, overtaken ? JobState::cancelled : JobState::done,
            overtaken ? "the node was removed before it had joined" : "", now_ms);
  }
}

// What a node says of itself counts, since only it answers at its raft address.
void take_facts(const ObservedNode& node, Member* member) {
  member->api_address = node.api_address;
  member->gossip_address = node.gossip_address;
  member->zone = node.zone;
}

const Member* successor_of(const ControlState& state, uint32_t number) {
  for (const auto& [own, member] : state.members) {
    if (member.replaces == number) return &member;
  }
  return nullptr;
}

std::string date_text(uint64_t ms) {
  const std::chrono::sys_time<std::chrono::milliseconds> time{std::chrono::milliseconds(ms)};
  const auto midnight = std::chrono::floor<std::chrono::days>(time);
  const std::chrono::year_month_day date(midnight);
  const auto minutes = std::chrono::duration_cast<std::chrono::minutes>(time - midnight).count();
  char text[48];
  std::snprintf(text, sizeof(text), "%04d-%02u-%02u %02d:%02d UTC", static_cast<int>(date.year()),
                static_cast<unsigned>(date.month()), static_cast<unsigned>(date.day()),
                static_cast<int>(minutes / 60), static_cast<int>(minutes % 60));
  return text;
}

bool is_silent(const std::map<uint32_t, uint64_t>& silent_since_ns, uint32_t number,
               uint64_t now_ns) {
  const auto since = silent_since_ns.find(number);
  return since != silent_since_ns.end() && now_ns >= since->second + kSilentNs;
}

// One that takes another's place has done so when that one is gone.
void end_replacements(ControlState* state, uint64_t now_ms) {
  for (auto& [id, job] : state->jobs) {
    if (job.kind != JobKind::replace || job.state != JobState::running || job.member == 0) continue;
    const Member& successor = state->members[job.member];
    const Member* old = state->member(job.replaces);
    if (!successor.belongs()) {
      keep_replaced(state, job, now_ms);
      end_job(&job, JobState::cancelled, successor.node_id + " is no longer a member", now_ms);
    } else if (successor.state != MemberPhase::joining && !(old && old->belongs())) {
      end_job(&job, JobState::done, "", now_ms);
    }
  }
}

// Two jobs may drain the same member. Cancelling one makes it active, but the other still runs.
void resume_draining(ControlState* state, uint64_t now_ms) {
  for (const auto& [id, job] : state->jobs) {
    if (job.state != JobState::running) continue;
    const auto leaving = state->members.find(drained_by(job));
    if (leaving == state->members.end() || leaving->second.state > MemberPhase::active) continue;
    leaving->second.enter(MemberPhase::draining, now_ms);
  }
}

// The quorums are checked at the moment of removal: other nodes may have failed since the request.
// `job`, which may be null, fails if a quorum is lost.
void force_remove_if_safe(ControlState* state, const Observations& seen, Member* member, Job* job,
                          uint64_t now_ms) {
  const QuorumCheck quorums = check_quorums(*state, seen);
  if (const std::string why = why_not_give_up(*state, seen, member->number); !why.empty()) {
    if (job) end_job(job, JobState::failed, member->node_id + " was not removed: " + why, now_ms);
  } else if (quorums.safe()) {
    member->enter(MemberPhase::lost, now_ms);
    end_jobs_about(state, *member, now_ms);
  } else if (job && !quorums.lost.empty()) {
    end_job(job, JobState::failed, member->node_id + " was not removed: " + quorums.reason, now_ms);
  }
}

}  // namespace

uint32_t drained_by(const Job& job) {
  if (job.kind == JobKind::remove) return job.member;
  return job.kind == JobKind::replace && job.member != 0 ? job.replaces : 0;
}

void keep_replaced(ControlState* state, const Job& job, uint64_t now_ms) {
  const auto old = state->members.find(job.replaces);
  if (old != state->members.end() && old->second.state == MemberPhase::draining) {
    const bool joined = job_about(state, JobKind::add, old->first) == nullptr;
    old->second.enter(joined ? MemberPhase::active : MemberPhase::joining, now_ms);
  }
  const auto successor = state->members.find(job.member);
  if (successor == state->members.end()) return;
  successor->second.replaces = 0;
  if (successor->second.state != MemberPhase::joining) return;
  successor->second.enter(MemberPhase::removed, now_ms);
}

Newcomer newcomer_of(const PeerInfo& info) {
  Newcomer out;
  out.node_id = info.node_id;
  out.instance = uuid_of(info.instance_uuid);
  out.cluster_id = uuid_of(info.cluster_id);
  out.raft_address = info.raft_address;
  out.api_address = info.api_address;
  out.gossip_address = info.gossip_address;
  out.zone = info.zone;
  out.encrypts = info.encryption == kPeerEncryptionOn;
  return out;
}

std::string refuse_plaintext_newcomer(const ControlState& state, const Newcomer& newcomer) {
  if (newcomer.encrypts || !requires_encryption(state)) return "";
  return newcomer.node_id +
         " does not encrypt its data, but the cluster has require_encryption; set its "
         "security.encryption.key_provider, and restart it";
}

Job* running_job(ControlState* state, JobKind kind, std::string_view subject) {
  for (auto& [id, job] : state->jobs) {
    if (job.state == JobState::running && job.kind == kind && job.subject == subject) return &job;
  }
  return nullptr;
}

Job& begin_job(ControlState* state, JobKind kind, std::string_view subject, uint64_t now_ms) {
  while (state->jobs.size() >= kKeptJobs) {
    const auto ended = std::find_if(state->jobs.begin(), state->jobs.end(), [](const auto& each) {
      return each.second.state != JobState::running;
    });
    if (ended == state->jobs.end()) break;
    state->jobs.erase(ended);
  }
  const uint64_t id = state->cluster.next_job++;
  Job& job = state->jobs[id];
  job.id = id;
  job.kind = kind;
  job.subject = std::string(subject);
  job.begun_ms = now_ms;
  return job;
}

void end_job(Job* job, JobState how, std::string note, uint64_t now_ms) {
  job->state = how;
  job->note = std::move(note);
  job->ended_ms = now_ms;
}

std::string refuse_newcomer(const ControlState& state, const Newcomer& newcomer,
                            std::string_view address, uint32_t gives_way) {
  const std::string who = newcomer.node_id + " at " + std::string(address);
  // What is in a cluster says nothing else of itself.
  const std::string there = "the node at " + std::string(address);
  if (newcomer.cluster_id == state.cluster.cluster_id) {
    return there +
           " is or was a member of this cluster (see greyctl cluster members). To add a removed "
           "node again, empty its data directory";
  }
  if (newcomer.cluster_id != kNoUuid) {
    return there + " belongs to cluster " + uuid_text(newcomer.cluster_id) +
           ": stop it, empty its data directory, give it this cluster's bootstrap_peers and start "
           "it again";
  }
  for (const auto& [number, member] : state.members) {
    if (member.instance == newcomer.instance) {
      return who + " was " + std::string(state_name(member.state)) + " as member #" +
             std::to_string(number) + ": empty its data directory to add it again";
    }
  }
  const Member* other = state.member_named(newcomer.node_id);
  if (other && other->number != gives_way) {
    return "node id " + newcomer.node_id + " is in use by the member at " + other->raft_address +
           ": give the new node a unique node.id, or remove that member first";
  }
  const auto belonging = std::count_if(state.members.begin(), state.members.end(),
                                       [](const auto& each) { return each.second.belongs(); });
  if (belonging >= kMaxMembers) {
    return "a cluster has at most " + std::to_string(kMaxMembers) + " members";
  }
  return refuse_plaintext_newcomer(state, newcomer);
}

Member& admit(ControlState* state, const Newcomer& newcomer, const std::string& address, Job* job,
              uint64_t now_ms) {
  const uint32_t number = state->cluster.next_number++;
  Member& member = state->members[number];
  member.number = number;
  member.node_id = newcomer.node_id;
  member.instance = newcomer.instance;
  member.raft_address = address;
  member.api_address = newcomer.api_address;
  member.gossip_address = newcomer.gossip_address;
  member.zone = newcomer.zone;
  member.enter(MemberPhase::joining, now_ms);
  if (job) {
    job->member = number;
    job->note.clear();  // it explained the wait for this node
  }
  return member;
}

void replace(ControlState* state, uint32_t old, bool dead, const Newcomer& newcomer,
             const std::string& address, Job* job, uint64_t now_ms) {
  const auto leaving = state->members.find(old);
  if (leaving != state->members.end() && leaving->second.belongs()) {
    leaving->second.enter(dead ? MemberPhase::lost : MemberPhase::draining, now_ms);
  }
  admit(state, newcomer, address, job, now_ms).replaces = old;
}

void readmit_wiped(ControlState* state, uint32_t number, const Newcomer& newcomer,
                   uint64_t now_ms) {
  Member& wiped = state->members[number];
  if (wiped.state != MemberPhase::joining) {
    Job& job = begin_job(state, JobKind::replace, newcomer.node_id, now_ms);
    job.replaces = number;
    return replace(state, number, true, newcomer, wiped.raft_address, &job, now_ms);
  }
  Job* job = job_about(state, JobKind::add, number);
  if (!job) job = job_about(state, JobKind::replace, number);
  wiped.enter(MemberPhase::lost, now_ms);
  admit(state, newcomer, wiped.raft_address, job, now_ms).replaces =
      std::exchange(wiped.replaces, 0);
}

bool fail_admission(ControlState* state, uint32_t number, const std::string& why, uint64_t now_ms) {
  const auto member = state->members.find(number);
  if (member == state->members.end() || member->second.state != MemberPhase::joining) return false;
  for (const JobKind kind : {JobKind::add, JobKind::replace}) {
    Job* job = job_about(state, kind, number);
    if (!job) continue;
    if (kind == JobKind::replace) keep_replaced(state, *job, now_ms);
    end_job(job, JobState::failed, why, now_ms);
  }
  member->second.enter(MemberPhase::removed, now_ms);
  return true;
}

std::string why_not_readmit(const ControlState& state, const Observations& seen, uint32_t node) {
  const Member* member = state.member(node);
  if (!member || !member->belongs()) return "it is no longer a member";
  if (seen.heard.contains(node)) return "its previous instance is still reachable from a member";
  if (member->state == MemberPhase::joining) return "";  // it has no data and no vote yet
  for (const auto& [number, other] : state.members) {
    if (other.state == MemberPhase::joining && other.replaces != 0) {
      return other.node_id + " must finish joining first";
    }
  }
  return check_quorums(state, seen).reason;
}

std::string why_gone(const ControlState& state, const Member& member) {
  const Member* successor = successor_of(state, member.number);
  std::string how = member.state == MemberPhase::lost ? "force-removed" : "removed";
  if (successor) {
    how = "replaced by " + successor->node_id + " (member #" + std::to_string(successor->number) +
          ")";
  }
  return "was " + how + " on " + date_text(member.since_ms) +
         ": empty its data directory to add it again";
}

uint32_t groups_on(const ControlState& state, const Observations& seen, uint32_t node) {
  const ShardMap map = state.shard_map();
  uint32_t count = 0;
  for (uint32_t group = kControlGroup + 1; group < state.groups.size(); ++group) {
    if (map.is_gone(group)) continue;
    const bool known = group < seen.groups.size() && seen.groups[group].known;
    if (!known || seen.groups[group].joint || seen.groups[group].on(node) ||
        state.groups[group].on(node)) {
      ++count;
    }
  }
  return count;
}

std::string why_not_give_up(const ControlState& state, const Observations& seen, uint32_t node) {
  const Member* member = state.member(node);
  if (!member) return "";
  if (seen.heard.contains(node)) {
    return member->node_id + " is still running: stop it first, or remove it without --force";
  }
  const uint32_t stuck = short_of_write_quorum(state, seen);
  if (stuck == 0) return "";
  return std::to_string(stuck) +
         " shards cannot remove the node: fewer of their replicas respond than " +
         "write_quorum=" + std::to_string(state.cluster.write_quorum) +
         " requires; lower it first with greyctl cluster set write_quorum=" +
         std::to_string(state.cluster.replication_factor / 2 + 1);
}

void advance_members(ControlState* state, const Observations& seen,
                     const std::map<uint32_t, uint64_t>& silent_since_ns, uint64_t now_ms) {
  resume_draining(state, now_ms);
  for (auto& [number, member] : state->members) {
    Job* job = job_about(state, JobKind::give_up, number);
    const auto node = seen.nodes.find(number);
    if (node != seen.nodes.end()) take_facts(node->second, &member);
    const auto moved = seen.moved.find(number);
    if (moved != seen.moved.end() && member.belongs()) member.raft_address = moved->second;
    if (!member.belongs()) {
      end_jobs_about(state, member, now_ms);
    } else if (job) {
      if (!silent_since_ns.contains(number)) {
        end_job(job, JobState::cancelled, why_not_give_up(*state, seen, number), now_ms);
      } else if (is_silent(silent_since_ns, number, seen.at_ns)) {
        force_remove_if_safe(state, seen, &member, job, now_ms);
      }
    } else if (member.state == MemberPhase::joining) {
      if (node == seen.nodes.end() || node->second.control_revision == 0) continue;
      member.enter(MemberPhase::active, now_ms);
      end_jobs_about(state, member, now_ms);
    } else if (member.state == MemberPhase::draining && holds_nothing(*state, seen, number)) {
      // It reads this in its replica of the control group, which leaves that group only afterwards.
      member.enter(MemberPhase::removed, now_ms);
      end_jobs_about(state, member, now_ms);
    } else if (member.state == MemberPhase::draining &&
               is_silent(silent_since_ns, number, seen.at_ns)) {
      // Whoever replaces a node does not wait for it to come back.
      const Member* successor = successor_of(*state, number);
      if (successor && successor->state == MemberPhase::active) {
        force_remove_if_safe(state, seen, &member, nullptr, now_ms);
      }
    }
  }
  end_replacements(state, now_ms);
}

}  // namespace grey::kv
