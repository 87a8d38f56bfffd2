#include "cluster/cluster_verbs.h"

#include <algorithm>
#include <utility>

#include "cluster/previews.h"
#include "cluster/verb_fields.h"

namespace grey::kv {
namespace {

constexpr uint64_t kAskAgainNs = 50'000'000;

}  // namespace

ClusterVerbs::ClusterVerbs(RouterShared* shared, Control* control, Scheduler* scheduler)
    : JobComponent(shared->host->loop(0)),
      shared_(shared),
      control_(control),
      scheduler_(scheduler) {
  serve_relayed_verbs(shared->rpc, &scope_, std::bind_front(&ClusterVerbs::serve_peer, this));
}

Document ClusterVerbs::shutting_down() {
  return nobody_leads("this node is shutting down");
}

const ControlState* ClusterVerbs::state() const {
  return topology_ && topology_->control->revision != 0 ? topology_->control.get() : nullptr;
}

void ClusterVerbs::request(VerbRequest request, Done done) {
  scope_.spawn(serve_client(std::move(request)), std::move(done));
}

Async<Document> ClusterVerbs::serve_client(VerbRequest request) {
  const Document response = co_await route(request);
  if (request.name == "settings" && response.http_status == 200) {
    co_await catch_up(request.deadline_ns);
  }
  // A leader of an older release responds to an unknown action with its jobs.
  if (is_preview(request) && fields_of(response.json).contains("jobs")) {
    co_return error_document(
        501, "not_implemented",
        "previews need version 0.4.0 or later on the control group leader; nothing was changed",
        false);
  }
  // The expulsion may also cut off a request in flight.
  if (expelled_.empty() || response.http_status < 500) co_return response;
  co_return describe_own_removal(request).value_or(response);
}

void ClusterVerbs::serve_on_any_node(const std::string& name, NodeVerb serve) {
  node_verbs_.emplace(name, std::move(serve));
}

Async<Document> ClusterVerbs::serve_peer(VerbRequest request) {
  const auto node_verb = node_verbs_.find(action_name(request.name));
  if (node_verb != node_verbs_.end()) co_return co_await node_verb->second(request);
  const ControlLeader leader = co_await control_->leader();
  if (scope_.stopping()) co_return shutting_down();
  if (topology_ && leader.node == topology_->own_number) co_return co_await carry_out(request);
  co_return nobody_leads("the leader of the control group has just changed");
}

// Waits briefly until this node has the latest control state, so that its status uses it.
Async<> ClusterVerbs::catch_up(uint64_t deadline_ns) {
  constexpr uint64_t kLongestWaitNs = 2'000'000'000;
  if (deadline_ns <= scope_.now_ns() || scope_.stopping()) co_return;
  const uint64_t limit_ns = std::min(deadline_ns, scope_.now_ns() + kLongestWaitNs);
  const auto read = [](ControlState*) { return false; };
  co_await scope_.with_deadline(control_->writer()->change(read, deadline_ns), limit_ns);
}

void ClusterVerbs::set_expelled(const std::string& why) {
  expelled_ = why;
  relays_.stop();
}

Async<Document> ClusterVerbs::route(const VerbRequest& request) {
  // A cluster that was just founded knows itself in a moment.
  while (!state() && expelled_.empty() && !scope_.stopping()) {
    if (scope_.now_ns() + 2 * kAskAgainNs >= request.deadline_ns) {
      co_return nobody_leads("this node has not loaded the cluster state yet");
    }
    co_await scope_.sleep(kAskAgainNs);
  }
  if (!expelled_.empty()) {
    co_return nobody_leads("this node has left the cluster (" + expelled_ +
                           "); send the request to a member");
  }
  if (scope_.stopping()) co_return shutting_down();
  const ControlLeader leader = co_await control_->leader();
  if (scope_.stopping()) co_return shutting_down();
  if (leader.node == topology_->own_number) co_return co_await carry_out(request);
  if (leader.node == 0) {
    co_return nobody_leads(
        "this node sees no control group leader with a quorum (if its nodes are permanently "
        "lost, see greyctl recover plan and greyctl snapshot create --consistency stale)");
  }
  const auto response = co_await relay_verb(shared_->rpc, &relays_, leader.node, request);
  if (response) co_return *response;
  co_return relay_interrupted(scope_.stopping() ? "this node is shutting down"
                                                : "this node has left the cluster");
}

Async<Document> ClusterVerbs::carry_out(const VerbRequest& request) {
  if (!state()) return route(request);
  const std::string_view name = action_name(request.name);
  if (name == "members/add") return add(request);
  if (name == "members/remove") return remove(request);
  if (name == "settings") return set(request);
  if (name == "finalize") return finalize(request);
  if (request.name == "reserved-keys/rename") return rename_keys(request);
  if (name == "rotate-gossip-key") return rotate_key(request);
  if (request.name == "split") return split(request);
  if (name == "jobs/cancel") return cancel(request);
  if (request.name == "jobs/get") return get_job(request);
  return list_jobs();
}

Async<Document> ClusterVerbs::begin(std::string subject, JobEdit edit, const VerbRequest& request,
                                    JobWait wait) {
  uint64_t job = 0;
  std::string refusal;
  bool is_new = false;  // in any attempt
  const auto begin_once = [&](ControlState* state) {
    const uint64_t next = state->cluster.next_job;
    refusal.clear();
    job = edit(state, &refusal);
    const bool began = refusal.empty() && state->cluster.next_job != next;
    is_new = is_new || began;
    return began && !is_preview(request);
  };
  const Failure failure = co_await change(begin_once, request.deadline_ns);
  if (failure) co_return *failure;
  if (!refusal.empty()) co_return unsafe(refusal);
  if (is_preview(request)) co_return preview_document(is_new);
  const uint64_t soon_ns = std::min(request.deadline_ns, scope_.now_ns() + 3 * kAskAgainNs);
  const uint64_t deadline_ns = wait == JobWait::until_begun ? soon_ns : request.deadline_ns;
  Document response = co_await wait_for(job, std::move(subject), deadline_ns);
  if (!is_new && response.http_status == 200) {
    boost::json::object fields = fields_of(response.json);
    fields["changed"] = false;
    response.json = boost::json::serialize(fields);
  }
  co_return response;
}

Async<ClusterVerbs::Failure> ClusterVerbs::change(ControlWriter::Edit edit, uint64_t deadline_ns) {
  const KvCode code = co_await control_->writer()->change(std::move(edit), deadline_ns);
  if (scope_.stopping()) co_return shutting_down();
  if (code == KvCode::ok) {
    scheduler_->hurry();
    co_return std::nullopt;
  }
  if (code == KvCode::internal) {
    co_return error_document(500, "internal",
                             "nothing was changed: the cluster state would be inconsistent; "
                             "see the control group leader's log",
                             false);
  }
  co_return error_document(
      504, "unknown_outcome",
      "the control group did not confirm the change in time; it is safe to retry", false);
}

Async<Document> ClusterVerbs::wait_for(uint64_t job, std::string subject, uint64_t deadline_ns) {
  co_await scope_.sleep(0);  // the writer learns of a new state just before this component does
  while (!scope_.stopping()) {
    const auto found = state()->jobs.find(job);  // not yet there where this node's copy lags
    const bool known = job != 0 && found != state()->jobs.end();
    const bool out_of_time = deadline_ns <= scope_.now_ns() + 2 * kAskAgainNs;
    if (known && (out_of_time || found->second.state != JobState::running)) {
      co_return describe(found->second);
    }
    if (job == 0 || out_of_time) {
      co_return Document{200, boost::json::serialize(describe_unseen_job(job, subject))};
    }
    co_await scope_.sleep(kAskAgainNs);
  }
  co_return shutting_down();
}

Document ClusterVerbs::describe(const Job& job) const {
  return {200, boost::json::serialize(describe_job(job, *state(), scheduler_->latest(),
                                                   shared_->host->clock()->wall_ms()))};
}

Document ClusterVerbs::describe_repeat(const VerbRequest& request, const Job& job) const {
  if (is_preview(request)) return preview_document(false);
  boost::json::object out = fields_of(describe(job).json);
  out["changed"] = false;
  return {200, boost::json::serialize(out)};
}

void ClusterVerbs::set_topology(const std::shared_ptr<const Topology>& topology) {
  topology_ = topology;
}

}  // namespace grey::kv
