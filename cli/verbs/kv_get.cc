#include <boost/json.hpp>

#include "context.h"
#include "encoding.h"
#include "failure.h"
#include "json_view.h"
#include "verbs/kv_conditions.h"
#include "verbs/verbs.h"

namespace greyctl {
namespace {

// The API answers the bare value, so the JSON form is that of an item of a scan.
boost::json::object item_of(const std::string& key, const HttpResponse& response) {
  boost::json::object item;
  set_bytes_field(item, "key", key);
  set_bytes_field(item, "value", response.body);
  item["revision"] = revision_of(response);
  const auto ttl = response.headers.find("grey-ttl-ms");
  if (ttl != response.headers.end()) item["ttl"] = ttl->second + "ms";
  return item;
}

int kv_get(Context& context) {
  const std::string& key = context.values()[0];
  const std::string consistency = consistency_of(context);
  Api& api = context.api();
  const std::string query = "?consistency=" + consistency + "&" + api.timeout_parameter();
  const HttpResponse response =
      api.call({.method = "GET", .target = kv_target(key) + query, .headers = {}, .body = ""},
               Missing::thing);
  if (context.json()) {
    context.out() << boost::json::serialize(item_of(key, response)) << '\n';
  } else if (context.out_is_terminal()) {
    context.out() << escape_controls(response.body) << (response.body.ends_with('\n') ? "" : "\n");
  } else {
    context.out() << response.body;
  }
  return kDone;
}

}  // namespace

Command kv_get_command() {
  return {.words = {"kv", "get"},
          .arguments = "KEY",
          .min_arguments = 1,
          .max_arguments = 1,
          .summary = "Print the value of a key",
          .details =
              "A pipe or file gets the exact bytes. On a terminal, control characters and\n"
              "invalid UTF-8 are escaped, as in \\x1B, and a newline is added. -o json prints\n"
              "the key, value, revision and remaining TTL. Exits 4 if the key does not exist.\n"
              "With --prefix or --recurse, as in etcdctl and consul, it runs kv scan.",
          .flags = {consistency_flag()},
          .examples = {{"greyctl kv get config/limits", "print a value"},
                       {"greyctl kv get photo > photo.jpg", "save a binary value"},
                       {"set -o pipefail; greyctl kv get config/limits -o json | jq -r .revision",
                        "print the revision"}},
          .run = kv_get};
}

}  // namespace greyctl
