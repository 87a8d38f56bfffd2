#include <boost/json.hpp>

#include "change.h"
#include "context.h"
#include "coordination/lease.h"
#include "failure.h"
#include "input_file.h"
#include "json_view.h"
#include "verbs/key_preview.h"
#include "verbs/kv_conditions.h"
#include "verbs/verbs.h"

namespace greyctl {
namespace {

std::string value_of(const Context& context) {
  const auto file = context.flag("file");
  const bool has_argument = context.values().size() > 1;
  if (file && has_argument) {
    throw Failure(kUsage, "pass the value as an argument or with --file, not both");
  }
  if (!file && !has_argument) {
    throw Failure(kUsage, "the value is missing: pass an argument, --file, or '-' for stdin");
  }
  const std::string& source = file ? *file : context.values()[1];
  if (!file && source != "-") return source;
  constexpr size_t kLargestValueMiB = 32;
  return InputFile(context, source).read_all(kLargestValueMiB, "limits.value");
}

bool rehearse_put(Context& context, const std::string& value, bool is_conditional) {
  const std::string& key = context.values()[0];
  boost::json::object fields;
  set_bytes_field(fields, "value", value);
  for (const char* name : {"ttl", "lease"}) {
    if (const auto text = context.flag(name)) fields[name] = *text;
  }
  rehearse_operation(context, "put", key, fields);
  const bool exists = is_conditional && check_key_conditions(context, key, false);
  return !(exists && context.has("if-absent"));
}

int kv_put(Context& context) {
  const std::string target = kv_target(context.values()[0]);
  auto headers = condition_headers(context);
  if (context.has("if-absent")) {
    if (!headers.empty() || context.has("lease")) {
      throw Failure(kUsage, "--if-absent cannot be combined with another condition or --lease");
    }
    headers["If-None-Match"] = "*";
  }
  const bool is_conditional = !headers.empty();
  headers["Content-Type"] = "application/octet-stream";
  std::string query;
  if (const auto ttl = context.flag("ttl")) query = "&ttl=" + checked_ttl(*ttl, "--ttl");
  if (const auto lease = context.flag("lease")) {
    if (context.has("ttl")) throw Failure(kUsage, "--ttl and --lease are mutually exclusive");
    query = "&lease=" + checked_lease_id(*lease);
  }
  std::string value = value_of(context);
  const auto check = [&] { return rehearse_put(context, value, is_conditional); };
  if (!approve(context, "write '" + context.values()[0] + "'", check)) return kDone;
  Api& api = context.api();
  HttpResponse response;
  try {
    response = api.call({.method = "PUT",
                         .target = target + "?" + api.timeout_parameter() + query,
                         .headers = headers,
                         .body = std::move(value)},
                        Missing::thing);
  } catch (const Failure& failure) {
    if (!context.has("if-absent") || http_status_of(failure) != 412) throw;
    context.set_changed(false);
    return kDone;
  }
  const std::string revision = revision_of(response);
  if (context.json()) {
    context.out() << boost::json::serialize(boost::json::object{{"revision", revision}}) << '\n';
  } else {
    context.out() << revision << '\n';
  }
  return kDone;
}

}  // namespace

Command kv_put_command() {
  return {.words = {"kv", "put"},
          .arguments = "KEY [VALUE]",
          .min_arguments = 1,
          .max_arguments = 2,
          .summary = "Store a value under a key and print its new revision",
          .details =
              "Reads the value from the argument, --file, or standard input (-). Put -- before\n"
              "a value that begins with a dash. Exits 4 if the condition fails or the lease\n"
              "has ended.",
          .flags =
              {{.name = "file", .value = "FILE", .help = "read the value from a file, - for stdin"},
               {.name = "ttl", .value = "TIME", .help = "expire the key after TIME, such as 30s"},
               {.name = "lease",
                .value = "ID",
                .help = "delete the key when this lease ends",
                .choices = {.listed = &kLeaseIds}},
               if_match_flag(),
               if_none_match_flag(),
               {"if-absent", "", "leave an existing key unchanged, print nothing and exit 0"}},
          .examples = {{"greyctl kv put config/limits '{\"rps\":100}'", "store a value"},
                       {"greyctl kv put photo --file photo.jpg", "store a file's bytes"},
                       {"greyctl kv put lock/1 me --if-none-match", "create only if absent"},
                       {"greyctl kv put session/42 anna --ttl 30m", "expire after 30 minutes"},
                       {"greyctl kv put temperature -- -5", "a value that begins with a dash"}},
          .run = kv_put};
}

}  // namespace greyctl
