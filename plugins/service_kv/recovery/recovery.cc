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
    : shared_(shared),
      control_(control),
      unknown_(unknown),
      loop_(shared->host->loop(0)),
      surveyor_(shared, control),
      timer_(Ref<Timer>::adopt(loop_->make_timer(this))) {}

void Recovery::add_actions(AdminTable* actions) {
  const auto run = [this](const VerbRequest& verb, const Done& done) { request(verb, done); };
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

void Recovery::request(const VerbRequest& request, Done done) {
  if (!topology_ || shared_->draining) {
    return done(error_document(503, "starting",
                               "this node is not serving as a member; use a surviving node", true));
  }
  // Checked before any survey, because older builds do not know its messages.
  const char* own_id = topology_->node_id(topology_->own_number);
  if (const Objection level = check_recovery_level(own_id, surveyor_.level())) {
    return done(unsafe(level.message));
  }
  if (request.name == "recover/plan") return start_plan(request, std::move(done));
  if (action_name(request.name) == "recover/apply") return start_apply(request, std::move(done));
  if (is_preview(request)) {
    return done(preview_document(!unacknowledged_recoveries(*topology_->control).empty()));
  }
  acknowledge(request, std::move(done));
}

void Recovery::start_plan(const VerbRequest& request, Done done) {
  const std::vector<std::string> lost = node_ids_in(fields_of(request.body)["lost"]);
  if (lost.empty()) return done(bad_recovery_request("\"lost\" must be a list of node ids"));
  const auto evaluate = [this, lost](const Survey& survey) -> Response {
    const std::string doubt = unknown_->doubt(shared_->routers[0].get());
    if (!doubt.empty()) return {unsafe(doubt)};
    RecoveryPlan plan;
    const Objection objection = make_recovery_plan(*topology_, survey, lost, &plan);
    if (objection) return {unsafe(objection.message), !objection.transient};
    return {{200, json::serialize(plan_to_json(plan))}, true};
  };
  enqueue(evaluate, request.deadline_ns, std::move(done));
}

void Recovery::start_apply(const VerbRequest& request, Done done) {
  json::object fields = fields_of(request.body);
  std::optional<RecoveryPlan> plan = plan_from_json(fields["plan"]);
  if (!plan) {
    return done(bad_recovery_request(
        "the plan is malformed or was edited; make a new one with greyctl recover plan"));
  }
  if (text_at(fields, "confirm") != plan_digest(*plan)) {
    return done(
        unsafe("--confirm does not match the plan; pass the digest that greyctl recover "
               "plan printed for it"));
  }
  auto evaluate = [this, plan = std::move(*plan), accept_empty = flag_at(fields, "accept_empty"),
                   previews = is_preview(request)](const Survey& survey) {
    return apply(survey, plan, accept_empty, previews);
  };
  enqueue(std::move(evaluate), request.deadline_ns, std::move(done));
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
    control_->writer()->change(step.edit, loop_->now_ns() + kRecoveryEditNs,
                               [this](KvCode) { editing_ = false; });
  }
  return {apply_progress(plan, step), step.blockers.empty()};
}

void Recovery::acknowledge(const VerbRequest& request, Done done) {
  auto found = std::make_shared<bool>(false);
  const auto edit = [found](ControlState* state) {
    const bool changed = acknowledge_recoveries(state);
    *found = *found || changed;
    return changed;
  };
  // Waits for this node's copy of the control state, so that its next status lacks the report.
  const auto evaluate = [this, found](const Survey&) -> Response {
    return {{200, json::serialize(json::object{{"acknowledged", *found}})},
            unacknowledged_recoveries(*topology_->control).empty()};
  };
  control_->writer()->change(
      edit, request.deadline_ns,
      [this, evaluate, deadline_ns = request.deadline_ns, done = std::move(done)](KvCode code) {
        if (code == KvCode::ok && timer_) return enqueue(evaluate, deadline_ns, done);
        done(recovery_interrupted("the control group did not confirm the change in time"));
      });
}

void Recovery::enqueue(Evaluate evaluate, uint64_t deadline_ns, Done done) {
  pending_.push_back({std::move(evaluate),
                      deadline_ns,
                      std::move(done),
                      {recovery_interrupted("the surviving nodes did not respond in time")}});
  timer_->arm(loop_->now_ns());
}

void Recovery::run() noexcept {
  respond();
  // Orders are sent even if their request has timed out, so short timeouts still make progress.
  if (pending_.empty() && orders_.empty()) return;
  timer_->arm(loop_->now_ns() + kSurveyPauseNs);
  if (surveyor_.busy()) return;
  for (Pending& each : pending_) each.surveyed = true;
  surveyor_.survey(std::exchange(orders_, {}), [this](const Survey& survey) { surveyed(survey); });
}

void Recovery::surveyed(const Survey& survey) {
  for (Pending& each : pending_) {
    if (each.surveyed) each.response = each.evaluate(survey);
  }
  respond();
}

void Recovery::respond() {
  for (auto each = pending_.begin(); each != pending_.end();) {
    if (each->response.final || each->deadline_ns <= loop_->now_ns()) {
      each->done(std::move(each->response.document));
      each = pending_.erase(each);
    } else {
      ++each;
    }
  }
}

void Recovery::stop(Stopped stopped) {
  timer_ = {};
  surveyor_.stop();
  for (const Pending& each : std::exchange(pending_, {})) {
    each.done(recovery_interrupted("this node is stopping"));
  }
  stopped();
}

}  // namespace grey::kv
