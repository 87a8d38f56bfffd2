// The commands that manage roles, tokens and grants.
#include <algorithm>
#include <boost/json.hpp>
#include <cstdint>

#include "change.h"
#include "context.h"
#include "coordination/lock_queue.h"
#include "encoding.h"
#include "failure.h"
#include "grey/common/base64.h"
#include "grey/common/text.h"
#include "json_view.h"
#include "table.h"
#include "verbs/access_api.h"
#include "verbs/verbs.h"

namespace greyctl {
namespace {

namespace json = boost::json;

constexpr uint64_t kMaxRoleRate = 10'000'000;  // The API's own limit.

std::string rule_argument(const Context& context, const std::string& what) {
  return checked_rule_text(context.values()[0], what);
}

AccessPrinter confirm_rule_change(const std::string& message) {
  return [line = escape_for_display(message)](Context& context, const json::value&) {
    context.out() << line << unchanged_suffix(context) << '\n';
  };
}

// Adds the prefixes of --read or --write, and of --lock, to a role.
void add_role_prefixes(const Context& context, const std::string& permission, json::object& role) {
  std::vector<std::string> prefixes = context.all(permission);
  for (const std::string& start : context.all("lock"))
    prefixes.push_back(lock_family_prefix(start));
  json::array text;
  json::array binary;
  for (const std::string& prefix : prefixes) {
    if (grey::is_utf8(prefix)) {
      text.emplace_back(prefix);
    } else {
      binary.emplace_back(grey::to_base64(prefix));
    }
  }
  role[permission] = std::move(text);
  if (!binary.empty()) role[permission + "_base64"] = std::move(binary);
}

int access_role_set(Context& context) {
  const std::string name = rule_argument(context, "the role name");
  const std::string cluster = context.flag("cluster").value_or("none");
  if (cluster != "none" && cluster != "read" && cluster != "write") {
    throw Failure(
        kUsage, "--cluster must be none, read or write, not '" + escape_for_display(cluster) + "'");
  }
  json::object role;
  role["name"] = name;
  add_role_prefixes(context, "read", role);
  add_role_prefixes(context, "write", role);
  role["cluster"] = cluster;
  role["rate"] = context.number("rate", 0, 0, kMaxRoleRate);
  if (!approve(context, {"save the role " + name, "access/roles/set", role})) return kDone;
  return call_access_api(context, {.method = "POST", .path = "roles", .body = std::move(role)},
                         confirm_rule_change("Role " + name + " saved"));
}

void print_access_roles(Context& context, const json::value& response) {
  Table table({"NAME", "READ", "WRITE", "CLUSTER", "RATE", "BUILT-IN"});
  for (const json::value& role : array_field(response, "roles")) {
    table.add_row({field(role, "name"), key_prefixes_text(role, "read"),
                   key_prefixes_text(role, "write"), field(role, "cluster"), rate_limit_text(role),
                   field(role, "built_in") == "true" ? "yes" : "no"});
  }
  table.print(context.out(), context.colour());
}

int access_role_list(Context& context) {
  return call_access_api(context, {.path = "roles"}, print_access_roles);
}

int access_role_delete(Context& context) {
  const std::string name = rule_argument(context, "the role name");
  if (!approve(context, {"delete the role " + name, "access/roles/delete", {{"name", name}}}))
    return kDone;
  return call_access_api(
      context,
      {.method = "DELETE", .path = "roles/" + percent_encode(name), .on_404 = Missing::thing},
      confirm_rule_change("Role " + name + " deleted"));
}

void print_access_tokens(Context& context, const json::value& response) {
  const json::array& tokens = array_field(response, "tokens");
  const auto overlap = [](const json::value& token) {
    return time_field(token, "overlap_ends_at_ms");
  };
  const bool has_overlap = std::any_of(tokens.begin(), tokens.end(), [&](const json::value& token) {
    return !overlap(token).empty();
  });
  std::vector<std::string> headings = {"NAME", "STATE", "ROLES", "CREATED", "EXPIRES"};
  if (has_overlap) headings.emplace_back("OVERLAP-ENDS");
  Table table(headings);
  table.colour_states(1);
  for (const json::value& token : tokens) {
    std::vector<std::string> row = {
        field(token, "name"), field(token, "expired") == "true" ? "expired" : "valid",
        role_names_text(token), time_field(token, "created_at_ms"), token_expiry_text(token)};
    if (has_overlap) row.push_back(overlap(token));
    table.add_row(row);
  }
  table.print(context.out(), context.colour());
}

int access_token_list(Context& context) {
  return call_access_api(context, {.path = "tokens"}, print_access_tokens);
}

int access_token_revoke(Context& context) {
  const std::string name = rule_argument(context, "the token name");
  if (!approve(context, {"revoke the token " + name, "access/tokens/revoke", {{"name", name}}}))
    return kDone;
  return call_access_api(
      context,
      {.method = "DELETE", .path = "tokens/" + percent_encode(name), .on_404 = Missing::thing},
      confirm_rule_change("Token " + name + " revoked"));
}

int access_grant(Context& context) {
  const std::string identity = rule_argument(context, "the identity");
  json::object grant;
  grant["identity"] = identity;
  grant["roles"] = required_roles(context);
  const std::string roles = role_names_text(grant);
  if (!approve(context, {"grant " + roles + " to " + identity, "access/grants/add", grant}))
    return kDone;
  return call_access_api(
      context,
      {.method = "POST", .path = "grants", .body = std::move(grant), .on_404 = Missing::thing},
      confirm_rule_change("Granted " + roles + " to " + identity));
}

void print_access_grants(Context& context, const json::value& response) {
  Table table({"IDENTITY", "ROLES"});
  for (const json::value& grant : array_field(response, "grants")) {
    table.add_row({field(grant, "identity"), role_names_text(grant)});
  }
  table.print(context.out(), context.colour());
}

int access_grants(Context& context) {
  return call_access_api(context, {.path = "grants"}, print_access_grants);
}

int access_revoke(Context& context) {
  const std::string identity = rule_argument(context, "the identity");
  const std::optional<std::string> role = context.flag("role");
  const std::string query =
      role ? "role=" + percent_encode(checked_rule_text(*role, "--role")) : "";
  json::object arguments{{"identity", identity}};
  if (role) arguments["role"] = *role;
  if (!approve(context, {"revoke " + role.value_or("all roles") + " from " + identity,
                         "access/grants/revoke", arguments}))
    return kDone;
  return call_access_api(
      context,
      {.method = "DELETE",
       .path = "grants/" + percent_encode(identity),
       .query = query,
       .on_404 = Missing::thing},
      confirm_rule_change("Revoked " + role.value_or("all roles") + " from " + identity));
}

}  // namespace

Command access_role_set_command() {
  return {
      .words = {"access", "role", "set"},
      .arguments = "NAME",
      .min_arguments = 1,
      .max_arguments = 1,
      .choices = {.listed = &kRoleNames},
      .summary = "Create or replace a role",
      .details =
          "A role is a set of permissions for tokens and grants. This command replaces the\n"
          "whole role: permissions that are not given are removed. Write permission does\n"
          "not imply read permission. The empty prefix '' matches all keys, and * is not a\n"
          "wildcard. The role admin is built in.",
      .flags = {{.name = "read",
                 .value = "PREFIX",
                 .help = "allow reading keys with this prefix; repeatable",
                 .repeatable = true},
                {.name = "write",
                 .value = "PREFIX",
                 .help = "allow writing keys with this prefix; repeatable",
                 .repeatable = true},
                {.name = "lock",
                 .value = "PREFIX",
                 .help = "allow locks and elections whose names have this prefix, by\n"
                         "adding lock/{PREFIX to --read and --write; repeatable",
                 .repeatable = true},
                {.name = "cluster",
                 .value = "LEVEL",
                 .help = "access to the cluster API: none (default), read or write",
                 .choices = {.words = {"none", "read", "write"}}},
                {.name = "rate",
                 .value = "N",
                 .help = "key requests per second, per identity and node\n"
                         "(default: 0, unlimited)"}},
      .examples = {{"greyctl access role set shop --read shop/ --write shop/",
                    "give an application its own prefix"},
                   {"greyctl access role set shop --read shop/ --write shop/ --lock shop-",
                    "also allow locks and elections such as shop-migrate"},
                   {"greyctl access role set reader --read '' --rate 1000",
                    "read all keys, with a rate limit"},
                   {"greyctl access role set monitor --cluster read", "view cluster state only"}},
      .run = access_role_set};
}

Command access_role_list_command() {
  return {.words = {"access", "role", "list"},
          .arguments = "",
          .summary = "List roles and their permissions",
          .details = "RATE is the limit on key requests per second, per identity and node.",
          .flags = {},
          .examples = {{"greyctl access role list", "show all roles"}},
          .run = access_role_list};
}

Command access_role_delete_command() {
  return {.words = {"access", "role", "delete"},
          .arguments = "NAME",
          .min_arguments = 1,
          .max_arguments = 1,
          .choices = {.listed = &kRoleNames},
          .summary = "Delete a role",
          .details = "Exits 4 if the role does not exist.",
          .flags = {},
          .examples = {{"greyctl access role delete shop", "delete the role shop"}},
          .run = access_role_delete};
}

Command access_token_list_command() {
  return {.words = {"access", "token", "list"},
          .arguments = "",
          .summary = "List tokens with their roles and expiry times",
          .details =
              "Secrets are never shown. Times are in UTC. While the old secret of a rotated token\n"
              "still works, the column OVERLAP-ENDS shows when it stops.",
          .flags = {},
          .examples = {{"greyctl access token list", "show all tokens"}},
          .run = access_token_list};
}

Command access_token_revoke_command() {
  return {.words = {"access", "token", "revoke"},
          .arguments = "NAME",
          .min_arguments = 1,
          .max_arguments = 1,
          .choices = {.listed = &kTokenNames},
          .summary = "Revoke a token",
          .details =
              "Takes effect in about a second on nodes that can reach the control leader.\n"
              "Exits 4 if the token does not exist.",
          .flags = {},
          .examples = {{"greyctl access token revoke shop-1", "revoke a leaked token"}},
          .run = access_token_revoke};
}

Command access_grant_command() {
  return {
      .words = {"access", "grant"},
      .arguments = "IDENTITY --role ROLE",
      .min_arguments = 1,
      .max_arguments = 1,
      .choices = {.words = {"anonymous"}, .listed = &kGrantees},
      .summary = "Grant roles to a certificate, user, group, plugin or anonymous",
      .details =
          "Adds to the roles that the identity already has. cert:NAME is a client whose TLS\n"
          "certificate has that name; cert:*.example.com matches any name below that\n"
          "domain. cert:NAME ignores the common name of a certificate that has DNS names;\n"
          "cn:NAME matches the common name, as etcd does. user:NAME and group:NAME come from\n"
          "an authenticator plugin, such as jwt. These three are case-sensitive. plugin:NAME\n"
          "is an extension. anonymous is a client without credentials.",
      .flags = {{.name = "role",
                 .value = "ROLE",
                 .help = "role to grant; required, repeatable",
                 .repeatable = true,
                 .choices = {.words = {"admin"}, .listed = &kRoleNames}}},
      .examples = {{"greyctl access grant cert:shop.example.com --role shop",
                    "authorize a client certificate"},
                   {"greyctl access grant 'cert:*.example.com' --role reader",
                    "authorize every name below a domain"},
                   {"greyctl access grant cn:kube-apiserver --role k8s",
                    "authorize a certificate by its common name"},
                   {"greyctl access grant group:operators --role admin",
                    "authorize a group of the identity provider"},
                   {"greyctl access grant plugin:my_feed --role reader", "authorize an extension"},
                   {"greyctl access grant anonymous --role monitor",
                    "allow monitoring without credentials"}},
      .run = access_grant};
}

Command access_grants_command() {
  return {.words = {"access", "grants"},
          .arguments = "",
          .summary = "List the roles that are granted to identities",
          .details = "The roles of tokens are shown by 'greyctl access token list'.",
          .flags = {},
          .examples = {{"greyctl access grants", "show all grants"}},
          .run = access_grants};
}

Command access_revoke_command() {
  return {
      .words = {"access", "revoke"},
      .arguments = "IDENTITY",
      .min_arguments = 1,
      .max_arguments = 1,
      .choices = {.listed = &kGrantees},
      .summary = "Revoke roles from a certificate, user, group, plugin or anonymous",
      .details =
          "Exits 4 if the grant does not exist. To revoke a token, use\n"
          "'greyctl access token revoke'.",
      .flags = {{.name = "role",
                 .value = "ROLE",
                 .help = "role to revoke (default: all roles)",
                 .choices = {.words = {"admin"}, .listed = &kRoleNames}}},
      .examples = {{"greyctl access revoke cert:shop.example.com --role shop", "revoke one role"},
                   {"greyctl access revoke anonymous", "revoke all roles of anonymous clients"}},
      .run = access_revoke};
}

}  // namespace greyctl
