#include "access/access_admin.h"

#include <algorithm>
#include <boost/json.hpp>
#include <set>
#include <utility>

#include "access/rule_documents.h"
#include "access/secrets.h"
#include "cluster/document_values.h"

namespace grey::kv {
namespace {

constexpr uint64_t kRefreshNs = 1'500'000'000;  // for the members to load a change
constexpr char kRulesStored = 1;
constexpr size_t kAuditedNamesBytes = 400;

bool requires_mtls(ConfigView* config) {
  const char* plaintext = config->text("security.tls.plaintext");
  return config->boolean("security.tls.enabled", false) &&
         config->boolean("security.mtls.enabled", false) &&
         (!plaintext || std::string_view(plaintext) != "accept");
}

Document edit_error_document(const EditError& error) {
  return error_document(code_of_http_status(error.http_status), error.message);
}

std::string new_token_secret() {
  std::string secret = make_secret();
  if (secret.empty()) throw EditError{500, "no random bytes are available"};
  return secret;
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
  RuleEdit edit;
  bool sets_mode = false;
  bool enables = false;
  bool rotates = false;
  bool grants_to_external = false;
  std::string role;    // that it sets
  std::string token;   // that it creates or rotates
  std::string secret;  // of that token, unless the client has chosen it
  const char* if_unconfirmed = kChangeIsRepeatable;
  // Of the latest attempt.
  AccessRules result;
  std::vector<std::string> dropped;  // expired tokens whose space it has taken
  bool ends_plaintext = false;
};

AccessAdmin::AccessAdmin(RouterShared* shared, AccessShared* access, RuleSync* sync,
                         RuleStore* store)
    : JobComponent(shared->host->loop(0)),
      host_(shared->host),
      access_(access),
      active_(&access->active),
      mtls_(requires_mtls(host_->config())),
      rpc_(shared->rpc) {
  rpc_->serve(MessageType::rules_request, [this, sync, store](PeerCaller caller, ByteView body) {
    if (body.size != 0) return false;
    scope_.spawn(refresh_rules_for(caller, rpc_, sync, store));
    return true;
  });
}

template <typename Arguments>
void AccessAdmin::serve_change(ActionDispatcher* actions) {
  const auto decide = [this](const Arguments& arguments, const ActionCall& call) -> HandlerResult {
    const auto change = std::make_shared<Change>();
    try {
      prepare(arguments, change.get());
    } catch (const EditError& error) {
      return edit_error_document(error);
    }
    return plan(change, call);
  };
  actions->serve<Arguments>(&scope_, decide);
}

void AccessAdmin::add_actions(ActionDispatcher* actions) {
  serve_change<action::SetRole>(actions);
  serve_change<action::DeleteRole>(actions);
  serve_change<action::CreateToken>(actions);
  serve_change<action::RotateToken>(actions);
  serve_change<action::RevokeToken>(actions);
  serve_change<action::AddGrant>(actions);
  serve_change<action::RevokeGrant>(actions);
  serve_change<action::EnableAccess>(actions);
  serve_change<action::DisableAccess>(actions);
  add_reports(actions);
}

void AccessAdmin::add_reports(ActionDispatcher* actions) {
  const auto report = [this](auto describe) {
    return [this, describe](const auto&, const auto&) {
      return json_document(describe(active_->get()->rules()));
    };
  };
  const auto status = [this](const AccessRules& rules) {
    boost::json::object out = status_json(rules, active_->is_confirmed(host_->loop(0)->now_ns()));
    out["warnings"] = boost::json::value_from(rule_warnings(rules, mtls_));
    return out;
  };
  const auto tokens = [this](const AccessRules& rules) { return tokens_json(rules, now_ms()); };
  actions->serve<action::GetAccessStatus>(&scope_, report(status));
  actions->serve<action::ListRoles>(&scope_, report(roles_json));
  actions->serve<action::ListGrants>(&scope_, report(grants_json));
  actions->serve<action::ListTokens>(&scope_, report(tokens));
  // Reports invalid credentials in every mode, so that they can be tested before they are needed.
  actions->serve<action::WhoAmI>(&scope_, [this](const auto&, const ActionCall& call) {
    const std::shared_ptr<const Policy> policy = active_->get();
    const Principal principal = policy->authenticate(*call.request.client, now_ms());
    if (principal.is_undecided()) return error_document(KvCode::busy, principal.rejection);
    if (principal.rejection) return error_document(kUnauthenticated, principal.rejection);
    return json_document(whoami_json(principal, policy->rules().mode));
  });
}

void AccessAdmin::set_topology(const std::shared_ptr<const Topology>& topology) {
  const Member* own = topology->control->member(topology->own_number);
  if (!own || own->belongs()) topology_ = topology;
}

template <typename Arguments>
void AccessAdmin::prepare(const Arguments& arguments, Change* change) const {
  change->edit = rule_edit(arguments);
}

void AccessAdmin::prepare(const action::EnableAccess& arguments, Change* change) const {
  change->edit = rule_edit(arguments);
  change->sets_mode = true;
  change->enables = true;
}

void AccessAdmin::prepare(const action::DisableAccess& arguments, Change* change) const {
  change->edit = rule_edit(arguments);
  change->sets_mode = true;
}

void AccessAdmin::prepare(const action::AddGrant& arguments, Change* change) const {
  change->edit = rule_edit(arguments);
  change->grants_to_external = is_external_identity(arguments.identity);
}

void AccessAdmin::prepare(const action::SetRole& arguments, Change* change) const {
  change->edit = rule_edit(arguments);
  change->role = arguments.name;
}

void AccessAdmin::prepare(const action::CreateToken& arguments, Change* change) const {
  if (!arguments.secret_sha256) change->secret = new_token_secret();
  change->edit = rule_edit(arguments, {sha256(change->secret), now_ms()});
  change->token = arguments.name;
  change->if_unconfirmed =
      "the control group did not confirm the token in time; revoke it if it is listed, then retry";
}

void AccessAdmin::prepare(const action::RotateToken& arguments, Change* change) const {
  change->secret = new_token_secret();
  change->edit = rule_edit(arguments, {sha256(change->secret), now_ms()});
  change->token = arguments.name;
  change->rotates = true;
  change->if_unconfirmed =
      "the control group did not confirm the rotation in time; repeat it, because the "
      "current secret may stop working when the overlap ends";
}

PlannedChange AccessAdmin::plan(const std::shared_ptr<Change>& change, const ActionCall& call) {
  PlannedChange planned;
  planned.edit = [this, change, &call](ControlState* state, bool is_retry) {
    return edit(change.get(), *call.request.client, state, is_retry);
  };
  planned.finish = [this, change, &call](bool has_edited) {
    audit_dropped_tokens(*change, *call.request.client);
    return distribute(*change, has_edited, call.deadline_ns());
  };
  planned.warnings = [this, change] { return warnings_of(*change); };
  planned.if_unconfirmed = change->if_unconfirmed;
  return planned;
}

EditResult AccessAdmin::edit(Change* change, const Presented& client, ControlState* state,
                             bool is_retry) const {
  try {
    if (change->grants_to_external && state->cluster.level < kExternalIdentityLevel) {
      throw EditError{501,
                      "grants to users, groups, plugins and common names require feature level 6; "
                      "upgrade all nodes, then run greyctl cluster finalize"};
    }
    const std::shared_ptr<const Policy> local = active_->get();
    const AccessRules before = stored_rules(*state, local->rules());
    change->result = before;
    change->edit(&change->result);
    // An earlier attempt has succeeded, and may have replaced the client's own secret.
    if (change->rotates && is_retry && change->result == before) return false;
    if (before.allow_plaintext && !change->result.allow_plaintext) change->ends_plaintext = true;
    check_rule_change({before, local->operators()}, {change->result, local->operators()}, client,
                      change->enables, now_ms());
    if (change->result == before) return false;
    drop_ended_overlaps(&change->result, now_ms());
    change->dropped =
        drop_expired_tokens(&change->result, kMaxAccessRulesBytes, change->token, now_ms());
    ++change->result.generation;
    std::string record = encode_access_rules(change->result);
    if (record.size() > kMaxAccessRulesBytes) {
      throw EditError{
          413, "the access rules would exceed 512 KiB; revoke unused tokens or delete roles"};
    }
    state->others[kAccessRecordKey] = std::move(record);
    return true;
  } catch (const EditError& error) {
    // An earlier attempt may have made the removal without a response.
    if (is_retry && !change->rotates && error.http_status == 404) return false;
    return edit_error_document(error);
  }
}

std::vector<std::string> AccessAdmin::warnings_of(const Change& change) const {
  std::vector<std::string> warnings;
  if (!change.role.empty()) warnings = role_warnings(change.result.roles.at(change.role));
  if (change.sets_mode) warnings = rule_warnings(change.result, mtls_);
  if (!change.dropped.empty()) {
    warnings.push_back("expired tokens are removed to make space: " + first_names(change.dropped));
  }
  if (change.sets_mode && change.ends_plaintext) {
    warnings.emplace_back(
        "tokens are no longer accepted over unencrypted connections; to keep them, repeat with "
        "--allow-plaintext");
  }
  return warnings;
}

// An event's fields are truncated, so each names only a few.
void AccessAdmin::audit_dropped_tokens(const Change& change, const Presented& client) const {
  if (change.dropped.empty()) return;
  const std::string identity = active_->get()->authenticate(client, now_ms()).identity;
  std::string names;
  for (const std::string& name : change.dropped) {
    names.append(names.empty() ? "" : " ").append(name);
    if (names.size() < kAuditedNamesBytes && name != change.dropped.back()) continue;
    access_->audit->record({AuditKind::action, identity, client.address, "access/tokens/expire",
                            std::exchange(names, {}), "ok"});
  }
}

Async<Document> AccessAdmin::distribute(const Change& change, bool has_edited,
                                        uint64_t deadline_ns) {
  const std::shared_ptr<const Topology> topology = topology_;
  if (!topology) {
    co_return change_failure(has_edited ? ChangeOutcome::unknown : ChangeOutcome::not_serving,
                             change.if_unconfirmed);
  }
  std::set<uint32_t> refreshed;
  const auto accept = [&refreshed](uint32_t node, ByteView reply) {
    if (text_of(rpc_body(reply)) == std::string(1, kRulesStored)) refreshed.insert(node);
    return true;
  };
  deadline_ns = std::min(deadline_ns, scope_.now_ns() + kRefreshNs);
  co_await rpc_->ask_members(&scope_, topology->member_numbers(),
                             rpc_head(MessageType::rules_request), deadline_ns, accept);

  boost::json::object out;
  if (change.sets_mode) out = status_json(change.result, true);
  if (!change.token.empty()) {
    out = token_json(change.token, change.result.tokens.at(change.token), now_ms());
  }
  if (!change.secret.empty()) out["secret"] = change.secret;
  out["changed"] = has_edited;
  std::vector<std::string> warnings = warnings_of(change);
  for (const Member* member : topology->members) {
    if (refreshed.contains(member->number)) continue;
    warnings.push_back(member->node_id +
                       " has not confirmed the change; it keeps its previous rules until it "
                       "reaches the control group");
  }
  out["warnings"] = boost::json::value_from(warnings);
  co_return json_document(out);
}

}  // namespace grey::kv
