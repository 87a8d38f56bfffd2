#include "versioned/port_admin.h"

#include <algorithm>
#include <optional>
#include <utility>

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

Document port_admin_unavailable() {
  return error_document(503, "starting", "this node is not serving as a member", true);
}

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
  // Runs the action that this one extends, and continues unless that has failed.
  void run_base(std::function<void()> next) {
    base(request, [this, next = std::move(next)](Document document) {
      if (document.http_status != 200) return respond(std::move(document));
      result = fields_of(document.json);
      next();
    });
  }
  void succeed() const { respond({200, boost::json::serialize(result)}); }

  decltype(AdminOperation::run) base;
  VerbRequest request;
  AdminOperation::Respond respond;
  std::string keyspace;
  uint16_t port = 0;  // that the keyspace is to have; 0: none
  boost::json::object result = {};
  std::optional<Document> refusal = {};  // by the latest control state
  bool has_proposed = false;             // in any attempt
  uint64_t awaits_until_ns = 0;
};

PortAdmin::PortAdmin(Loop* loop, Control* control, Gatherer* gatherer, PortBoard* board)
    : loop_(loop),
      control_(control),
      gatherer_(gatherer),
      board_(board),
      timer_(Ref<Timer>::adopt(loop->make_timer(this))) {}

void PortAdmin::extend_actions(AdminTable* actions) {
  const auto extend = [this, actions](const char* name, void (PortAdmin::*step)(const ActionPtr&)) {
    AdminOperation& operation = actions->at(name);
    operation.run = [this, step, base = std::move(operation.run)](
                        const VerbRequest& request, const AdminOperation::Respond& respond) {
      (this->*step)(std::make_shared<Action>(
          Action{base, request, respond, text_at(fields_of(request.body), "name")}));
    };
  };
  add_previews(actions);
  extend("keyspaces/list", &PortAdmin::list);
  extend("keyspaces/create", &PortAdmin::create);
  extend("keyspaces/delete", &PortAdmin::erase);
}

void PortAdmin::add_previews(AdminTable* actions) {
  using Respond = AdminOperation::Respond;
  const auto check = [this, list = actions->at("keyspaces/list").run](const VerbRequest& request,
                                                                      const Respond& respond) {
    list(request, [this, request, respond](const Document& listing) {
      if (listing.http_status != 200) return respond(listing);
      const auto port = ports_.find(text_at(fields_of(request.body), "name"));
      respond(preview_keyspace_change(request, listing, port == ports_.end() ? 0 : port->second));
    });
  };
  add_preview(actions, "keyspaces/delete", check);
  add_preview(actions, "keyspaces/create",
              [this, check](const VerbRequest& request, const Respond& respond) {
                // Responds in place of the first step that writes, after the checks of the port.
                const auto finish = [check, respond](const VerbRequest& same,
                                                     const Respond& /*next*/) {
                  check(same, respond);
                };
                create(std::make_shared<Action>(
                    Action{finish, request, respond, text_at(fields_of(request.body), "name")}));
              });
}

void PortAdmin::set_topology(const std::shared_ptr<const Topology>& topology) {
  const Member* own = topology->control->member(topology->own_number);
  if (own && !own->belongs()) return;
  topology_ = topology;
  ports_ = keyspace_ports_of(*topology->control);
  board_->set_ports(ports_);
}

void PortAdmin::survey(Surveyed done) {
  if (!is_serving()) return done(nullptr);
  gatherer_->gather_anew([this, done = std::move(done)](const ClusterView& view) {
    if (!is_serving() || !view.topology) return done(nullptr);
    const ListenerSurvey listeners(view);
    done(&listeners);
  });
}

void PortAdmin::describe(const ListenerSurvey* listeners, boost::json::object* keyspace) const {
  const std::string name = text_at(*keyspace, "name");
  const auto port = ports_.find(name);
  (*keyspace)["port"] = known(port == ports_.end() ? 0 : port->second);
  if (listeners) (*keyspace)["listeners"] = listeners->listeners_of(name);
}

void PortAdmin::list(const ActionPtr& action) {
  action->run_base([this, action] {
    survey([this, action](const ListenerSurvey* listeners) {
      for (boost::json::value& each : action->result.at("keyspaces").as_array()) {
        describe(listeners, &each.as_object());
      }
      action->succeed();
    });
  });
}

void PortAdmin::create(const ActionPtr& action) {
  const boost::json::object fields = fields_of(action->request.body);
  const boost::json::value* port = fields.if_contains("port");
  if (port && !port->is_null() && is_keyspace_name(action->keyspace)) {
    if (!port->is_int64() || port->get_int64() < 1 || port->get_int64() > UINT16_MAX) {
      return action->respond(error_document(400, "bad_request",
                                            R"("port" must be an integer from 1 to 65535)", false));
    }
    action->port = static_cast<uint16_t>(port->get_int64());
    return check_port(action);
  }
  action->run_base([this, action] {
    survey([this, action](const ListenerSurvey* listeners) {
      describe(listeners, &action->result);
      action->result["changed"] = flag_at(action->result, "created");
      action->succeed();
    });
  });
}

// A refused port must not leave a new keyspace behind.
void PortAdmin::check_port(const ActionPtr& action) {
  if (!is_serving()) return action->respond(port_admin_unavailable());
  const auto check = [action](ControlState* state) {
    action->refusal = port_refusal(*state, action->keyspace, action->port);
    return false;
  };
  control_->writer()->change(check, action->request.deadline_ns, [this, action](KvCode code) {
    if (code != KvCode::ok) {
      return action->respond(nobody_leads("the control group has no leader with a quorum"));
    }
    action->refusal ? action->respond(*action->refusal) : create_with_port(action);
  });
}

void PortAdmin::create_with_port(const ActionPtr& action) {
  survey([this, action](const ListenerSurvey* listeners) {
    if (!listeners) return action->respond(port_admin_unavailable());
    const std::string use = listeners->other_use_of(action->port, action->keyspace);
    if (!use.empty()) return action->respond(unsafe(port_taken(action->port, use)));
    action->run_base([this, action] { assign_port(action); });
  });
}

void PortAdmin::assign_port(const ActionPtr& action) {
  const auto edit = [action](ControlState* state) {
    action->refusal = port_refusal(*state, action->keyspace, action->port);
    if (action->refusal) return false;
    std::string& record = state->others[port_record_key(action->keyspace)];
    if (port_in(record) == action->port) return false;
    if (!record.empty()) action->result["previous_port"] = port_in(record);
    record = std::to_string(action->port);
    action->has_proposed = true;
    return true;
  };
  const auto written = [this, action](KvCode code) {
    if (code != KvCode::ok) {
      return action->respond(error_document(504, "unknown_outcome",
                                            "the keyspace exists, but the control group did not "
                                            "confirm its port in time; it is safe to retry",
                                            false));
    }
    if (action->refusal) return action->respond(*action->refusal);
    action->result["changed"] = action->has_proposed || flag_at(action->result, "created");
    action->result["port"] = action->port;
    await_members(action);
  };
  if (!is_serving()) return written(KvCode::starting);
  control_->writer()->change(edit, action->request.deadline_ns, written);
}

// A missing keyspace can have a port, if an earlier deletion has ended between its two steps.
void PortAdmin::erase(const ActionPtr& action) {
  action->base(action->request, [this, action](const Document& deletion) {
    const bool is_gone = deletion.http_status == 200 || deletion.http_status == 404;
    is_gone ? release_port(action, deletion) : action->respond(deletion);
  });
}

void PortAdmin::release_port(const ActionPtr& action, const Document& deletion) {
  const auto edit = [action](ControlState* state) {
    const bool had_port = state->others.erase(port_record_key(action->keyspace)) != 0;
    action->has_proposed = action->has_proposed || had_port;
    return had_port;
  };
  const bool knows_port = ports_.contains(action->keyspace);
  const auto written = [this, action, deletion, knows_port](KvCode code) {
    if (code != KvCode::ok && (knows_port || action->has_proposed)) {
      return action->respond(error_document(504, "unknown_outcome",
                                            "the keyspace is deleted, but the control group did "
                                            "not release its port in time; delete it again",
                                            false));
    }
    if (!action->has_proposed) return action->respond(deletion);
    action->result = deletion.http_status == 200 ? fields_of(deletion.json)
                                                 : boost::json::object{{"done", true}};
    await_members(action);
  };
  if (!is_serving() || topology_->control->cluster.level < kKeyspacePortLevel) {
    return written(KvCode::starting);
  }
  // Deleting a keyspace without a port does not need the control group.
  const uint64_t deadline_ns = action->request.deadline_ns;
  control_->writer()->change(
      edit, knows_port ? deadline_ns : std::min(deadline_ns, loop_->now_ns() + kPortLookupNs),
      written);
}

void PortAdmin::await_members(const ActionPtr& action) {
  if (action->awaits_until_ns == 0) action->awaits_until_ns = loop_->now_ns() + kPortSettlingNs;
  survey([this, action](const ListenerSurvey* listeners) {
    const uint64_t next_ns = loop_->now_ns() + kPortSurveyPauseNs;
    const bool has_time = next_ns < action->awaits_until_ns &&
                          next_ns + kLongestPortSurveyNs < action->request.deadline_ns;
    if (listeners && has_time && !listeners->has_settled(action->keyspace, action->port)) {
      if (awaiting_.empty()) timer_->arm(next_ns);
      return awaiting_.push_back(action);
    }
    if (listeners && action->port != 0) {
      action->result["listeners"] = listeners->listeners_of(action->keyspace);
      action->result["missing_nodes"] = listeners->missing_nodes(action->keyspace, action->port);
    }
    action->succeed();
  });
}

void PortAdmin::run() noexcept {
  for (const ActionPtr& action : std::exchange(awaiting_, {})) await_members(action);
}

void PortAdmin::stop(Stopped stopped) {
  timer_ = {};
  run();
  stopped();
}

}  // namespace grey::kv
