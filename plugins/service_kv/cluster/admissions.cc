#include "cluster/admissions.h"

#include <algorithm>
#include <utility>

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
    : shared_(shared),
      control_(control),
      scheduler_(scheduler),
      host_(shared->host),
      loop_(host_->loop(0)),
      timer_(Ref<Timer>::adopt(loop_->make_timer(this))) {}

void Admissions::set_topology(const std::shared_ptr<const Topology>& topology) {
  topology_ = topology;
  look();
}

void Admissions::look() {
  if (stopped_) return;
  bool busy = false;
  for (const Member* member : topology_->members) {
    if (member->state != MemberPhase::joining) continue;
    invite(*member);
    busy = true;
  }
  const auto& jobs = topology_->control->jobs;
  if (std::any_of(jobs.begin(), jobs.end(),
                  [](const auto& each) { return waits_for_node(each.second); })) {
    busy = true;
    if (probed_.empty() && scheduler_->leads()) probe_next();
  }
  if (busy) timer_->arm(loop_->now_ns() + kAdmissionLookNs);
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
  // What is lost is said again by the timer.
  send_to_peer(host_, member.number, part);
}

void Admissions::probe_next() {
  const auto& jobs = topology_->control->jobs;
  const auto waits = [](const auto& each) { return waits_for_node(each.second); };
  // One that nobody has looked for yet comes first.
  auto next = std::find_if(jobs.begin(), jobs.end(), [](const auto& each) {
    return waits_for_node(each.second) && each.second.note.empty();
  });
  if (next == jobs.end()) next = std::find_if(jobs.upper_bound(last_job_), jobs.end(), waits);
  if (next == jobs.end()) next = std::find_if(jobs.begin(), jobs.end(), waits);
  last_job_ = next->first;
  probed_ = next->second.subject;
  host_->peers()->probe(probed_.c_str(), this);
}

// Completes a stop that waited for the probe in flight.
bool Admissions::finish_stop() {
  if (!stopped_) return false;
  probed_.clear();
  std::exchange(stopped_, [] {})();
  return true;
}

// The member that the probed node is to replace; 0 if there is none.
uint32_t Admissions::replaced_member() const {
  const auto& jobs = topology_->control->jobs;
  const auto job = jobs.find(last_job_);
  return job == jobs.end() ? 0 : job->second.replaces;
}

void Admissions::probed(Status status, const PeerInfo* info, const char* why) noexcept {
  if (finish_stop()) return;
  if (!status.ok()) return note("waiting for " + probed_ + ": " + why, false);
  if (!scheduler_->is_silent(replaced_member())) return judge(newcomer_of(*info));
  // Admitting this node force-removes the silent one, which needs current reports.
  scheduler_->look_anew([this, newcomer = newcomer_of(*info)] {
    if (!finish_stop()) judge(newcomer);
  });
}

void Admissions::judge(const Newcomer& newcomer) {
  const ControlState& now = *topology_->control;
  const uint32_t old = replaced_member();
  const Member* leaving = now.member(old);
  const bool dead = leaving && scheduler_->is_silent(old);
  if (leaving && leaving->belongs() && !dead && leaving->node_id == newcomer.node_id) {
    return note(leaving->node_id + " must be unreachable for 30 s before its node id can be reused",
                false);
  }
  const uint32_t gives_way = dead ? old : 0;
  const std::string refusal = refuse_newcomer(now, newcomer, probed_, gives_way);
  if (!refusal.empty()) return note(refusal, true);
  const ScheduleView* latest = scheduler_->latest();
  if (dead && leaving->belongs()) {
    if (!latest) return probed_.clear();  // another node leads now
    const QuorumCheck quorums = check_quorums(now, latest->seen);
    if (!quorums.safe()) return note(quorums.reason, !quorums.lost.empty());
    const std::string why = why_not_give_up(now, latest->seen, old);
    if (!why.empty()) return note(why, false);
  }
  const uint64_t replicas = latest && leaving ? groups_on(now, latest->seen, old) : 0;
  const auto edit = [=, id = last_job_, address = probed_,
                     now_ms = host_->clock()->wall_ms()](ControlState* state) {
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
  probed_.clear();
  control_->writer()->change(edit, loop_->now_ns() + kAdmissionChangeNs,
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
  probed_.clear();
  control_->writer()->change(edit, loop_->now_ns() + kAdmissionChangeNs, [](KvCode) {});
}

void Admissions::stop(Stopped stopped) {
  timer_ = {};
  if (probed_.empty()) {
    stopped_ = [] {};
    return stopped();
  }
  stopped_ = std::move(stopped);
}

}  // namespace grey::kv
