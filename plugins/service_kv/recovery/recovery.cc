#include "recovery/recovery.h"

#include <algorithm>
#include <utility>

#include "cluster/previews.h"
#include "cluster/verb_fields.h"
#include "layout/recovery_reports.h"
#include "recovery/apply_step.h"
#include "recovery/control_edits.h"

namespace grey::kv {
namespace {

namespace json = boost::json;

constexpr uint64_t kSurveyPauseNs = 100'000'000;
constexpr uint64_t kRecoveryEditNs = 2'000'000'000;
constexpr size_t kShownRecoveryBlockers = 5;

Document bad_recovery_request(std::string_view message) {
  return error_document(400, "bad_request", message, false);
}

Document recovery_interrupted(const std::string& why) {
  return error_document(504, "unknown_outcome", why + "; it is safe to repeat the command", false);
}

// Empty unless the value is an array of strings.
std::vector<std::string> node_ids_in(const json::value& value) {
  std::vector<std::string> ids;
  if (!value.is_array()) return ids;
  for (const json::value& id : value.get_array()) {
    if (!id.is_string()) return {};
    ids.emplace_back(id.get_string());
  }
  return ids;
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

void Recovery::add_actions(AdminTable* actions) {
  const auto run = [this](const VerbRequest& verb, const AdminOperation::Respond& done) {
    scope_.spawn(serve(verb), done);
  };
  actions->insert({
      {"recover/plan", {KvPermission::cluster_write, AdminKind::recovery, run}},
      {"recover/apply", {KvPermission::cluster_write, AdminKind::recovery, run}},
      {"recover/acknowledge", {KvPermission::cluster_write, AdminKind::recovery, run}},
  });
  add_preview(actions, "recover/apply");
  add_preview(actions, "recover/acknowledge");
}

void Recovery::set_topology(const std::shared_ptr<const Topology>& topology) {
  topology_ = topology;
  surveyor_.set_topology(topology_);
}

Async<Document> Recovery::serve(VerbRequest request) {
  if (!topology_ || shared_->draining) {
    co_return error_document(503, "starting",
                             "this node is not serving as a member; use a surviving node", true);
  }
  // Checked before any survey, because older builds do not know its messages.
  const char* own_id = topology_->node_id(topology_->own_number);
  if (const Objection level = check_recovery_level(own_id, surveyor_.level())) {
    co_return unsafe(level.message);
  }
  if (request.name == "recover/plan") co_return co_await serve_plan(request);
  if (action_name(request.name) == "recover/apply") co_return co_await serve_apply(request);
  if (is_preview(request)) {
    co_return preview_document(!unacknowledged_recoveries(*topology_->control).empty());
  }
  co_return co_await acknowledge(request.deadline_ns);
}

Async<Document> Recovery::serve_plan(const VerbRequest& request) {
  const std::vector<std::string> lost = node_ids_in(fields_of(request.body)["lost"]);
  if (lost.empty()) co_return bad_recovery_request("\"lost\" must be a list of node ids");
  const auto evaluate = [&](const Survey& survey) -> Response {
    const std::string doubt = unknown_->doubt(shared_->routers[0].get());
    if (!doubt.empty()) return {unsafe(doubt)};
    RecoveryPlan plan;
    const Objection objection = make_recovery_plan(*topology_, survey, lost, &plan);
    if (objection) return {unsafe(objection.message), !objection.transient};
    return {{200, json::serialize(plan_to_json(plan))}, true};
  };
  co_return co_await evaluate_surveys(evaluate, request.deadline_ns);
}

Async<Document> Recovery::serve_apply(const VerbRequest& request) {
  json::object fields = fields_of(request.body);
  std::optional<RecoveryPlan> plan = plan_from_json(fields["plan"]);
  if (!plan) {
    co_return bad_recovery_request(
        "the plan is malformed or was edited; make a new one with greyctl recover plan");
  }
  if (text_at(fields, "confirm") != plan_digest(*plan)) {
    co_return unsafe(
        "--confirm does not match the plan; pass the digest that greyctl recover "
        "plan printed for it");
  }
  const bool accept_empty = flag_at(fields, "accept_empty");
  const bool previews = is_preview(request);
  const auto evaluate = [&](const Survey& survey) {
    return apply(survey, *plan, accept_empty, previews);
  };
  co_return co_await evaluate_surveys(evaluate, request.deadline_ns);
}

Recovery::Response Recovery::apply(const Survey& survey, const RecoveryPlan& plan,
                                   bool accept_empty, bool previews) {
  const std::string doubt = unknown_->doubt(shared_->routers[0].get());
  if (!doubt.empty()) return {unsafe(doubt)};
  ApplyStep step = next_apply_step(*topology_, survey, plan, accept_empty);
  if (step.objection) return {unsafe(step.objection.message), !step.objection.transient};
  if (previews) return {preview_document(!step.blockers.empty()), true};
  orders_.merge(step.orders);
  if (step.edit && !std::exchange(editing_, true)) {
    scope_.spawn(control_->writer()->change(step.edit, scope_.now_ns() + kRecoveryEditNs),
                 [this](KvCode) { editing_ = false; });
  }
  return {apply_progress(plan, step), step.blockers.empty()};
}

Async<Document> Recovery::acknowledge(uint64_t deadline_ns) {
  bool found = false;
  const auto edit = [&found](ControlState* state) {
    const bool changed = acknowledge_recoveries(state);
    found = found || changed;
    return changed;
  };
  const KvCode code = co_await control_->writer()->change(edit, deadline_ns);
  if (code != KvCode::ok || scope_.stopping()) {
    co_return recovery_interrupted("the control group did not confirm the change in time");
  }
  // Waits for this node's copy of the control state, so that its next status lacks the report.
  const auto evaluate = [this, found](const Survey&) -> Response {
    return {{200, json::serialize(json::object{{"acknowledged", found}})},
            unacknowledged_recoveries(*topology_->control).empty()};
  };
  co_return co_await evaluate_surveys(evaluate, deadline_ns);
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
