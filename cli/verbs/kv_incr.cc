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

int64_t increment_of(const Context& context) {
  if (context.values().size() == 1) return parse_integer(context.flag("by").value_or("1"));
  if (context.has("by")) {
    throw Failure(kUsage, "pass the amount as an argument or with --by, not both");
  }
  return parse_integer(context.values()[1]);
}

int kv_incr(Context& context) {
  json::object fields = {{"by", increment_of(context)}};
  if (const auto ttl = context.flag("ttl")) fields["ttl"] = checked_ttl(*ttl, "--ttl");
  json::object txn = {{"on_error", "abort"}};
  txn["then"].emplace_array().push_back(txn_operation("add", context.values()[0], fields));
  const auto check = [&] {
    rehearse_operations(context, txn["then"].as_array());
    return true;
  };
  if (!approve(context, "increment '" + context.values()[0] + "'", check)) return kDone;
  const json::value response = run_transaction(context, json::serialize(txn));
  if (member(response, "results") == nullptr) {
    // Reading the key now could return another client's number.
    context.err() << "greyctl: warning: the key was incremented once, but the response with the "
                     "new value was lost\n";
    if (context.json()) context.out() << "{\"repeated\":true}\n";
    return kDone;
  }
  const json::value& result = array_field(response, "results").at(0);
  context.out() << (context.json() ? json::serialize(result) : field(result, "value")) << '\n';
  return kDone;
}

}  // namespace

Command kv_incr_command() {
  return {.words = {"kv", "incr"},
          .arguments = "KEY [N]",
          .min_arguments = 1,
          .max_arguments = 2,
          .summary = "Add to an integer and print the new value",
          .details =
              "A missing key counts as 0. Exits 1 if the value is not a 64-bit integer or would\n"
              "overflow. After a network or node failure greyctl retries, and N is added at\n"
              "most once. Below feature level 4, a lost response gives a warning and no value.",
          .flags = {{.name = "by", .value = "N", .help = "the amount (default: 1); same as N"},
                    {.name = "ttl", .value = "TIME", .help = "the TTL, if this creates the key"}},
          .examples = {{"greyctl kv incr visits", "add 1"},
                       {"greyctl kv incr stock/42 --by -3", "subtract 3"},
                       {"greyctl kv incr rate/ann --ttl 1m", "count within a one-minute window"}},
          .run = kv_incr};
}

}  // namespace greyctl
