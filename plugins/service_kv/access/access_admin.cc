#include "access/access_admin.h"

#include <algorithm>
#include <boost/json.hpp>
#include <optional>
#include <utility>

#include "access/rule_documents.h"
#include "access/secrets.h"
#include "cluster/change_failure.h"
#include "cluster/previews.h"
#include "cluster/verb_fields.h"

namespace grey::kv {
namespace {

constexpr uint64_t kRefreshNs = 1'500'000'000;  // for the members to load a change
constexpr char kRulesStored = 1;
constexpr std::string_view kCreateToken = "access/tokens/create";
constexpr std::string_view kRotateToken = "access/tokens/rotate";

bool requires_mtls(ConfigView* config) {
  const char* plaintext = config->text("security.tls.plaintext");
  return config->boolean("security.tls.enabled", false) &&
         config->boolean("security.mtls.enabled", false) &&
         (!plaintext || std::string_view(plaintext) != "accept");
}

Document edit_error_document(const EditError& error) {
  const std::map<uint32_t, const char*> codes = {
      {400, "bad_request"}, {403, "forbidden"}, {404, "not_found"},      {409, "unsafe"},
      {413, "too_large"},   {500, "internal"},  {501, "not_implemented"}};
  return error_document(error.http_status, codes.at(error.http_status), error.message, false);
}

// The advice for a change whose outcome is unknown.
const char* unconfirmed_message(std::string_view action) {
  if (action == kCreateToken) {
    return "the control group did not confirm the token in time; revoke it if it is listed, "
           "then retry";
  }
  if (action == kRotateToken) {
    return "the control group did not confirm the rotation in time; repeat it, because the "
           "current secret may stop working when the overlap ends";
  }
  return kChangeIsRepeatable;
}

// The control state may have lost changes; see RuleSync::write_back().
AccessRules stored_rules(const ControlState& state, const AccessRules& local) {
  const auto record = state.others.find(kAccessRecordKey);
  if (record == state.others.end()) return local;
  AccessRules rules;
  const Status status = decode_access_rules(view_of(record->second), &rules);
  if (!status.ok()) throw EditError{500, describe(status)};
  return rules.generation >= local.generation ? rules : local;
}

Async<> refresh_rules_for(PeerCaller caller, PeerRpc* rpc, RuleSync* sync, RuleStore* store) {
  Awaited<bool> refreshed;
  sync->refresh(refreshed.callback());
  const bool confirmed = co_await refreshed;
  const bool saved = co_await store->saved();
  rpc->reply(caller, MessageType::rules_reply,
             std::string(1, confirmed && saved ? kRulesStored : '\0'));
}

}  // namespace

struct AccessAdmin::Change {
  explicit Change(const VerbRequest& given)
      : request{std::string(action_name(given.name)), given.body, given.deadline_ns, given.client},
        previews(is_preview(given)) {}

  const VerbRequest request;
  const bool previews;
  const uint32_t level = request.name == kRotateToken ? kTokenRotationLevel : kAccessLevel;
  ControlChange progress{level};
  RuleEdit edit;
  std::string secret;  // of a new or rotated token
  // Of the latest attempt.
  bool differs = false;
  std::optional<EditError> error;
  AccessRules result;
  bool ends_plaintext = false;
};

AccessAdmin::AccessAdmin(RouterShared* shared, Control* control, const ActivePolicy* active,
                         RuleSync* sync, RuleStore* store)
    : JobComponent(shared->host->loop(0)),
      host_(shared->host),
      control_(control),
      active_(active),
      mtls_(requires_mtls(host_->config())),
      rpc_(shared->rpc) {
  rpc_->serve(MessageType::rules_request, [this, sync, store](PeerCaller caller, ByteView body) {
    if (body.size != 0) return false;
    scope_.spawn(refresh_rules_for(caller, rpc_, sync, store));
    return true;
  });
}

void AccessAdmin::add_actions(AdminTable* actions) {
  const auto change = [this](const VerbRequest& request, const Respond& respond) {
    scope_.spawn(change_rules(request), respond);
  };
  for (const char* name : {"access/enable", "access/disable", "access/roles/set",
                           "access/roles/delete", "access/tokens/create", "access/tokens/rotate",
                           "access/tokens/revoke", "access/grants/add", "access/grants/revoke"}) {
    actions->insert({name, {KvPermission::admin, AdminKind::change, change}});
    add_preview(actions, name);
  }
  add_reports(actions);
}

void AccessAdmin::add_reports(AdminTable* actions) {
  const auto add = [this, actions](const char* name, KvPermission permission, auto describe) {
    const auto run = [this, describe](const VerbRequest&, const Respond& respond) {
      respond({200, boost::json::serialize(describe(active_->get()->rules()))});
    };
    actions->insert({name, {permission, AdminKind::report, run}});
  };
  add("access/status", KvPermission::cluster_read, [this](const AccessRules& rules) {
    boost::json::object out = status_json(rules, active_->is_confirmed(host_->loop(0)->now_ns()));
    out["warnings"] = boost::json::value_from(rule_warnings(rules, mtls_));
    return out;
  });
  add("access/roles/list", KvPermission::admin, roles_json);
  add("access/grants/list", KvPermission::admin, grants_json);
  add("access/tokens/list", KvPermission::admin,
      [this](const AccessRules& rules) { return tokens_json(rules, now_ms()); });
  // Reports invalid credentials in every mode, so that they can be tested before they are needed.
  const auto whoami = [this](const VerbRequest& request, const Respond& respond) {
    const std::shared_ptr<const Policy> policy = active_->get();
    const Principal principal = policy->authenticate(*request.client, now_ms());
    if (principal.rejection)
      return respond(error_document(401, "unauthenticated", principal.rejection, false));
    respond({200, boost::json::serialize(whoami_json(principal, policy->rules().mode))});
  };
  actions->insert({"access/whoami", {KvPermission::connect, AdminKind::report, whoami}});
}

void AccessAdmin::set_topology(const std::shared_ptr<const Topology>& topology) {
  const Member* own = topology->control->member(topology->own_number);
  if (!own || own->belongs()) topology_ = topology;
}

Async<Document> AccessAdmin::change_rules(VerbRequest request) {
  Change change(request);
  const std::string& name = change.request.name;
  const bool has_own_secret = !text_at(fields_of(request.body), "secret_sha256").empty();
  if ((name == kCreateToken && !has_own_secret) || name == kRotateToken) {
    change.secret = make_secret();
    if (change.secret.empty()) {
      co_return error_document(500, "internal", "no random bytes are available", false);
    }
  }
  try {
    change.edit = parse_rule_edit(name, request.body, {sha256(change.secret), now_ms()});
  } catch (const EditError& error) {
    co_return edit_error_document(error);
  }

  const auto apply = [&](ControlState* state) { return edit(&change, state); };
  const auto is_member = [this] { return topology_ != nullptr; };
  ChangeOutcome outcome = co_await change.progress.write(&scope_, control_->writer(), apply,
                                                         request.deadline_ns, is_member);
  const std::shared_ptr<const Topology> topology = topology_;
  if (outcome == ChangeOutcome::confirmed && !topology)
    outcome = change.progress.outcome(KvCode::starting);
  if (outcome != ChangeOutcome::confirmed)
    co_return change_failure(outcome, unconfirmed_message(name));
  if (change.error) co_return edit_error_document(*change.error);

  std::set<uint32_t> refreshed;
  const auto accept = [&refreshed](uint32_t node, ByteView reply) {
    if (text_of(rpc_body(reply)) == std::string(1, kRulesStored)) refreshed.insert(node);
    return true;
  };
  if (!change.previews) {
    const uint64_t deadline_ns = std::min(request.deadline_ns, scope_.now_ns() + kRefreshNs);
    co_await rpc_->ask_members(&scope_, topology->member_numbers(),
                               rpc_head(MessageType::rules_request), deadline_ns, accept);
  }
  co_return result_of(change, *topology, refreshed);
}

bool AccessAdmin::edit(Change* change, ControlState* state) const {
  change->error.reset();
  const bool rotates = change->request.name == kRotateToken;
  const bool proposed = change->progress.proposed();
  try {
    if (state->cluster.level < change->level) {
      throw EditError{501, std::string(rotates ? "token rotation" : "access control") +
                               " requires feature level " + std::to_string(change->level) +
                               "; upgrade all nodes, then run greyctl cluster finalize"};
    }
    const std::shared_ptr<const Policy> local = active_->get();
    const AccessRules before = stored_rules(*state, local->rules());
    change->result = before;
    change->edit(&change->result);
    // An earlier attempt has succeeded, and may have replaced the client's own secret.
    if (rotates && proposed && change->result == before) return false;
    if (before.allow_plaintext && !change->result.allow_plaintext) change->ends_plaintext = true;
    check_rule_change({before, local->operators()}, {change->result, local->operators()},
                      *change->request.client, change->request.name == "access/enable", now_ms());
    if (change->result == before) return false;
    drop_ended_overlaps(&change->result, now_ms());
    ++change->result.generation;
    std::string record = encode_access_rules(change->result);
    if (record.size() > kMaxAccessRulesBytes) {
      throw EditError{
          413, "the access rules would exceed 512 KiB; revoke unused tokens or delete roles"};
    }
    change->differs = true;
    if (change->previews) return false;
    state->others[kAccessRecordKey] = std::move(record);
    return true;
  } catch (const EditError& error) {
    // An earlier attempt may have made the removal without a response.
    if (!proposed || rotates || error.http_status != 404) change->error = error;
    return false;
  }
}

Document AccessAdmin::result_of(const Change& change, const Topology& topology,
                                const std::set<uint32_t>& refreshed) const {
  const std::string& name = change.request.name;
  boost::json::object out;
  std::vector<std::string> warnings;
  if (name == "access/enable" || name == "access/disable") {
    out = status_json(change.result, true);
    warnings = rule_warnings(change.result, mtls_);
    if (change.ends_plaintext)
      warnings.emplace_back(
          "tokens are no longer accepted over unencrypted connections; to keep them, repeat with "
          "--allow-plaintext");
  } else if (name == "access/roles/set") {
    warnings =
        role_warnings(change.result.roles.at(text_at(fields_of(change.request.body), "name")));
  } else if (name == kCreateToken || name == kRotateToken) {
    const std::string token = text_at(fields_of(change.request.body), "name");
    out = token_json(token, change.result.tokens.at(token), now_ms());
    if (!change.secret.empty()) out["secret"] = change.secret;
  }
  if (change.previews) return preview_document(change.differs, warnings);
  out["changed"] = change.progress.proposed();
  for (const Member* member : topology.members) {
    if (refreshed.contains(member->number)) continue;
    warnings.push_back(member->node_id +
                       " has not confirmed the change; it keeps its previous rules until it "
                       "reaches the control group");
  }
  out["warnings"] = boost::json::value_from(warnings);
  return {200, boost::json::serialize(out)};
}

}  // namespace grey::kv
