// The verbs by which members come and go.
#include <algorithm>
#include <boost/json.hpp>
#include <cctype>
#include <charconv>

#include "cluster/awaited_calls.h"
#include "cluster/cluster_verbs.h"
#include "cluster/consensus_limits.h"
#include "cluster/member_encryption.h"
#include "control/membership.h"
#include "control/quorum_check.h"
#include "control/what_if.h"
#include "layout/placement.h"

namespace grey::kv {
namespace {

namespace json = boost::json;

constexpr size_t kMaxHostBytes = 253;
constexpr size_t kMaxInvitations = 64;  // that wait for a node at the same time

bool is_address(std::string_view text) {
  const size_t colon = text.rfind(':');
  if (colon == std::string_view::npos || colon == 0) return false;
  const std::string_view host = text.substr(0, colon);
  constexpr std::string_view kOthers = ".-_:[]%";
  const bool possible = std::all_of(host.begin(), host.end(), [kOthers](unsigned char each) {
    return std::isalnum(each) || kOthers.find(static_cast<char>(each)) != kOthers.npos;
  });
  if (!possible || host.size() > kMaxHostBytes) return false;
  const std::string_view digits = text.substr(colon + 1);
  uint32_t port = 0;
  const auto [end, error] = std::from_chars(digits.data(), digits.data() + digits.size(), port);
  return error == std::errc() && end == digits.data() + digits.size() && port >= 1 && port <= 65535;
}

// The latest job of the kind about the subject, running or not; null: none.
const Job* latest_job(const ControlState& state, JobKind kind, std::string_view subject) {
  const Job* latest = nullptr;
  for (const auto& [id, job] : state.jobs) {
    if (job.kind == kind && job.subject == subject) latest = &job;
  }
  return latest;
}

// The member that has joined there and still belongs; null: none.
const Member* member_at(const ControlState& state, const std::string& address) {
  for (const auto& [number, member] : state.members) {
    const bool joined = member.belongs() && member.state != MemberPhase::joining;
    if (joined && member.raft_address == address) return &member;
  }
  return nullptr;
}

bool is_running(const ControlState& state, JobKind kind, std::string_view subject) {
  const Job* job = latest_job(state, kind, subject);
  return job && job->state == JobState::running;
}

// A member that is taking over another's replicas cannot hand them on at the same time.
std::string why_not_drain(const ControlState& state, const Observations& seen,
                          const Member& member) {
  for (const auto& [id, job] : state.jobs) {
    const bool replacing = job.kind == JobKind::replace && job.state == JobState::running;
    if (!replacing || job.member != member.number || member.state == MemberPhase::joining) continue;
    return member.node_id + " is still replacing another member: wait, or run " +
           "greyctl cluster jobs --cancel " + std::to_string(id);
  }
  return why_not_remove(state, seen, member.number);
}

}  // namespace

Async<HandlerResult> ClusterVerbs::add(const action::AddMember& arguments, const ActionCall& call) {
  const std::string address = arguments.address;
  if (!is_address(address)) {
    co_return error_document(400, "bad_request",
                             "\"address\" must be the raft address of the new node, as in "
                             "{\"address\": \"node-4.grey.internal:9080\"}",
                             false);
  }
  if (!arguments.replaces.value_or("").empty()) co_return co_await replace_member(arguments, call);
  if (arguments.plan) {
    co_return error_document(400, "bad_request",
                             "\"plan\" requires \"replaces\"; nothing was changed", false);
  }
  const auto invite = [this, address, now_ms = shared_->host->clock()->wall_ms()](
                          ControlState* state, std::string* refusal) {
    if (const Member* there = member_at(*state, address)) {
      if (there->state == MemberPhase::draining) {
        *refusal =
            there->node_id +
            " has this address and is leaving; to keep it, run greyctl cluster jobs --cancel JOB";
      } else if (there->number != topology_->own_number &&
                 !shared_->routers[0]->linked_to(there->number)) {
        *refusal = there->node_id +
                   " is a member with this address but does not respond: start it. With an empty "
                   "data directory it rejoins automatically, by default after a minute";
      }
      return uint64_t{0};
    }
    if (const Job* job = running_job(state, JobKind::add, address)) return job->id;
    const auto waiting =
        std::count_if(state->jobs.begin(), state->jobs.end(), [](const auto& each) {
          return each.second.state == JobState::running && each.second.member == 0;
        });
    if (waiting >= static_cast<std::ptrdiff_t>(kMaxInvitations)) {
      *refusal = std::to_string(waiting) +
                 " nodes are already invited; list them with greyctl cluster jobs and cancel one "
                 "with --cancel JOB";
      return uint64_t{0};
    }
    return begin_job(state, JobKind::add, address, now_ms).id;
  };
  co_return begin(address, invite, call);
}

// The new node may have name and address of the one that it replaces, so whether all is done
// already shows in who is there.
Async<HandlerResult> ClusterVerbs::replace_member(const action::AddMember& arguments,
                                                  const ActionCall& call) {
  const std::string address = arguments.address;
  const std::string& replaced = *arguments.replaces;
  std::optional<Newcomer> candidate;
  if (arguments.plan) candidate = co_await probe_if_encrypted(address);
  const Failure failure = co_await refresh_reports();
  if (failure) co_return *failure;
  const Member* old = state()->member_named(replaced);
  const Job* latest = latest_job(*state(), JobKind::replace, address);
  const Member* successor = latest ? state()->member(latest->member) : nullptr;
  const bool heard =
      old && (old->number == topology_->own_number || shared_->routers[0]->linked_to(old->number));
  const Member* predecessor = latest ? state()->member(latest->replaces) : nullptr;
  const bool same_request = !predecessor || predecessor->node_id == replaced;
  const bool is_done = latest && latest->state == JobState::done && same_request && successor &&
                       successor->belongs() && (!old || (old == successor && heard));
  if (is_done && arguments.plan) co_return job_document(describe(*latest), true);
  if (is_done) co_return describe_repeat(*latest);
  const bool runs = latest && latest->state == JobState::running;
  if (!old && !runs) {
    co_return error_document(404, "not_found", "no such member: " + replaced, false);
  }
  if (heard && old->raft_address == address && !runs) {
    co_return unsafe(replaced + " is still running at " + address +
                     "; specify the address of the replacement node");
  }
  const Observations& seen = scheduler_->latest()->seen;
  const uint32_t number = old ? old->number : 0;
  const bool dead = number != 0 && !seen.heard.contains(number);
  std::string why = dead ? why_members_are_fixed(shared_->consensus) : "";
  if (dead && why.empty()) why = why_not_give_up(*state(), seen, number);
  if (arguments.plan) {
    co_return plan_replacement(why, candidate, groups_on(*state(), seen, number), dead, number);
  }
  const std::string outage = check_quorums(*state(), seen).refusal();
  if (!outage.empty() && !runs) co_return unsafe(outage);
  if (!why.empty() && !runs) co_return unsafe(why);
  const auto invite = [address, runs, number, now_ms = shared_->host->clock()->wall_ms()](
                          ControlState* state, std::string* refusal) {
    const Job* newest = latest_job(*state, JobKind::replace, address);
    if (newest && (runs || newest->state == JobState::running)) return newest->id;
    const Member* there = member_at(*state, address);
    if (there && there->number != number) {
      *refusal = there->node_id +
                 " at this address is already a member; the replacement must be a new node";
      return uint64_t{0};
    }
    Job& job = begin_job(state, JobKind::replace, address, now_ms);
    job.replaces = number;
    return job.id;
  };
  co_return begin(address, invite, call);
}

// Nothing if no member encrypts its data, or if the address does not respond soon. It waits less
// than a probe may take, because the plan is useful without it.
Async<std::optional<Newcomer>> ClusterVerbs::probe_if_encrypted(std::string address) {
  constexpr uint64_t kPlanProbeNs = 1'000'000'000;
  if (member_encryption(shared_->host, *state(), topology_->own_number).on.empty()) {
    co_return std::nullopt;
  }
  const std::optional<ProbeResult> found = co_await scope_.with_deadline(
      probe_address(shared_->host, std::move(address)), scope_.now_ns() + kPlanProbeNs);
  co_return found ? found->node : std::nullopt;
}

Document ClusterVerbs::plan_replacement(std::string why_not,
                                        const std::optional<Newcomer>& candidate, uint64_t replicas,
                                        bool is_dead, uint32_t number) const {
  // A node that is in a cluster says nothing else about itself.
  if (!candidate || candidate->encrypts || candidate->cluster_id != kNoUuid) {
    return plan_of(why_not, replicas, is_dead, number);
  }
  if (why_not.empty()) why_not = refuse_plaintext_newcomer(*state(), *candidate);
  return plan_of(why_not, replicas, is_dead, number, candidate->node_id + " " + kPlaintextWarning);
}

// What is known may be seconds old, and a node may have come or gone since.
Async<ClusterVerbs::Failure> ClusterVerbs::refresh_reports() {
  co_await scheduler_->look_anew();
  if (scope_.stopping()) co_return shutting_down();
  if (scheduler_->latest()) co_return std::nullopt;
  co_return nobody_leads("the leader of the control group has just changed");
}

Async<HandlerResult> ClusterVerbs::remove(const action::RemoveMember& arguments,
                                          const ActionCall& call) {
  const Failure failure = co_await refresh_reports();
  if (failure) co_return *failure;
  const std::string id = arguments.member;
  const bool force = arguments.force;
  const JobKind kind = force ? JobKind::give_up : JobKind::remove;
  const Member* member = state()->member_named(id);
  if (!member) {
    // It may be gone by an earlier try of the same request, or in the other way.
    for (const JobKind how : {kind, JobKind::remove, JobKind::give_up}) {
      const Job* job = latest_job(*state(), how, id);
      if (job && !arguments.plan) co_return describe_repeat(*job);
    }
    co_return error_document(404, "not_found", "no such member: " + id, false);
  }
  const ScheduleView* latest = scheduler_->latest();
  const uint32_t number = member->number;
  std::string why = check_quorums(*state(), latest->seen).refusal();
  if (why.empty()) why = why_members_are_fixed(shared_->consensus);
  if (why.empty()) {
    why = force ? why_not_give_up(*state(), latest->seen, number)
                : why_not_drain(*state(), latest->seen, *member);
  }
  const uint64_t replicas = groups_on(*state(), latest->seen, number);
  if (arguments.plan) co_return plan_of(why, replicas, force, number);
  if (!why.empty() && !is_running(*state(), kind, id)) co_return unsafe(why);
  const auto leave = [=, seen = latest->seen, now_ms = shared_->host->clock()->wall_ms()](
                         ControlState* state, std::string* refusal) {
    if (const Job* job = running_job(state, kind, id)) return job->id;
    Member& leaving = state->members[number];
    if (!leaving.belongs()) return uint64_t{0};
    // Somebody else may have been asked to leave since.
    if (!force) *refusal = why_not_drain(*state, seen, leaving);
    if (!refusal->empty()) return uint64_t{0};
    Job& job = begin_job(state, kind, id, now_ms);
    job.member = number;
    job.replicas = replicas;
    if (force) return job.id;  // once it has been silent for long enough: see advance_members()
    leaving.enter(MemberPhase::draining, now_ms);
    return job.id;
  };
  co_return begin(id, leave, call);
}

// The members refuse a node as soon as it is removed, so it may never receive the entry that ends
// its job. Being refused proves that the job is done.
std::optional<Document> ClusterVerbs::describe_own_removal(const ActionCall& call) const {
  if (!state() || call.is_dry_run) return std::nullopt;
  const std::string own_id = topology_->node_id(topology_->own_number);
  const auto is_asked_for = [&](const Job& job) {
    if (const auto* removal = std::any_cast<action::RemoveMember>(&call.arguments)) {
      return removal->member == own_id;
    }
    if (const auto* addition = std::any_cast<action::AddMember>(&call.arguments)) {
      return addition->replaces == own_id && addition->address == job.subject;
    }
    return std::cmp_equal(call.arguments_as<action::GetJob>().job, job.id);
  };
  for (auto [id, job] : state()->jobs) {
    if (drained_by(job) != topology_->own_number || !is_asked_for(job)) continue;
    if (job.state == JobState::running) {
      end_job(&job, JobState::done, "", shared_->host->clock()->wall_ms());
    }
    if (job.state == JobState::done) return json_document(describe(job));
  }
  return std::nullopt;
}

Document ClusterVerbs::plan_of(const std::string& why_not, uint64_t replicas, bool force,
                               uint32_t number, const std::string& warning) const {
  const WhatIf outlook = if_given_up(*state(), scheduler_->latest()->seen, number);
  const QuorumCheck quorums = check_quorums(*state(), scheduler_->latest()->seen);
  std::string reason = force ? quorums.reason : quorums.refusal();
  if (quorums.lost.empty() && !why_not.empty()) reason = why_not;
  std::vector<uint32_t> stopped = quorums.lost;
  if (force) stopped.insert(stopped.end(), quorums.unconfirmed.begin(), quorums.unconfirmed.end());
  json::array named;
  for (const uint32_t group : stopped.empty() && force ? outlook.named : stopped) {
    if (named.size() < kNamedGroups) named.emplace_back(group_name(group));
  }
  json::object out;
  out["plan"] = true;
  out["allowed"] = reason.empty();
  out["reason"] = reason.empty() ? json::value(nullptr) : json::value(reason);
  out["replicas"] = replicas;
  // Of a member that is given up: nothing is moved away first.
  out["would_stop"] = stopped.size() + (force ? outlook.stopped : 0);
  out["would_tolerate_nothing"] = force ? outlook.fragile : 0;
  out["named"] = std::move(named);
  if (!warning.empty()) out["warnings"] = json::array{warning};
  return {200, json::serialize(out)};
}

}  // namespace grey::kv
