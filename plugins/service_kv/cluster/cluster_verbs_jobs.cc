// The verbs about jobs and settings.
#include <algorithm>
#include <numeric>

#include "admin/cluster_settings.h"
#include "cluster/cluster_verbs.h"
#include "cluster/consensus_limits.h"
#include "cluster/document_values.h"
#include "cluster/member_encryption.h"
#include "cluster/reserved_key_actions.h"
#include "control/gossip_keys.h"
#include "control/levels.h"
#include "control/membership.h"
#include "layout/keyspace_levels.h"
#include "layout/outages.h"
#include "layout/required_encryption.h"
#include "rebuild/rebuild_job.h"
#include "split/split_job.h"

namespace grey::kv {
namespace {

namespace json = boost::json;

constexpr uint64_t kConfirmBalanceNs = 1'000'000'000;
constexpr uint64_t kConfirmSettingsNs = 1'000'000'000;

// Takes back what the job has begun; "" or why it cannot be taken back any more.
std::string take_back(ControlState* state, Job* job, uint64_t now_ms) {
  if (job->state != JobState::running) return "the job has already ended";
  const auto member = state->members.find(job->member);
  const MemberPhase phase =
      member == state->members.end() ? MemberPhase::removed : member->second.state;
  if (job->kind == JobKind::remove && phase == MemberPhase::draining) {
    // It may not have joined yet when it was asked to go.
    const bool comes = std::any_of(state->jobs.begin(), state->jobs.end(), [job](const auto& each) {
      const Job& other = each.second;
      return other.state == JobState::running && other.member == job->member &&
             (other.kind == JobKind::add || other.kind == JobKind::replace);
    });
    member->second.enter(comes ? MemberPhase::joining : MemberPhase::active, now_ms);
  } else if (job->kind == JobKind::add && phase == MemberPhase::joining) {
    // It may have joined already, and is to be emptied then before it can be added again.
    member->second.enter(MemberPhase::removed, now_ms);
  }
  if (job->kind == JobKind::replace) keep_replaced(state, *job, now_ms);
  if (job->kind == JobKind::finalize) state->cluster.next_level = 0;
  if (job->kind == JobKind::split) cancel_splits_of(state, job->id);
  if (job->kind == JobKind::rotate_key && !take_back_gossip_key(state)) {
    return "the new key is already in use";
  }
  end_job(job, JobState::cancelled, "", now_ms);
  return "";
}

Document no_such_job() {
  return error_document(404, "not_found", "no such job", false);
}

// The planner postpones moves while a member is unreachable, so an empty plan is not enough.
bool is_balanced(const ControlState& state, const ScheduleView& latest) {
  for (const auto& [number, member] : state.members) {
    if (!member.belongs()) continue;
    const auto seen = latest.seen.nodes.find(number);
    if (member.state != MemberPhase::active || seen == latest.seen.nodes.end() ||
        !seen->second.reachable) {
      return false;
    }
  }
  return latest.plan.blockers.empty() && !latest.plan.leaders_wait && !has_running_splits(state) &&
         moving_groups(state, latest.seen, latest.plan) == 0;
}

}  // namespace

Async<Document> ClusterVerbs::list_jobs(const action::ListJobs&, const ActionCall&) {
  const ScheduleView* before = scheduler_->latest();
  const bool all_linked = std::ranges::all_of(topology_->members, [this](const Member* member) {
    return member->number == topology_->own_number ||
           shared_->routers[0]->linked_to(member->number);
  });
  if (!before || !all_linked || before->write_failed ||
      moving_groups(*state(), before->seen, before->plan) != 0) {
    co_return job_list(false);
  }
  const auto list = co_await listings_.next();
  co_return *list;
}

// The latest plan can be seconds old. Before reporting that nothing moves, this reads the control
// state linearizably and plans again. Requests that arrive meanwhile share the next round.
Async<Document> ClusterVerbs::confirm_balance() {
  if (scope_.stopping()) co_return shutting_down();
  uint64_t revision = 0;
  const auto read = [&revision](const ControlState& state) { revision = state.revision; };
  const KvCode code =
      co_await actions_->read_control_state(scope_.now_ns() + kConfirmBalanceNs, read);
  const uint64_t asked_ns = scope_.now_ns();
  if (code == KvCode::ok) co_await scheduler_->look_anew();
  if (scope_.stopping()) co_return shutting_down();
  const ScheduleView* latest = scheduler_->latest();
  co_return job_list(code == KvCode::ok && latest && latest->seen.at_ns >= asked_ns &&
                     latest->state->revision >= revision);
}

Document ClusterVerbs::job_list(bool current) const {
  json::array jobs;
  const ScheduleView* latest = scheduler_->latest();
  const uint64_t now_ms = shared_->host->clock()->wall_ms();
  for (auto next = state()->jobs.rbegin(); next != state()->jobs.rend(); ++next) {
    jobs.emplace_back(describe_job(next->second, *state(), latest, now_ms));
  }
  json::object out;
  out["jobs"] = std::move(jobs);
  out["moving"] = nullptr;
  if (latest) out["moving"] = moving_groups(*state(), latest->seen, latest->plan);
  out["balanced"] = current && is_balanced(*state(), *latest);
  return {200, json::serialize(out)};
}

// This node's copy of the control state may lack a job that has just begun, so only a linearizable
// read shows that there is none.
Async<Document> ClusterVerbs::get_job(const action::GetJob& arguments, const ActionCall& call) {
  const auto id = static_cast<uint64_t>(arguments.job);
  bool exists = state()->jobs.contains(id);
  if (!exists) {
    const auto read = [&](const ControlState& state) { exists = state.jobs.contains(id); };
    const KvCode code = co_await actions_->read_control_state(call.deadline_ns(), read);
    if (scope_.stopping() || code != KvCode::ok) {
      co_return nobody_leads("the control group did not confirm its jobs in time");
    }
  }
  if (!exists) co_return no_such_job();
  co_return co_await wait_for(id, "", call.deadline_ns());
}

HandlerResult ClusterVerbs::cancel(const action::CancelJob& arguments, const ActionCall& call) {
  const auto id = static_cast<uint64_t>(arguments.job);
  const auto known = state()->jobs.find(id);
  if (known != state()->jobs.end() && known->second.state == JobState::cancelled) {
    return describe_repeat(known->second);
  }
  const uint64_t now_ms = shared_->host->clock()->wall_ms();
  PlannedChange change;
  change.edit = [id, now_ms](ControlState* state, bool) -> EditResult {
    const auto job = state->jobs.find(id);
    if (job == state->jobs.end()) return no_such_job();
    if (job->second.state == JobState::cancelled) return false;
    const std::string why = take_back(state, &job->second, now_ms);
    if (!why.empty()) return unsafe(why);
    return true;
  };
  change.finish = [this, id, &call](bool) {
    scheduler_->hurry();
    return wait_for(id, "", call.deadline_ns());
  };
  return change;
}

Async<ClusterVerbs::Failure> ClusterVerbs::check_all_upgraded() {
  const Failure failure = co_await refresh_reports();
  if (failure) co_return nobody_leads("the control group leader may have changed");
  const std::string why = why_not_finalize(*state(), scheduler_->latest()->seen);
  if (why.empty()) co_return std::nullopt;
  co_return unsafe(why);
}

Async<HandlerResult> ClusterVerbs::finalize(const action::Finalize&, const ActionCall& call) {
  Failure failure = co_await check_all_upgraded();
  if (failure) co_return *failure;
  const uint32_t level = common_level(*state(), scheduler_->latest()->seen);
  // A node that hides the prefix only because it has just restarted must still check it.
  const bool is_reserved = topology_->is_level_in_doubt
                               ? topology_->control->cluster.next_level >= kKeyspaceLevel
                               : topology_->hides_keyspace_keys();
  if (level >= kKeyspaceLevel && !is_reserved) {
    failure = co_await check_reserved_prefix(shared_->routers[0].get(), call.deadline_ns());
    if (scope_.stopping()) co_return shutting_down();
    if (failure) co_return *failure;
  }
  const std::string subject = "level " + std::to_string(level);
  const auto raise = [=, now_ms = shared_->host->clock()->wall_ms()](ControlState* state,
                                                                     std::string*) {
    if (state->cluster.level >= level) return uint64_t{0};
    if (const Job* job = running_job(state, JobKind::finalize, subject)) return job->id;
    state->cluster.next_level = level;
    return begin_job(state, JobKind::finalize, subject, now_ms).id;
  };
  co_return begin(subject, raise, call);
}

// Version 0.3.0 leaves these keys out of the watch history, so its replicas would differ.
Async<HandlerResult> ClusterVerbs::rename_keys(const action::RenameReservedKeys& arguments,
                                               const ActionCall& call) {
  if (state()->cluster.level < kKeyspaceLimitsLevel) {
    const Failure failure = co_await check_all_upgraded();
    if (failure) co_return *failure;
  }
  co_return co_await rename_reserved_keys(shared_->routers[0].get(), arguments, call.deadline_ns());
}

HandlerResult ClusterVerbs::rotate_key(const action::RotateGossipKey&, const ActionCall& call) {
  if (!shared_->membership_keys) {
    return unsafe("there is no gossip key: the membership plugin does not use one");
  }
  const GossipKeyRules rules = scheduler_->gossip_key_rules();
  if (!rules.wanted || state()->gossip.sealing == 0) {
    return unsafe(
        rules.wanted ? "the first gossip key is still being distributed; retry later"
                     : "there is no gossip key: gossip encryption requires security.tls.enabled");
  }
  const auto rotate = [fresh = rules.fresh, now_ms = shared_->host->clock()->wall_ms()](
                          ControlState* state, std::string*) {
    return rotate_gossip_key(state, fresh, now_ms);
  };
  return begin("the key of gossip", rotate, call);
}

Async<Document> ClusterVerbs::read_settings(const action::GetSettings&, const ActionCall& call) {
  // Without a quorum, readers must not queue up in front of a recovery's changes.
  if (topology_ && !is_expelled_ && actions_->is_control_writer_idle()) {
    co_await catch_up(std::min(call.deadline_ns(), scope_.now_ns() + kConfirmSettingsNs));
    co_await scope_.sleep(0);  // the writer learns of a new state just before this component does
  }
  if (state() && !is_expelled_) co_return Document{200, json::serialize(settings_of(*state()))};
  co_return error_document(503, "starting",
                           "this node has not loaded the cluster state, or is not a member", true);
}

// A new cluster serves shortly before its feature level is active. Uses up to half of the time.
Async<> ClusterVerbs::await_level_of(const action::ChangeSettings& arguments,
                                     uint64_t deadline_ns) {
  constexpr uint64_t kLevelCheckNs = 50'000'000;
  uint32_t level = 0;
  for (const ClusterSetting& setting : all_cluster_settings()) {
    if (arguments.values.contains(setting.name)) level = std::max(level, setting.level);
  }
  const uint64_t limit_ns = std::midpoint(scope_.now_ns(), deadline_ns);
  while (state()->cluster.level < level && state()->cluster.next_level >= level) {
    const bool may_wait = co_await scope_.retry_after(kLevelCheckNs, limit_ns);
    if (!may_wait) break;
  }
}

Async<HandlerResult> ClusterVerbs::set(const action::ChangeSettings& arguments,
                                       const ActionCall& call) {
  co_await await_level_of(arguments, call.deadline_ns());
  const auto response = std::make_shared<Document>();
  PlannedChange change;
  change.edit = [this, &arguments, response](ControlState* state, bool) -> EditResult {
    const uint32_t factor = state->cluster.replication_factor;
    const uint64_t delay_s = kRebuildAfter.value_in(*state);
    const bool was_required = requires_encryption(*state);
    EditResult result = change_settings(arguments, state);
    if (std::holds_alternative<Document>(result)) return result;
    if (!was_required && requires_encryption(*state)) {
      const std::string why = why_not_require_encryption(
          *state, member_encryption(shared_->host, *state, topology_->own_number));
      if (!why.empty()) return unsafe(why);
    }
    const std::string fixed = why_members_are_fixed(shared_->consensus);
    const bool moves_replicas =
        state->cluster.replication_factor != factor || kRebuildAfter.value_in(*state) > delay_s;
    if (!fixed.empty() && moves_replicas) return unsafe(fixed);
    if (kRebuildAfter.value_in(*state) != delay_s) forget_cancelled_rebuilds(state);
    *response = json_document(settings_of(*state));
    return result;
  };
  change.finish = [this, response](bool) {
    scheduler_->hurry();
    return respond_with(*response);
  };
  co_return change;
}

}  // namespace grey::kv
