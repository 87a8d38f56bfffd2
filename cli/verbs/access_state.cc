// The commands that switch access control on and off and report on it.
#include <boost/json.hpp>

#include "change.h"
#include "context.h"
#include "encoding.h"
#include "failure.h"
#include "json_view.h"
#include "table.h"
#include "verbs/access_api.h"
#include "verbs/verbs.h"

namespace greyctl {
namespace {

namespace json = boost::json;

// Empty if the member is not a boolean.
std::string boolean_field(const json::value& object, const char* name, const char* if_true = "yes",
                          const char* if_false = "no") {
  const json::value* value = member(object, name);
  if (value == nullptr || !value->is_bool()) return "";
  return value->get_bool() ? if_true : if_false;
}

void print_access_status(Context& context, const json::value& status) {
  const std::string mode = field(status, "mode");
  FieldList list;
  list.add("Mode", mode, mode == "enforced" ? Style::good : Style::warning);
  list.add("Plaintext tokens",
           boolean_field(status, "allow_plaintext", "allowed", "from the node itself only"));
  list.add("Roles", field(status, "roles"));
  list.add("Tokens", field(status, "tokens"));
  list.add("Grants", field(status, "grants"));
  list.add("Rules confirmed", boolean_field(status, "rules_confirmed"));
  list.print(context.out(), context.colour());
}

int access_enable(Context& context) {
  json::object settings;
  settings["audit_only"] = context.has("audit-only");
  settings["allow_plaintext"] = context.has("allow-plaintext");
  if (!approve(context, {"enable access control", "access/enable", settings})) return kDone;
  return call_access_api(context, {.method = "POST", .path = "enable", .body = std::move(settings)},
                         print_access_status);
}

int access_disable(Context& context) {
  if (!approve(context, {"disable access control", "access/disable"})) return kDone;
  return call_access_api(context, {.method = "POST", .path = "disable", .body = json::object()},
                         print_access_status);
}

int access_status(Context& context) {
  return call_access_api(context, {.path = "status"}, print_access_status);
}

void print_access_caller(Context& context, const json::value& caller) {
  FieldList list;
  list.add("Identity", field(caller, "identity"));
  std::string groups;
  if (caller.as_object().contains("groups")) {  // only an authenticator's user has them
    for (const json::value& group : array_field(caller, "groups")) {
      if (group.is_string()) groups.append(groups.empty() ? "" : ", ").append(group.get_string());
    }
  }
  if (!groups.empty()) list.add("Groups", groups);
  list.add("Roles", role_names_text(caller));
  list.add("Admin", boolean_field(caller, "admin"));
  list.add("Read", key_prefixes_text(caller, "read"));
  list.add("Write", key_prefixes_text(caller, "write"));
  list.add("Cluster", field(caller, "cluster"));
  list.add("Rate", rate_limit_text(caller));
  list.add("Expires", token_expiry_text(caller));
  list.add("Mode", field(caller, "mode"));
  list.print(context.out(), context.colour());
}

int access_whoami(Context& context) {
  return call_access_api(context, {.path = "whoami"}, print_access_caller);
}

void print_audit_events(Context& context, const json::value& response) {
  Table table({"TIME", "NODE", "KIND", "IDENTITY", "ADDRESS", "OPERATION", "OUTCOME", "STATUS",
               "SUPPRESSED", "OBJECT"});
  for (const json::value& event : array_field(response, "events")) {
    table.add_row({time_field(event, "time_ms"), field(event, "node"), field(event, "kind"),
                   field(event, "identity"), field(event, "address"), field(event, "operation"),
                   field(event, "outcome"), field(event, "status"), field(event, "suppressed"),
                   field(event, "object")});
  }
  table.print(context.out(), context.colour());
}

int access_audit(Context& context) {
  std::string query = "limit=" + std::to_string(context.number("limit", 100, 1, 1000));
  if (const auto kind = context.flag("kind")) {
    if (*kind != "action" && *kind != "denial") {
      throw Failure(kUsage,
                    "--kind must be action or denial, not '" + escape_for_display(*kind) + "'");
    }
    query += "&kind=" + *kind;
  }
  return call_access_api(context, {.path = "audit", .query = query}, print_audit_events);
}

}  // namespace

Command access_enable_command() {
  return {
      .words = {"access", "enable"},
      .arguments = "",
      .summary = "Require authentication and authorization for requests",
      .details =
          "To prevent a lockout, the caller must be an admin. Use a token with the built-in\n"
          "role admin, a node's certificate, or --local-token. Tokens sent over plain HTTP\n"
          "are accepted only from the node itself, unless --allow-plaintext is given. Each run\n"
          "sets both options: an omitted flag is turned off.",
      .flags = {{.name = "audit-only",
                 .value = "",
                 .help = "log what would be denied, but deny nothing"},
                {.name = "allow-plaintext",
                 .value = "",
                 .help = "accept tokens without TLS from any address"}},
      .examples = {{"greyctl access enable --audit-only --token-file ops.token",
                    "find the clients that would be denied"},
                   {"greyctl access enable --token-file ops.token", "enforce the rules"}},
      .run = access_enable};
}

Command access_disable_command() {
  return {
      .words = {"access", "disable"},
      .arguments = "",
      .summary = "Turn off access control",
      .details =
          "Every client gets full access. Roles, tokens and grants are kept. If all admin\n"
          "tokens are lost, run greyctl as root on a node with --local-token, which reads\n"
          "DATA_DIR/service_kv/admin.token. That token works only on that machine.",
      .flags = {},
      .examples = {{"greyctl access disable --token-file ops.token", "stop enforcing the rules"},
                   {"greyctl access disable --local-token", "on a node, without an admin token"}},
      .run = access_disable};
}

Command access_status_command() {
  return {.words = {"access", "status"},
          .arguments = "",
          .summary = "Show whether access control is enabled",
          .details =
              "Shows the mode (off, audit-only or enforced) and the number of roles, tokens and\n"
              "grants.",
          .flags = {},
          .examples = {{"greyctl access status", "check that the rules are enforced"}},
          .run = access_status};
}

Command access_whoami_command() {
  return {.words = {"access", "whoami"},
          .arguments = "",
          .summary = "Show the caller's identity and permissions",
          .details = "Shows how the node identifies the token or certificate that greyctl sends.",
          .flags = {},
          .examples = {{"greyctl access whoami --token-file shop.token",
                        "check what a token is allowed to do"}},
          .run = access_whoami};
}

Command access_audit_command() {
  return {.words = {"access", "audit"},
          .arguments = "",
          .summary = "Show recent administrative actions and denied requests",
          .details =
              "Lists the most recent events, oldest first. Times are in UTC. SUPPRESSED counts\n"
              "further events that were not recorded individually.",
          .flags = {{.name = "limit",
                     .value = "N",
                     .help = "maximum number of events, 1 to 1000 (default: 100)"},
                    {.name = "kind",
                     .value = "KIND",
                     .help = "action or denial (default: both)",
                     .choices = {.words = {"action", "denial"}}}},
          .examples = {{"greyctl access audit", "show the last 100 events"},
                       {"greyctl access audit --kind denial --limit 20",
                        "find out why a client is denied"}},
          .run = access_audit};
}

}  // namespace greyctl
