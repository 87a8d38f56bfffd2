#include "cluster/cluster_verbs.h"

#include <algorithm>
#include <utility>

#include "cluster/reserved_key_actions.h"

namespace grey::kv {
namespace {

constexpr uint64_t kAskAgainNs = 50'000'000;

}  // namespace

ClusterVerbs::ClusterVerbs(RouterShared* shared, ActionDispatcher* actions, Scheduler* scheduler)
    : JobComponent(shared->host->loop(0)),
      shared_(shared),
      actions_(actions),
      scheduler_(scheduler) {
  serve(&ClusterVerbs::add);
  serve(&ClusterVerbs::remove);
  serve(&ClusterVerbs::list_jobs);
  serve(&ClusterVerbs::get_job);
  serve(&ClusterVerbs::cancel);
  serve(&ClusterVerbs::read_settings);
  serve(&ClusterVerbs::set);
  serve(&ClusterVerbs::finalize);
  serve(&ClusterVerbs::rename_keys);
  serve(&ClusterVerbs::rotate_key);
  serve(&ClusterVerbs::split);
  actions->serve<action::CountReservedKeys>(&scope_, [shared](const auto&, const ActionCall& call) {
    return count_hidden_keys(shared->routers[0].get(), call.deadline_ns());
  });

  actions->coordinate<action::ChangeSettings>(std::bind_front(&ClusterVerbs::relay_settings, this));
  const auto relay = std::bind_front(&ClusterVerbs::relay_despite_own_removal, this);
  actions->coordinate<action::AddMember>(relay);
  actions->coordinate<action::RemoveMember>(relay);
  actions->coordinate<action::GetJob>(relay);
}

Document ClusterVerbs::shutting_down() {
  return nobody_leads("this node is shutting down");
}

const ControlState* ClusterVerbs::state() const {
  return topology_ && topology_->control->revision != 0 ? topology_->control.get() : nullptr;
}

Async<Document> ClusterVerbs::relay_settings(const ActionCall& call) {
  const Document response = co_await actions_->run_on_leader(call);
  if (response.http_status == 200 && !call.is_dry_run) co_await catch_up(call.deadline_ns());
  co_return response;
}

Async<Document> ClusterVerbs::relay_despite_own_removal(const ActionCall& call) {
  const Document response = co_await actions_->run_on_leader(call);
  // The expulsion may also cut off a request in flight.
  if (!is_expelled_ || response.http_status < 500) co_return response;
  co_return describe_own_removal(call).value_or(response);
}

// Waits briefly until this node has the latest control state, so that its status uses it.
Async<> ClusterVerbs::catch_up(uint64_t deadline_ns) {
  constexpr uint64_t kLongestWaitNs = 2'000'000'000;
  if (deadline_ns <= scope_.now_ns() || scope_.stopping()) co_return;
  const uint64_t limit_ns = std::min(deadline_ns, scope_.now_ns() + kLongestWaitNs);
  co_await scope_.with_deadline(actions_->read_control_state(deadline_ns, nullptr), limit_ns);
}

PlannedChange ClusterVerbs::begin(std::string subject, JobEdit edit, const ActionCall& call,
                                  JobWait wait) {
  const auto job = std::make_shared<uint64_t>(0);
  PlannedChange change;
  change.edit = [job, edit = std::move(edit)](ControlState* state, bool) -> EditResult {
    const uint64_t next = state->cluster.next_job;
    std::string refusal;
    *job = edit(state, &refusal);
    if (!refusal.empty()) return unsafe(refusal);
    return state->cluster.next_job != next;
  };
  change.finish = [this, job, subject = std::move(subject), wait, &call](bool is_new) {
    scheduler_->hurry();
    const uint64_t soon_ns = std::min(call.deadline_ns(), scope_.now_ns() + 3 * kAskAgainNs);
    const uint64_t deadline_ns = wait == JobWait::until_begun ? soon_ns : call.deadline_ns();
    return wait_for(*job, subject, deadline_ns, !is_new);
  };
  return change;
}

Async<Document> ClusterVerbs::wait_for(uint64_t job, std::string subject, uint64_t deadline_ns,
                                       bool is_repeat) {
  co_await scope_.sleep(0);  // the writer learns of a new state just before this component does
  while (!scope_.stopping()) {
    const auto found = state()->jobs.find(job);  // not yet there where this node's copy lags
    const bool known = job != 0 && found != state()->jobs.end();
    const bool out_of_time = deadline_ns <= scope_.now_ns() + 2 * kAskAgainNs;
    if (known && (out_of_time || found->second.state != JobState::running)) {
      co_return job_document(describe(found->second), is_repeat);
    }
    if (job == 0 || out_of_time) {
      co_return job_document(describe_unseen_job(job, subject), is_repeat);
    }
    co_await scope_.sleep(kAskAgainNs);
  }
  co_return shutting_down();
}

boost::json::object ClusterVerbs::describe(const Job& job) const {
  return describe_job(job, *state(), scheduler_->latest(), shared_->host->clock()->wall_ms());
}

Document ClusterVerbs::job_document(boost::json::object job, bool is_repeat) {
  if (is_repeat) job["changed"] = false;
  return json_document(job);
}

PlannedChange ClusterVerbs::describe_repeat(const Job& job) const {
  const Document response = job_document(describe(job), true);
  return {.finish = [response](bool) { return respond_with(response); }, .would_change = false};
}

void ClusterVerbs::set_topology(const std::shared_ptr<const Topology>& topology) {
  topology_ = topology;
}

}  // namespace grey::kv
