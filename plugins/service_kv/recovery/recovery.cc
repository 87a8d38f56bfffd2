#include "recovery/recovery.h"

#include <algorithm>
#include <boost/json.hpp>
#include <utility>

#include "layout/recovery_reports.h"
#include "recovery/control_edits.h"

namespace grey::kv {
namespace {

namespace json = boost::json;

constexpr uint64_t kSurveyPauseNs = 100'000'000;
constexpr uint64_t kRecoveryEditNs = 2'000'000'000;
constexpr size_t kShownRecoveryBlockers = 5;

Document recovery_interrupted(const std::string& why) {
  return error_document(504, "unknown_outcome", why + "; it is safe to repeat the command", false);
}

Document apply_progress(const RecoveryPlan& plan, const ApplyStep& step) {
  json::array blockers(step.blockers.begin(), step.blockers.end());
  blockers.resize(std::min(blockers.size(), kShownRecoveryBlockers));
  json::array unavailable;
  for (const uint32_t group : step.skipped) unavailable.emplace_back(group - 1);
  return {200, json::serialize(json::object{{"digest", plan_digest(plan)},
                                            {"done", step.blockers.empty()},
                                            {"blockers", std::move(blockers)},
                                            {"unavailable_shards", std::move(unavailable)},
                                            {"report", loss_report(plan)}})};
}

}  // namespace

Recovery::Recovery(RouterShared* shared, Control* control, const UnknownMembers* unknown)
    : JobComponent(shared->host->loop(0)),
      shared_(shared),
      control_(control),
      unknown_(unknown),
      surveyor_(&scope_, shared, control) {}

void Recovery::add_actions(ActionDispatcher* actions) {
  actions->serve<action::PlanRecovery>(&scope_, std::bind_front(&Recovery::serve_plan, this));
  actions->serve<action::ApplyRecovery>(&scope_, std::bind_front(&Recovery::serve_apply, this));
  actions->serve<action::AcknowledgeRecovery>(&scope_,
                                              std::bind_front(&Recovery::acknowledge, this));
}

void Recovery::set_topology(const std::shared_ptr<const Topology>& topology) {
  topology_ = topology;
  surveyor_.set_topology(topology_);
}

std::optional<Document> Recovery::refusal() const {
  if (!topology_ || shared_->draining) {
    return error_document(KvCode::starting,
                          "this node is not serving as a member; use a surviving node");
  }
  // Checked before any survey, because older builds do not know its messages.
  const char* own_id = topology_->node_id(topology_->own_number);
  if (const Objection level = check_recovery_level(own_id, surveyor_.level())) {
    return unsafe(level.message);
  }
  return std::nullopt;
}

Async<Document> Recovery::serve_plan(const action::PlanRecovery& arguments,
                                     const ActionCall& call) {
  if (const auto refused = refusal()) co_return *refused;
  const std::vector<std::string>& lost = arguments.lost;
  if (lost.empty()) co_return bad_request("\"lost\" must be a list of node ids");
  const auto evaluate = [&](const Survey& survey) -> Response {
    const std::string doubt = unknown_->doubt(shared_->routers[0].get());
    if (!doubt.empty()) return {unsafe(doubt)};
    RecoveryPlan plan;
    const Objection objection = make_recovery_plan(*topology_, survey, lost, &plan);
    if (objection) return {unsafe(objection.message), !objection.transient};
    return {{200, json::serialize(plan_to_json(plan))}, true};
  };
  co_return co_await evaluate_surveys(evaluate, call.deadline_ns());
}

Async<HandlerResult> Recovery::serve_apply(const action::ApplyRecovery& arguments,
                                           const ActionCall& call) {
  if (const auto refused = refusal()) co_return *refused;
  const std::optional<RecoveryPlan> plan = plan_from_json(arguments.plan);
  if (!plan) {
    co_return bad_request(
        "the plan is malformed or was edited; make a new one with greyctl recover plan");
  }
  if (arguments.confirm != plan_digest(*plan)) {
    co_return unsafe(
        "--confirm does not match the plan; pass the digest that greyctl recover "
        "plan printed for it");
  }
  if (call.is_dry_run) {
    const Evaluate preview =
        with_next_step(*plan, arguments.accept_empty, [](const ApplyStep& step) {
          return Response{preview_document(!step.blockers.empty()), true};
        });
    co_return co_await evaluate_surveys(preview, call.deadline_ns());
  }
  PlannedChange change;
  change.finish = [this, plan, &arguments, &call](bool) {
    const auto take = std::bind_front(&Recovery::apply, this, *plan);
    return evaluate_surveys(with_next_step(*plan, arguments.accept_empty, take),
                            call.deadline_ns());
  };
  co_return change;
}

Recovery::Evaluate Recovery::with_next_step(const RecoveryPlan& plan, bool accept_empty,
                                            const std::function<Response(ApplyStep)>& take) const {
  return [this, plan, accept_empty, take](const Survey& survey) -> Response {
    const std::string doubt = unknown_->doubt(shared_->routers[0].get());
    if (!doubt.empty()) return {unsafe(doubt)};
    ApplyStep step = next_apply_step(*topology_, survey, plan, accept_empty);
    if (step.objection) return {unsafe(step.objection.message), !step.objection.transient};
    return take(std::move(step));
  };
}

Recovery::Response Recovery::apply(const RecoveryPlan& plan, ApplyStep step) {
  orders_.merge(step.orders);
  if (step.edit && !std::exchange(editing_, true)) {
    scope_.spawn(control_->writer()->change(step.edit, scope_.now_ns() + kRecoveryEditNs),
                 [this](KvCode) { editing_ = false; });
  }
  return {apply_progress(plan, step), step.blockers.empty()};
}

HandlerResult Recovery::acknowledge(const action::AcknowledgeRecovery& /*arguments*/,
                                    const ActionCall& call) {
  if (const auto refused = refusal()) return *refused;
  PlannedChange change;
  change.edit = [](ControlState* state, bool) { return acknowledge_recoveries(state); };
  // Waits for this node's copy of the control state, so that its next status lacks the report.
  change.finish = [this, &call](bool found) {
    const auto evaluate = [this, found](const Survey&) -> Response {
      return {{200, json::serialize(json::object{{"acknowledged", found}})},
              unacknowledged_recoveries(*topology_->control).empty()};
    };
    return evaluate_surveys(evaluate, call.deadline_ns());
  };
  return change;
}

// Evaluates each survey that starts from now on, until the response is final.
Async<Document> Recovery::evaluate_surveys(Evaluate evaluate, uint64_t deadline_ns) {
  Response response{recovery_interrupted("the surviving nodes did not respond in time")};
  const uint64_t earlier = surveys_started_;
  ++requests_;
  surveying_ ? requested_.notify() : scope_.spawn(keep_surveying());
  while (!response.final && scope_.now_ns() < deadline_ns) {
    // This can pass the deadline, so that a request with a short timeout still gives its orders.
    const bool has_survey = co_await scope_.wait(&surveyed_, scope_.now_ns() + kSurveyPauseNs);
    if (has_survey && surveys_started_ > earlier) response = evaluate(survey_);
    if (scope_.stopping()) response = {recovery_interrupted("this node is stopping"), true};
  }
  --requests_;
  co_return std::move(response.document);
}

// Orders are sent even if their request has timed out, so short timeouts still make progress.
Async<> Recovery::keep_surveying() {
  surveying_ = true;
  while (!scope_.stopping() && (requests_ != 0 || !orders_.empty())) {
    const uint64_t began_ns = scope_.now_ns();
    ++surveys_started_;
    RecoveryOrders orders = std::exchange(orders_, {});
    survey_ = co_await surveyor_.survey(std::move(orders));
    surveyed_.notify();
    survey_ = {};
    const uint64_t periods = (scope_.now_ns() - began_ns) / kSurveyPauseNs + 1;
    co_await scope_.wait(&requested_, began_ns + periods * kSurveyPauseNs);
  }
  surveying_ = false;
}

}  // namespace grey::kv
