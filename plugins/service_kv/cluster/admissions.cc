#include "cluster/admissions.h"

#include <algorithm>
#include <utility>

#include "cluster/awaited_calls.h"
#include "cluster/genesis_message.h"
#include "control/quorum_check.h"
#include "runtime/peer_rpc.h"

namespace grey::kv {
namespace {

constexpr uint64_t kAdmissionLookNs = 200'000'000;
constexpr uint64_t kAdmissionChangeNs = 5'000'000'000;
constexpr uint64_t kPatienceMs = 3'600'000;  // so long an address may stay silent

bool waits_for_node(const Job& job) {
  const bool adds = job.kind == JobKind::add || job.kind == JobKind::replace;
  return adds && job.state == JobState::running && job.member == 0;
}

// Null: it has ended, or has its node.
Job* waiting_job(ControlState* state, uint64_t id) {
  const auto job = state->jobs.find(id);
  return job != state->jobs.end() && waits_for_node(job->second) ? &job->second : nullptr;
}

}  // namespace

Admissions::Admissions(RouterShared* shared, Control* control, Scheduler* scheduler)
    : JobComponent(shared->host->loop(0)),
      control_(control),
      scheduler_(scheduler),
      host_(shared->host) {}

void Admissions::set_topology(const std::shared_ptr<const Topology>& topology) {
  const bool first = !std::exchange(topology_, topology);
  first ? scope_.spawn(run()) : changed_.notify();
}

Async<> Admissions::run() {
  while (!scope_.stopping()) {
    bool busy = false;
    for (const Member* member : topology_->members) {
      if (member->state != MemberPhase::joining) continue;
      invite(*member);
      busy = true;
    }
    const auto& jobs = topology_->control->jobs;
    if (std::ranges::any_of(jobs, [](const auto& each) { return waits_for_node(each.second); })) {
      busy = true;
      if (!probing_ && scheduler_->leads()) scope_.spawn(probe_next());
    }
    const uint64_t again_ns = busy ? scope_.now_ns() + kAdmissionLookNs : kNoDeadline;
    co_await scope_.wait(&changed_, again_ns);
  }
}

void Admissions::invite(const Member& member) {
  const ReplicaPlacement* replica = topology_->control->groups[kControlGroup].on(member.number);
  PeerInfo info{};
  info.struct_size = sizeof(info);
  if (!replica || !host_->peers()->info(member.number, &info)) return;
  if (uuid_of(info.cluster_id) != kNoUuid) return;  // it has accepted
  GenesisMessage message;
  message.type = MessageType::invitation;
  message.record = topology_->record_for(member.number, replica->replica_id);
  const std::vector<uint8_t> bytes = encode_genesis_message(message);
  const ByteView part{bytes.data(), bytes.size()};
  // What is lost is said again by run().
  send_to_peer(host_, member.number, part);
}

Async<> Admissions::probe_next() {
  const auto& jobs = topology_->control->jobs;
  const auto waits = [](const auto& each) { return waits_for_node(each.second); };
  // One that nobody has looked for yet comes first.
  auto next = std::find_if(jobs.begin(), jobs.end(), [](const auto& each) {
    return waits_for_node(each.second) && each.second.note.empty();
  });
  if (next == jobs.end()) next = std::find_if(jobs.upper_bound(last_job_), jobs.end(), waits);
  if (next == jobs.end()) next = std::find_if(jobs.begin(), jobs.end(), waits);
  last_job_ = next->first;
  const std::string address = next->second.subject;

  probing_ = true;
  const ProbeResult found = co_await probe_address(host_, address);
  // Admitting this node force-removes the silent one, which needs current reports.
  if (found.node && scheduler_->is_silent(replaced_member())) co_await scheduler_->look_anew();
  probing_ = false;
  if (scope_.stopping()) co_return;
  if (found.node) {
    judge(*found.node, address);
  } else {
    note("waiting for " + address + ": " + found.error, false);
  }
}

// The member that the probed node is to replace; 0 if there is none.
uint32_t Admissions::replaced_member() const {
  const auto& jobs = topology_->control->jobs;
  const auto job = jobs.find(last_job_);
  return job == jobs.end() ? 0 : job->second.replaces;
}

void Admissions::judge(const Newcomer& newcomer, const std::string& address) {
  const ControlState& now = *topology_->control;
  const uint32_t old = replaced_member();
  const Member* leaving = now.member(old);
  const bool dead = leaving && scheduler_->is_silent(old);
  if (leaving && leaving->belongs() && !dead && leaving->node_id == newcomer.node_id) {
    return note(leaving->node_id + " must be unreachable for 30 s before its node id can be reused",
                false);
  }
  const uint32_t gives_way = dead ? old : 0;
  const std::string refusal = refuse_newcomer(now, newcomer, address, gives_way);
  if (!refusal.empty()) return note(refusal, true);
  const ScheduleView* latest = scheduler_->latest();
  if (dead && leaving->belongs()) {
    if (!latest) return;  // another node leads now
    const QuorumCheck quorums = check_quorums(now, latest->seen);
    if (!quorums.safe()) return note(quorums.reason, !quorums.lost.empty());
    const std::string why = why_not_give_up(now, latest->seen, old);
    if (!why.empty()) return note(why, false);
  }
  const uint64_t replicas = latest && leaving ? groups_on(now, latest->seen, old) : 0;
  const auto edit = [=, id = last_job_, now_ms = host_->clock()->wall_ms()](ControlState* state) {
    Job* job = waiting_job(state, id);
    if (!job || !refuse_newcomer(*state, newcomer, address, gives_way).empty()) return false;
    job->replicas = replicas;
    if (old == 0) {
      admit(state, newcomer, address, job, now_ms);
    } else {
      replace(state, old, dead, newcomer, address, job, now_ms);
    }
    return true;
  };
  scope_.spawn(control_->writer()->change(edit, scope_.now_ns() + kAdmissionChangeNs),
               [this](KvCode) { scheduler_->hurry(); });
}

// Into the job, so that whoever asks for it reads the reason. `final`: it ends the job.
void Admissions::note(const std::string& why, bool final) {
  const auto edit = [why, final, id = last_job_,
                     now_ms = host_->clock()->wall_ms()](ControlState* state) {
    Job* job = waiting_job(state, id);
    if (!job) return false;
    if (final || now_ms > job->begun_ms + kPatienceMs) {
      end_job(job, JobState::failed, why, now_ms);
      return true;
    }
    if (job->note == why) return false;
    job->note = why;
    return true;
  };
  scope_.spawn(control_->writer()->change(edit, scope_.now_ns() + kAdmissionChangeNs),
               [](KvCode) {});
}

}  // namespace grey::kv
