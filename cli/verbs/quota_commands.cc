#include <algorithm>
#include <boost/json.hpp>
#include <cmath>

#include "api_failure.h"
#include "byte_size.h"
#include "change.h"
#include "context.h"
#include "doctor/documents.h"
#include "doctor/phrases.h"
#include "encoding.h"
#include "etcd/keyspace_api.h"
#include "failure.h"
#include "grey/common/keyspace_names.h"
#include "json_view.h"
#include "snapshot_view.h"
#include "table.h"
#include "verbs/verbs.h"

namespace greyctl {
namespace {

constexpr std::string_view kQuotasPath = "/v1/cluster/quotas";

std::string quota_prefix_text(std::string_view prefix) {
  return prefix.empty() ? "(all keys)" : escape_for_display(prefix);
}

HttpRequest quota_request(Context& context, const char* method, const std::string& query = "") {
  return {.method = method,
          .target = std::string(kQuotasPath) + "?" + query + context.api().timeout_parameter(),
          .headers = {{"Accept", "application/json"}},
          .body = ""};
}

// For requests whose 404 can only mean that the route is missing.
std::string call_quota_route(Context& context, const HttpRequest& request) {
  try {
    return context.api().call(request).body;
  } catch (const ResponseFailure& failure) {
    if (failure.status() != 404) throw;
    throw Failure(kFailed, "the endpoint has no " + std::string(kQuotasPath) +
                               " (404); it may run a release without quotas");
  }
}

int report_quota_change(Context& context, const std::string& response, const std::string& text) {
  if (context.json()) {
    context.print_verbatim(response.empty() ? "{}" : response);
  } else {
    context.out() << text << '\n';
  }
  return kDone;
}

// Only a warning, because a quota may precede its keyspace.
void warn_of_unknown_keyspace(Context& context, const std::string& prefix) {
  const auto covers = [&prefix](const std::string& name) {
    const std::string keys = grey::keyspace_root(name) + '/';
    return keys.starts_with(prefix) || prefix.starts_with(keys);
  };
  // The keyspace default is created on first use.
  if (!prefix.starts_with("__keyspace__") || covers("default")) return;
  try {
    const boost::json::value document = parse_document(list_keyspaces(context));
    for (const boost::json::value& each : array_field(document, "keyspaces")) {
      if (covers(field(each, "name"))) return;
    }
    context.err() << "greyctl: warning: " << escape_for_display(prefix)
                  << " matches no keyspace; the form is __keyspace__/{NAME}/, with a name from "
                     "greyctl etcd keyspace list\n";
  } catch (const Failure& failure) {
    context.err() << "greyctl: warning: cannot check that the keyspace exists: " << failure.what()
                  << '\n';
  }
}

int quota_set(Context& context) {
  const std::optional<std::string> size = context.flag("bytes");
  if (!size) throw Failure(kUsage, "quota set needs --bytes SIZE, such as --bytes 10GiB");
  const std::optional<uint64_t> bytes = parse_byte_size(*size);
  if (!bytes) {
    throw Failure(kUsage, "--bytes must be a size like 4096, 512MiB or 10GiB, not '" +
                              escape_for_display(*size) + "'");
  }
  const std::string& prefix = context.values()[0];
  boost::json::object body;
  set_bytes_field(body, "prefix", prefix);
  body["bytes"] = *bytes;
  if (prefix.find('*') != prefix.npos) {
    context.err() << "greyctl: warning: the * in the prefix '" << escape_for_display(prefix)
                  << "' is an ordinary character, not a wildcard; a quota covers every key that "
                     "starts with its prefix\n";
  }
  if (!approve(context,
               {"set the quota of '" + prefix + "' to " + size_text(*bytes), "quotas/set", body}))
    return kDone;
  HttpRequest request = quota_request(context, "POST");
  request.headers["Content-Type"] = "application/json";
  request.body = boost::json::serialize(body);
  const std::string response = call_quota_route(context, request);
  warn_of_unknown_keyspace(context, prefix);
  if (!response.empty()) note_change(context, parse_document(response));
  return report_quota_change(context, response,
                             "Set the quota of " + quota_prefix_text(prefix) + " to " +
                                 size_text(*bytes) + unchanged_suffix(context) + ".");
}

int quota_delete(Context& context) {
  const std::string& prefix = context.values()[0];
  boost::json::object arguments;
  set_bytes_field(arguments, "prefix", prefix);
  if (!approve(context, {"delete the quota of '" + prefix + "'", "quotas/delete", arguments}))
    return kDone;
  const HttpRequest request =
      quota_request(context, "DELETE", "prefix=" + percent_encode(prefix) + "&");
  return report_quota_change(context, context.api().call(request, Missing::thing).body,
                             "Deleted the quota of " + quota_prefix_text(prefix) + ".");
}

std::string quota_percent_text(uint64_t used, uint64_t limit) {
  if (limit == 0) return "";
  const double percent = std::floor(100 * static_cast<double>(used) / static_cast<double>(limit));
  return doctor::whole_text(std::min(percent, 1e15)) + "%";
}

std::vector<std::string> quota_row(const boost::json::value& quota) {
  const std::string prefix = quota_prefix_text(bytes_field(quota, "prefix"));
  const uint64_t limit = count_field(quota, "limit_bytes");
  const bool exceeded = is_true(quota, "exceeded");
  if (doctor::value_at(quota, "used_bytes").is_null()) {
    return {prefix, size_text(limit), "", "", exceeded ? "exceeded" : "unknown"};
  }
  const uint64_t used = count_field(quota, "used_bytes");
  return {prefix, size_text(limit), size_text(used), quota_percent_text(used, limit),
          exceeded ? "exceeded" : "ok"};
}

int quota_list(Context& context) {
  const std::string text = call_quota_route(context, quota_request(context, "GET"));
  if (context.json()) {
    context.print_verbatim(text);
    return kDone;
  }
  const boost::json::value document = parse_document(text);
  Table table({"PREFIX", "LIMIT", "USED", "USE%", "STATE"});
  table.colour_states(4);
  for (const boost::json::value& quota : array_field(document, "quotas")) {
    table.add_row(quota_row(quota));
  }
  table.print(context.out(), context.colour());
  return kDone;
}

}  // namespace

Command quota_set_command() {
  return {.words = {"quota", "set"},
          .arguments = "PREFIX",
          .min_arguments = 1,
          .max_arguments = 1,
          .choices = {.listed = &kQuotaPrefixes},
          .summary = "Limit the size of the keys and values under a prefix",
          .details =
              "Creates the quota or changes its limit. Data counts once, not per replica. At\n"
              "the limit, writes that add data fail with 507 quota_exceeded; reads and deletes\n"
              "still work.",
          .flags = {{.name = "bytes",
                     .value = "SIZE",
                     .help = "the limit (required): a number of bytes, or with KiB,\n"
                             "MiB, GiB, TiB, kB, MB, GB or TB"}},
          .examples = {{"greyctl quota set sessions/ --bytes 10GiB", "limit one application"}},
          .run = quota_set};
}

Command quota_list_command() {
  return {.words = {"quota", "list"},
          .arguments = "",
          .summary = "List the quotas and their usage",
          .details = "Usage can lag by a few seconds, and is `-` while it is being measured.",
          .flags = {},
          .examples =
              {{"greyctl quota list", "show all quotas"},
               {"set -o pipefail; greyctl quota list -o json | jq '.quotas[] | select(.exceeded)'",
                "find exceeded quotas"}},
          .run = quota_list};
}

Command quota_delete_command() {
  return {.words = {"quota", "delete"},
          .arguments = "PREFIX",
          .min_arguments = 1,
          .max_arguments = 1,
          .choices = {.listed = &kQuotaPrefixes},
          .summary = "Remove the quota of a prefix",
          .details = "No keys are deleted. Exits 4 if the prefix has no quota.",
          .flags = {},
          .examples = {{"greyctl quota delete sessions/", "remove the limit"}},
          .run = quota_delete};
}

}  // namespace greyctl
