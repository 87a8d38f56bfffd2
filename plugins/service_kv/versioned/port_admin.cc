#include "versioned/port_admin.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "admin/json_fields.h"
#include "cluster/document_values.h"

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
    return level_unavailable(state, kKeyspacePortLevel, "the ports of keyspaces require");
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

}  // namespace

struct PortAdmin::Survey {
  explicit Survey(ClusterView gathered) : view(std::move(gathered)), listeners(view) {}

  const ClusterView view;
  const ListenerSurvey listeners;
};

PortAdmin::PortAdmin(Router* router, const HistoryLimit* history, Control* control,
                     Gatherer* gatherer, PortBoard* board)
    : JobComponent(router->own_loop()),
      router_(router),
      history_(history),
      control_(control),
      gatherer_(gatherer),
      board_(board) {}

void PortAdmin::add_actions(ActionDispatcher* actions) {
  actions->serve<action::ListKeyspaces>(&scope_, std::bind_front(&PortAdmin::list, this));
  actions->serve<action::CreateKeyspace>(&scope_,
                                         std::bind_front(&PortAdmin::decide_creation, this));
  actions->serve<action::DeleteKeyspace>(&scope_,
                                         std::bind_front(&PortAdmin::decide_deletion, this));
}

uint16_t PortAdmin::port_of(const std::string& keyspace) const {
  const auto port = ports_.find(keyspace);
  return port == ports_.end() ? 0 : port->second;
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
  (*keyspace)["port"] = known(port_of(name));
  if (survey) (*keyspace)["listeners"] = survey->listeners.listeners_of(name);
}

Async<Document> PortAdmin::list(const action::ListKeyspaces& /*arguments*/,
                                const ActionCall& call) {
  std::map<std::string, boost::json::object> keyspaces;
  const auto error =
      co_await list_keyspaces_of_cluster(router_, history_, call.deadline_ns(), &keyspaces);
  if (error) co_return *error;
  const auto survey = co_await survey_members();
  boost::json::object result;
  boost::json::array& listed = result["keyspaces"].emplace_array();
  for (auto& [name, keyspace] : keyspaces) {
    describe(survey.get(), &keyspace);
    listed.push_back(std::move(keyspace));
  }
  co_return json_document(result);
}

Async<std::optional<Document>> PortAdmin::read_state(const KeyspaceAction& keyspace,
                                                     std::string* state) {
  std::map<std::string, boost::json::object> keyspaces;
  const auto error =
      co_await list_keyspaces_of_cluster(router_, history_, keyspace.deadline_ns, &keyspaces);
  *state = text_at(keyspaces[keyspace.name], "state");
  co_return error;
}

Async<HandlerResult> PortAdmin::decide_creation(const action::CreateKeyspace& arguments,
                                                const ActionCall& call) {
  const KeyspaceAction keyspace{router_, history_, call.deadline_ns(), arguments.name};
  if (const auto refusal = keyspace.refusal()) co_return *refusal;
  const auto port = static_cast<uint16_t>(arguments.port.value_or(0));
  if (arguments.port) {
    if (*arguments.port < 1 || *arguments.port > UINT16_MAX) {
      co_return bad_request(R"("port" must be an integer from 1 to 65535)");
    }
    // First, because a refused port must not leave a new keyspace behind.
    const auto refusal = co_await check_port(keyspace, port);
    if (refusal) co_return *refusal;
  }
  PlannedChange change;
  change.finish = [this, keyspace, port](bool) { return create(keyspace, port); };
  if (call.is_dry_run) {  // otherwise the shard makes these checks
    std::string state;
    const auto error = co_await read_state(keyspace, &state);
    if (error) co_return *error;
    if (state == "deleting")
      co_return unsafe("the keyspace " + keyspace.name + " is being deleted");
    change.would_change = state.empty() || (port != 0 && port != port_of(keyspace.name));
  }
  co_return change;
}

Async<HandlerResult> PortAdmin::decide_deletion(const action::DeleteKeyspace& arguments,
                                                const ActionCall& call) {
  const KeyspaceAction keyspace{router_, history_, call.deadline_ns(), arguments.name};
  if (const auto refusal = keyspace.refusal()) co_return *refusal;
  if (call.is_dry_run) {  // otherwise the shard makes this check
    std::string state;
    const auto error = co_await read_state(keyspace, &state);
    if (error) co_return *error;
    if (state.empty() && port_of(keyspace.name) == 0) {
      co_return error_document(KvCode::not_found, "no such keyspace: " + keyspace.name);
    }
  }
  PlannedChange change;
  change.finish = [this, keyspace](bool) { return erase(keyspace); };
  co_return change;
}

Async<Document> PortAdmin::create(const KeyspaceAction& keyspace, uint16_t port) {
  boost::json::object result;
  const auto error = co_await create_named_keyspace(keyspace, &result);
  if (error) co_return *error;
  if (port != 0) co_return co_await assign_port(keyspace, port, std::move(result));
  const auto survey = co_await survey_members();
  describe(survey.get(), &result);
  result["changed"] = flag_at(result, "created");
  co_return json_document(result);
}

Async<std::optional<Document>> PortAdmin::check_port(const KeyspaceAction& keyspace,
                                                     uint16_t port) {
  if (!is_serving()) co_return not_serving();

  std::optional<Document> refusal;
  const auto check = [&](ControlState* state) {
    refusal = port_refusal(*state, keyspace.name, port);
    return false;
  };
  const KvCode code = co_await control_->writer()->change(check, keyspace.deadline_ns);
  if (code != KvCode::ok) co_return change_failure(ChangeOutcome::no_quorum);
  if (refusal) co_return refusal;

  const auto survey = co_await survey_members();
  if (!survey) co_return not_serving();
  const std::string use = survey->listeners.other_use_of(port, keyspace.name);
  if (!use.empty()) co_return unsafe(port_taken(port, use));
  co_return std::nullopt;
}

Async<Document> PortAdmin::assign_port(const KeyspaceAction& keyspace, uint16_t port,
                                       boost::json::object result) {
  std::optional<Document> refusal;  // by the latest control state
  bool has_proposed = false;        // in any attempt
  const auto edit = [&](ControlState* state) {
    refusal = port_refusal(*state, keyspace.name, port);
    if (refusal) return false;
    std::string& record = state->others[port_record_key(keyspace.name)];
    if (port_in(record) == port) return false;
    if (!record.empty()) result["previous_port"] = port_in(record);
    record = std::to_string(port);
    has_proposed = true;
    return true;
  };
  KvCode code = KvCode::starting;
  if (is_serving()) code = co_await control_->writer()->change(edit, keyspace.deadline_ns);
  if (code != KvCode::ok) {
    co_return change_failure(ChangeOutcome::unknown,
                             "the keyspace exists, but the control group did not "
                             "confirm its port in time; it is safe to retry");
  }
  if (refusal) co_return *refusal;
  result["changed"] = has_proposed || flag_at(result, "created");
  result["port"] = port;
  co_return co_await await_members(keyspace, port, std::move(result));
}

Async<Document> PortAdmin::erase(const KeyspaceAction& keyspace) {
  boost::json::object result;
  const auto error = co_await delete_named_keyspace(keyspace, &result);
  // A missing keyspace can have a port, if an earlier deletion has ended between its two steps.
  if (error && error->http_status != 404) co_return *error;
  bool has_proposed = false;  // in any attempt
  const auto release_port = [&](ControlState* state) {
    const bool had_port = state->others.erase(port_record_key(keyspace.name)) != 0;
    has_proposed = has_proposed || had_port;
    return had_port;
  };
  // Deleting a keyspace without a port does not need the control group.
  const bool knows_port = ports_.contains(keyspace.name);
  uint64_t deadline_ns = keyspace.deadline_ns;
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
  if (!has_proposed) co_return error.value_or(json_document(result));
  if (error) result["done"] = true;
  co_return co_await await_members(keyspace, 0, std::move(result));
}

Async<Document> PortAdmin::await_members(const KeyspaceAction& keyspace, uint16_t port,
                                         boost::json::object result) {
  const uint64_t until_ns = scope_.now_ns() + kPortSettlingNs;
  auto survey = co_await survey_members();
  while (survey && !survey->listeners.has_settled(keyspace.name, port)) {
    const uint64_t next_ns = scope_.now_ns() + kPortSurveyPauseNs;
    if (next_ns >= until_ns || next_ns + kLongestPortSurveyNs >= keyspace.deadline_ns) break;
    co_await scope_.sleep_until(next_ns);
    survey = co_await survey_members();
  }
  if (survey && port != 0) {
    result["listeners"] = survey->listeners.listeners_of(keyspace.name);
    result["missing_nodes"] = survey->listeners.missing_nodes(keyspace.name, port);
  }
  co_return Document{200, boost::json::serialize(result)};
}

}  // namespace grey::kv
