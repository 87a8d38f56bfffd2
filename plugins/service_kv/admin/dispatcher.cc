#include "admin/dispatcher.h"

#include <algorithm>

#include "admin/json_fields.h"

namespace grey::kv {
namespace {

constexpr uint64_t kControlStatePollNs = 50'000'000;
constexpr char kNodeIsStopping[] = "this node is shutting down";

}  // namespace

ActionDispatcher::ActionDispatcher(RouterShared* shared, Control* control)
    : JobComponent(shared->host->loop(0)), rpc_(shared->rpc), control_(control) {
  serve_relayed_verbs(rpc_, &scope_, std::bind_front(&ActionDispatcher::serve_peer, this));
}

void ActionDispatcher::set_topology(const std::shared_ptr<const Topology>& topology) {
  topology_ = topology;
}

void ActionDispatcher::set_expelled(const std::string& why) {
  expelled_ = why;
  relays_.stop();
}

Async<HandlerResult> ActionDispatcher::as_result(Async<Document> job) {
  Document response = co_await job;
  co_return response;
}

Async<HandlerResult> ActionDispatcher::as_result(HandlerResult decision) {
  co_return decision;
}

bool ActionDispatcher::serves_all_actions() const {
  return std::ranges::all_of(all_actions(), [this](const ActionDeclaration& action) {
    const auto found = bindings_.find(*action.arguments.id);
    return found != bindings_.end() && found->second.decide &&
           (action.node != ExecutingNode::every_member || found->second.coordinate);
  });
}

const ActionDispatcher::Binding& ActionDispatcher::binding_of(const ActionCall& call) const {
  return bindings_.at(*call.action->arguments.id);
}

void ActionDispatcher::run(ActionCall call, std::function<void(Document)> respond) {
  Scope* scope = binding_of(call).scope;
  scope->spawn(serve_client(std::move(call)), std::move(respond));
}

Async<Document> ActionDispatcher::serve_client(ActionCall call) {
  const Binding& binding = binding_of(call);
  if (binding.coordinate) co_return co_await binding.coordinate(call);
  if (call.action->node == ExecutingNode::control_leader) co_return co_await run_on_leader(call);
  co_return co_await execute(call);
}

Async<Document> ActionDispatcher::serve_peer(VerbRequest request) {
  ActionCall call;
  std::optional<Document> refusal = parse_action_call(request, &call);
  if (refusal) co_return *refusal;
  // Such a handler may need the client's credentials, which are not relayed.
  if (call.action->node == ExecutingNode::receiver) co_return unknown_action(request.name);
  if (call.action->node == ExecutingNode::control_leader) {
    refusal = co_await await_control_state(call.deadline_ns());
    if (refusal) co_return *refusal;
    const ControlLeader leader = co_await control_->leader();
    if (scope_.stopping()) co_return nobody_leads(kNodeIsStopping);
    if (leader.node != topology_->own_number) {
      co_return nobody_leads("the leader of the control group has just changed");
    }
  }
  co_return co_await execute(call);
}

Async<Document> ActionDispatcher::run_on_leader(const ActionCall& call) {
  const std::optional<Document> refusal = co_await await_control_state(call.deadline_ns());
  if (refusal) co_return *refusal;
  const ControlLeader leader = co_await control_->leader();
  if (scope_.stopping()) co_return nobody_leads(kNodeIsStopping);
  if (leader.node == topology_->own_number) co_return co_await execute(call);
  if (leader.node == 0) {
    co_return nobody_leads(
        "this node sees no control group leader with a quorum (if its nodes are permanently "
        "lost, see greyctl recover plan and greyctl snapshot create --consistency stale)");
  }
  const auto response = co_await relay_verb(rpc_, &relays_, leader.node, call.request);
  if (!response) {
    co_return relay_interrupted(scope_.stopping() ? kNodeIsStopping
                                                  : "this node has left the cluster");
  }
  // A leader of an older release responds to an unknown action with its jobs.
  if (call.is_preview() && fields_of(response->json).contains("jobs")) {
    co_return error_document(
        KvCode::not_implemented,
        "this preview needs a newer version on the control group leader; nothing was changed");
  }
  co_return *response;
}

// A new cluster writes its first control state a moment after it starts to serve.
Async<std::optional<Document>> ActionDispatcher::await_control_state(uint64_t deadline_ns) {
  while (expelled_.empty() && !scope_.stopping()) {
    if (topology_ && topology_->control->revision != 0) co_return std::nullopt;
    if (scope_.now_ns() + 2 * kControlStatePollNs >= deadline_ns) {
      co_return nobody_leads("this node has not loaded the cluster state yet");
    }
    co_await scope_.sleep(kControlStatePollNs);
  }
  if (expelled_.empty()) co_return nobody_leads(kNodeIsStopping);
  co_return nobody_leads("this node has left the cluster (" + expelled_ +
                         "); send the request to a member");
}

// Waits only while the cluster is activating the level.
Async<std::optional<Document>> ActionDispatcher::await_level(const ActionCall& call) {
  const LevelRequirement& needs = call.action->needs;
  while (needs.level != 0 && (!topology_ || topology_->control->cluster.level < needs.level)) {
    if (!is_member()) co_return not_serving();
    const Document refusal =
        level_unavailable(*topology_->control, needs.level, needs.requires_level);
    if (refusal.http_status == 501) co_return refusal;
    const bool may_retry = co_await scope_.retry_after(kControlStatePollNs, call.deadline_ns());
    if (!may_retry) co_return refusal;
  }
  co_return std::nullopt;
}

Async<Document> ActionDispatcher::execute(const ActionCall& call) {
  const std::optional<Document> too_early = co_await await_level(call);
  if (too_early) co_return *too_early;
  const Binding& binding = binding_of(call);
  HandlerResult decision = co_await binding.decide(call);
  if (auto* response = std::get_if<Document>(&decision)) co_return std::move(*response);

  const PlannedChange& change = std::get<PlannedChange>(decision);
  bool has_edited = false;
  if (change.edit) {
    const EditResult result = co_await run_edit(call, change);
    if (const auto* refusal = std::get_if<Document>(&result)) co_return *refusal;
    has_edited = std::get<bool>(result);
  }
  if (!call.is_dry_run) co_return co_await change.finish(has_edited);

  std::vector<std::string> warnings;
  if (change.warnings) warnings = change.warnings();
  co_return preview_document(change.edit ? has_edited : change.would_change, warnings);
}

// In a dry run, the edited copy is discarded.
Async<EditResult> ActionDispatcher::run_edit(const ActionCall& call, const PlannedChange& change) {
  ControlChange progress(call.action->needs.level);
  EditResult latest = false;
  const auto attempt = [&](ControlState* state) {
    latest = change.edit(state, progress.proposed());
    const bool* differs = std::get_if<bool>(&latest);
    return differs && *differs && !call.is_dry_run;
  };
  const auto serves = [this] { return is_member(); };
  const ChangeOutcome outcome =
      co_await progress.write(&scope_, control_->writer(), attempt, call.deadline_ns(), serves);
  if (outcome != ChangeOutcome::confirmed) co_return change_failure(outcome, change.if_unconfirmed);
  if (progress.proposed() && std::holds_alternative<bool>(latest)) latest = true;
  co_return latest;
}

Async<KvCode> ActionDispatcher::read_control_state(
    uint64_t deadline_ns, std::function<void(const ControlState&)> inspect) {
  const auto read = [&inspect](ControlState* state) {
    if (inspect) inspect(*state);
    return false;
  };
  co_return co_await control_->writer()->change(read, deadline_ns);
}

}  // namespace grey::kv
