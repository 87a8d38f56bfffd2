#include "versioned/port_admin.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "cluster/change_failure.h"
#include "cluster/document_values.h"
#include "cluster/previews.h"
#include "cluster/verb_fields.h"
#include "grey/common/keyspace_names.h"

namespace grey::kv {
namespace {

constexpr uint64_t kPortSurveyPauseNs = 50'000'000;
// A member that is cut off from the control group never follows.
constexpr uint64_t kPortSettlingNs = 3'000'000'000;
constexpr uint64_t kLongestPortSurveyNs = 700'000'000;
constexpr uint64_t kPortLookupNs = 1'000'000'000;

std::string port_taken(uint16_t port, const std::string& use) {
  return "port " + std::to_string(port) + " is used by " + use + "; choose another port";
}

std::optional<Document> port_refusal(const ControlState& state, const std::string& keyspace,
                                     uint16_t port) {
  if (state.cluster.level < kKeyspacePortLevel) {
    return level_unavailable(state, kKeyspacePortLevel, "the ports of keyspaces");
  }
  const KeyspacePorts ports = keyspace_ports_of(state);
  for (const auto& [other, taken] : ports) {
    if (taken == port && other != keyspace) {
      return unsafe(port_taken(port, "the keyspace " + other) + ", or delete that keyspace");
    }
  }
  if (ports.size() < kMaxKeyspacePorts || ports.contains(keyspace)) return std::nullopt;
  return error_document(413, "too_large",
                        "at most " + std::to_string(kMaxKeyspacePorts) +
                            " keyspaces may have a port; delete one first",
                        false);
}

Document preview_keyspace_change(const VerbRequest& request, const Document& listing,
                                 uint16_t current_port) {
  boost::json::object fields = fields_of(request.body);
  const std::string name = text_at(fields, "name");
  if (!is_keyspace_name(name)) return error_document(400, "bad_request", kKeyspaceNameRule, false);
  const boost::json::object listed = fields_of(listing.json);
  std::string state;
  for (const boost::json::value& each : listed.at("keyspaces").as_array()) {
    if (text_at(each.as_object(), "name") == name) state = text_at(each.as_object(), "state");
  }
  if (action_name(request.name) == "keyspaces/delete") {
    if (!state.empty() || current_port != 0) return preview_document(true);
    return error_document(404, "not_found", "no such keyspace: " + name, false);
  }
  if (state == "deleting") return unsafe("the keyspace " + name + " is being deleted");
  const boost::json::value& port = fields["port"];
  return preview_document(state.empty() || (!port.is_null() && port != current_port));
}

}  // namespace

struct PortAdmin::Action {
  Async<Document> run_base() const {
    Awaited<Document> response;
    base(request, response.callback());
    co_return co_await response;
  }

  decltype(AdminOperation::run) base;  // the action that this one extends
  VerbRequest request;
  std::string keyspace;
  uint16_t port = 0;  // that the keyspace is to have; 0: none
};

struct PortAdmin::Survey {
  explicit Survey(ClusterView gathered) : view(std::move(gathered)), listeners(view) {}

  const ClusterView view;
  const ListenerSurvey listeners;
};

PortAdmin::PortAdmin(Loop* loop, Control* control, Gatherer* gatherer, PortBoard* board)
    : JobComponent(loop), control_(control), gatherer_(gatherer), board_(board) {}

void PortAdmin::extend_actions(AdminTable* actions) {
  const auto extended = [this, actions](const char* name, auto job) {
    return [this, job, base = actions->at(name).run](const VerbRequest& request,
                                                     const AdminOperation::Respond& respond) {
      Action action{base, request, text_at(fields_of(request.body), "name")};
      scope_.spawn((this->*job)(std::move(action)), respond);
    };
  };
  add_preview(actions, "keyspaces/delete", extended("keyspaces/list", &PortAdmin::preview));
  add_preview(actions, "keyspaces/create", extended("keyspaces/list", &PortAdmin::preview));
  actions->at("keyspaces/list").run = extended("keyspaces/list", &PortAdmin::list);
  actions->at("keyspaces/create").run = extended("keyspaces/create", &PortAdmin::create);
  actions->at("keyspaces/delete").run = extended("keyspaces/delete", &PortAdmin::erase);
}

void PortAdmin::set_topology(const std::shared_ptr<const Topology>& topology) {
  const Member* own = topology->control->member(topology->own_number);
  if (own && !own->belongs()) return;
  topology_ = topology;
  ports_ = keyspace_ports_of(*topology->control);
  board_->set_ports(ports_);
}

Async<std::unique_ptr<PortAdmin::Survey>> PortAdmin::survey_members() {
  if (!is_serving()) co_return nullptr;
  const Gatherer::View view = co_await gatherer_->gather_anew();
  if (!is_serving() || !view->topology) co_return nullptr;
  co_return std::make_unique<Survey>(*view);
}

void PortAdmin::describe(const Survey* survey, boost::json::object* keyspace) const {
  const std::string name = text_at(*keyspace, "name");
  const auto port = ports_.find(name);
  (*keyspace)["port"] = known(port == ports_.end() ? 0 : port->second);
  if (survey) (*keyspace)["listeners"] = survey->listeners.listeners_of(name);
}

Async<Document> PortAdmin::list(Action action) {
  Document listing = co_await action.run_base();
  if (listing.http_status != 200) co_return listing;
  const auto survey = co_await survey_members();
  boost::json::object result = fields_of(listing.json);
  for (boost::json::value& each : result.at("keyspaces").as_array()) {
    describe(survey.get(), &each.as_object());
  }
  co_return Document{200, boost::json::serialize(result)};
}

// Its base action lists the keyspaces.
Async<Document> PortAdmin::preview(Action action) {
  if (action_name(action.request.name) == "keyspaces/create") {
    const std::optional<Document> refusal = co_await check_port(&action);
    if (refusal) co_return *refusal;
  }
  Document listing = co_await action.run_base();
  if (listing.http_status != 200) co_return listing;
  const auto port = ports_.find(action.keyspace);
  co_return preview_keyspace_change(action.request, listing,
                                    port == ports_.end() ? 0 : port->second);
}

Async<Document> PortAdmin::create(Action action) {
  // First, because a refused port must not leave a new keyspace behind.
  const std::optional<Document> refusal = co_await check_port(&action);
  if (refusal) co_return *refusal;
  Document creation = co_await action.run_base();
  if (creation.http_status != 200) co_return creation;
  boost::json::object result = fields_of(creation.json);
  if (action.port != 0) co_return co_await assign_port(action, std::move(result));
  const auto survey = co_await survey_members();
  describe(survey.get(), &result);
  result["changed"] = flag_at(result, "created");
  co_return Document{200, boost::json::serialize(result)};
}

// Sets the action's port, if the request has one. Returns why it is refused.
Async<std::optional<Document>> PortAdmin::check_port(Action* action) {
  const boost::json::object fields = fields_of(action->request.body);
  const boost::json::value* port = fields.if_contains("port");
  if (!port || port->is_null() || !is_keyspace_name(action->keyspace)) co_return std::nullopt;
  if (!port->is_int64() || port->get_int64() < 1 || port->get_int64() > UINT16_MAX) {
    co_return error_document(400, "bad_request", R"("port" must be an integer from 1 to 65535)",
                             false);
  }
  action->port = static_cast<uint16_t>(port->get_int64());
  if (!is_serving()) co_return change_failure(ChangeOutcome::not_serving);

  std::optional<Document> refusal;
  const auto check = [&](ControlState* state) {
    refusal = port_refusal(*state, action->keyspace, action->port);
    return false;
  };
  const KvCode code = co_await control_->writer()->change(check, action->request.deadline_ns);
  if (code != KvCode::ok) co_return change_failure(ChangeOutcome::no_quorum);
  if (refusal) co_return refusal;

  const auto survey = co_await survey_members();
  if (!survey) co_return change_failure(ChangeOutcome::not_serving);
  const std::string use = survey->listeners.other_use_of(action->port, action->keyspace);
  if (!use.empty()) co_return unsafe(port_taken(action->port, use));
  co_return std::nullopt;
}

Async<Document> PortAdmin::assign_port(const Action& action, boost::json::object result) {
  std::optional<Document> refusal;  // by the latest control state
  bool has_proposed = false;        // in any attempt
  const auto edit = [&](ControlState* state) {
    refusal = port_refusal(*state, action.keyspace, action.port);
    if (refusal) return false;
    std::string& record = state->others[port_record_key(action.keyspace)];
    if (port_in(record) == action.port) return false;
    if (!record.empty()) result["previous_port"] = port_in(record);
    record = std::to_string(action.port);
    has_proposed = true;
    return true;
  };
  KvCode code = KvCode::starting;
  if (is_serving()) code = co_await control_->writer()->change(edit, action.request.deadline_ns);
  if (code != KvCode::ok) {
    co_return change_failure(ChangeOutcome::unknown,
                             "the keyspace exists, but the control group did not "
                             "confirm its port in time; it is safe to retry");
  }
  if (refusal) co_return *refusal;
  result["changed"] = has_proposed || flag_at(result, "created");
  result["port"] = action.port;
  co_return co_await await_members(action, std::move(result));
}

Async<Document> PortAdmin::erase(Action action) {
  Document deletion = co_await action.run_base();
  // A missing keyspace can have a port, if an earlier deletion has ended between its two steps.
  if (deletion.http_status != 200 && deletion.http_status != 404) co_return deletion;
  bool has_proposed = false;  // in any attempt
  const auto release_port = [&](ControlState* state) {
    const bool had_port = state->others.erase(port_record_key(action.keyspace)) != 0;
    has_proposed = has_proposed || had_port;
    return had_port;
  };
  // Deleting a keyspace without a port does not need the control group.
  const bool knows_port = ports_.contains(action.keyspace);
  uint64_t deadline_ns = action.request.deadline_ns;
  if (!knows_port) deadline_ns = std::min(deadline_ns, scope_.now_ns() + kPortLookupNs);
  KvCode code = KvCode::starting;
  if (is_serving() && topology_->control->cluster.level >= kKeyspacePortLevel) {
    code = co_await control_->writer()->change(release_port, deadline_ns);
  }
  if (code != KvCode::ok && (knows_port || has_proposed)) {
    co_return change_failure(ChangeOutcome::unknown,
                             "the keyspace is deleted, but the control group did "
                             "not release its port in time; delete it again");
  }
  if (!has_proposed) co_return deletion;
  if (deletion.http_status == 404) deletion.json = R"({"done":true})";
  co_return co_await await_members(action, fields_of(deletion.json));
}

Async<Document> PortAdmin::await_members(const Action& action, boost::json::object result) {
  const uint64_t until_ns = scope_.now_ns() + kPortSettlingNs;
  auto survey = co_await survey_members();
  while (survey && !survey->listeners.has_settled(action.keyspace, action.port)) {
    const uint64_t next_ns = scope_.now_ns() + kPortSurveyPauseNs;
    if (next_ns >= until_ns || next_ns + kLongestPortSurveyNs >= action.request.deadline_ns) break;
    co_await scope_.sleep_until(next_ns);
    survey = co_await survey_members();
  }
  if (survey && action.port != 0) {
    result["listeners"] = survey->listeners.listeners_of(action.keyspace);
    result["missing_nodes"] = survey->listeners.missing_nodes(action.keyspace, action.port);
  }
  co_return Document{200, boost::json::serialize(result)};
}

}  // namespace grey::kv
