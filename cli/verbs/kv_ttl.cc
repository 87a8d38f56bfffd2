#include <boost/json/serialize.hpp>

#include "change.h"
#include "context.h"
#include "failure.h"
#include "json_view.h"
#include "verbs/key_preview.h"
#include "verbs/kv_conditions.h"
#include "verbs/kv_transaction.h"
#include "verbs/verbs.h"

namespace greyctl {
namespace {

namespace json = boost::json;

json::value read_ttl(Context& context, const std::string& key) {
  const std::string target = kv_target(key);
  Api& api = context.api();
  const HttpResponse response = api.call({.method = "GET",
                                          .target = target + "?" + api.timeout_parameter(),
                                          .headers = {},
                                          .body = ""},
                                         Missing::thing);
  const auto ttl = response.headers.find("grey-ttl-ms");
  return ttl == response.headers.end() ? json::value() : json::value(ttl->second + "ms");
}

// A null `ttl` removes it.
void write_ttl(Context& context, const std::string& key, const json::value& ttl) {
  json::object exists = {{"exists", true}};
  set_bytes_field(exists, "key", key);
  json::object txn = {{"on_error", "abort"}};
  txn["if"].emplace_array().push_back(exists);
  txn["then"].emplace_array().push_back(txn_operation("touch", key, {{"ttl", ttl}}));
  if (!is_true(run_transaction(context, json::serialize(txn)), "succeeded")) {
    throw Failure(kNotFound, "no such key");
  }
}

int kv_ttl(Context& context) {
  const std::string& key = context.values()[0];
  const bool sets = context.values().size() > 1;
  const bool removes = context.has("remove");
  if (sets && removes) throw Failure(kUsage, "pass a TTL or --remove, not both");
  json::object result;
  set_bytes_field(result, "key", key);
  json::value& ttl = result["ttl"];
  if (sets) ttl = checked_ttl(context.values()[1], "the TTL");
  if (sets || removes) {
    const auto would_change = [&] { return !read_ttl(context, key).is_null() || sets; };
    const auto check = [&] {
      rehearse_operation(context, "touch", key, {{"ttl", ttl}});
      return would_change();
    };
    if (!approve(context, "change the TTL of '" + key + "'", check)) return kDone;
    if (removes && context.json()) context.set_changed(would_change());
    write_ttl(context, key, ttl);
  } else {
    ttl = read_ttl(context, key);
  }
  if (context.json()) {
    context.out() << json::serialize(result) << '\n';
  } else {
    context.out() << (ttl.is_null() ? "none" : ttl_field(result)) << '\n';
  }
  return kDone;
}

}  // namespace

Command kv_ttl_command() {
  return {.words = {"kv", "ttl"},
          .arguments = "KEY [TIME]",
          .min_arguments = 1,
          .max_arguments = 2,
          .summary = "Show, set or remove the TTL of a key",
          .details =
              "Prints the remaining TTL, or 'none'. Changing it keeps the value and revision.\n"
              "Exits 4 if the key does not exist.",
          .flags = {{.name = "remove", .value = "", .help = "remove the TTL and keep the key"}},
          .examples = {{"greyctl kv ttl session/42", "show the remaining time"},
                       {"greyctl kv ttl session/42 1h30m", "expire 90 minutes from now"},
                       {"greyctl kv ttl session/42 --remove", "never expire"}},
          .run = kv_ttl};
}

}  // namespace greyctl
