#include "verbs/key_preview.h"
#include <algorithm>
#include <boost/json.hpp>
#include <charconv>
#include <set>
#include "api_failure.h"
#include "change.h"
#include "coordination/lease.h"
#include "coordination/lock_queue.h"
#include "duration.h"
#include "encoding.h"
#include "grey/common/base64.h"
#include "json_view.h"
#include "verbs/kv_conditions.h"
#include "verbs/kv_transaction.h"

namespace greyctl {
namespace {

namespace json = boost::json;

// `txn` must not be able to write.
json::value send_harmless_transaction(Context& context, const json::object& txn) {
  Api& api = context.api();
  return parse_document(api.call_with_retries({.method = "POST",
                                               .target = "/v1/txn?" + api.timeout_parameter(),
                                               .headers = {{"Content-Type", "application/json"}},
                                               .body = json::serialize(txn),
                                               .is_preview = true})
                            .body);
}

std::optional<HttpResponse> read_if_present(Context& context, const std::string& key) {
  HttpRequest request;
  request.target = kv_target(key) + "?" + context.api().timeout_parameter();
  try {
    return context.api().call(request, Missing::thing);
  } catch (const Failure& failure) {
    if (!is_missing_object(failure)) throw;
    return std::nullopt;
  }
}

struct KeyOperation {
  std::string verb;
  std::string key;
  const json::value* fields;
};

std::vector<KeyOperation> key_operations(const json::array& operations) {
  std::vector<KeyOperation> result;
  for (const json::value& operation : operations) {
    const json::object* object = operation.if_object();
    const auto key = object && object->size() == 1
                         ? optional_bytes_field(object->begin()->value(), "key")
                         : std::nullopt;
    if (!key) throw Failure(kFailed, R"(an operation must be like {"get":{"key":"a"}})");
    result.push_back({object->begin()->key(), *key, &object->begin()->value()});
  }
  return result;
}

// For a caller that may write the keys but not read them, as a condition would.
bool may_write_blindly(Context& context, const std::vector<KeyOperation>& operations) {
  const json::value caller = parse_document(context.api().get("/v1/access/whoami"));
  std::vector<std::string> prefixes;
  for (const json::value& prefix : array_field(caller, "write"))
    prefixes.emplace_back(prefix.as_string());
  if (const json::value* binary = member(caller, "write_base64")) {
    for (const json::value& text : binary->as_array()) {
      if (const auto prefix = grey::from_base64(text.as_string())) prefixes.push_back(*prefix);
    }
  }
  return std::ranges::all_of(operations, [&](const KeyOperation& each) {
    return (each.verb == "put" || each.verb == "delete" || each.verb == "touch") &&
           std::ranges::any_of(prefixes,
                               [&](const auto& prefix) { return each.key.starts_with(prefix); });
  });
}

// The operations run only if a key both exists and is missing.
void submit_unreachable(Context& context, const json::array& operations) {
  const std::vector<KeyOperation> parsed = key_operations(operations);
  if (parsed.empty()) return;
  json::array contradiction;
  for (const bool exists : {true, false}) {
    json::object condition{{"exists", exists}};
    set_bytes_field(condition, "key", parsed.front().key);
    contradiction.push_back(condition);
  }
  try {
    send_harmless_transaction(context, {{"if", contradiction}, {"then", operations}});
  } catch (const ResponseFailure& failure) {
    if (failure.status() != 403 || !may_write_blindly(context, parsed)) throw;
  }
}

void check_increment(Context& context, const KeyOperation& add) {
  const std::optional<HttpResponse> current = read_if_present(context, add.key);
  if (!current) return;
  int64_t number = 0;
  std::from_chars(current->body.data(), current->body.data() + current->body.size(), number);
  const std::string subject = "the value of '" + escape_for_display(add.key) + "' ";
  if (std::to_string(number) != current->body)
    throw Failure(kFailed, subject + "is not a 64-bit integer");
  if (__builtin_add_overflow(number, parse_integer(field(*add.fields, "by")), &number)) {
    throw Failure(kFailed, subject + "would overflow");
  }
}

json::array branch_of(const json::object& txn, const char* name) {
  const json::value* branch = txn.if_contains(name);
  if (branch == nullptr || branch->is_null()) return {};
  if (!branch->is_array())
    throw Failure(kFailed, std::string(name) + " must be a list of operations");
  return branch->get_array();
}

// Whether it has operations but no conditions. Without the operations, a node would refuse it.
bool is_unconditional(const json::object& txn) {
  const auto adds_nothing = [](const json::key_value_pair& each) {
    if (each.key() == "if") return each.value() == json::array();
    if (each.key() == "on_error") return each.value() == "abort" || each.value() == "continue";
    return each.key() == "then" || each.key() == "else";
  };
  return std::all_of(txn.begin(), txn.end(), adds_nothing) &&
         !(branch_of(txn, "then").empty() && branch_of(txn, "else").empty());
}

}  // namespace

void rehearse_operations(Context& context, const json::array& operations) {
  submit_unreachable(context, operations);
  std::set<std::string> written;
  std::set<std::string> leases;
  for (const KeyOperation& each : key_operations(operations)) {
    const bool is_first_write = each.verb != "get" && written.insert(each.key).second;
    if (each.verb == "add" && is_first_write) check_increment(context, each);
    const std::string lease = field(*each.fields, "lease");
    if (lease.empty() || !leases.insert(lease).second) continue;
    if (!call_lease(context.api(), "GET", checked_lease_id(lease))) throw no_such_lease(lease);
  }
}

void rehearse_operation(Context& context, const char* verb, const std::string& key,
                        const json::object& fields) {
  json::array operations;
  operations.push_back(txn_operation(verb, key, fields));
  rehearse_operations(context, operations);
}

bool rehearse_transaction(Context& context, const json::object& txn) {
  json::object conditions = txn;
  conditions["then"].emplace_array();
  conditions["else"].emplace_array();
  const bool holds =
      is_unconditional(txn) || is_true(send_harmless_transaction(context, conditions), "succeeded");
  submit_unreachable(context, branch_of(txn, holds ? "else" : "then"));
  rehearse_operations(context, branch_of(txn, holds ? "then" : "else"));
  return holds;
}

bool check_key_conditions(Context& context, const std::string& key, bool must_exist) {
  const std::optional<HttpResponse> current = read_if_present(context, key);
  const auto match = context.flag("if-match");
  if (!current && must_exist && !match) throw Failure(kNotFound, "no such key");
  const bool matches =
      !match || (current && (*match == "*" || unquoted_revision(*match) == revision_of(*current)));
  if (matches && !(current && context.has("if-none-match"))) return current.has_value();
  throw ResponseFailure(Failure(kNotFound, "the condition would fail"), {412, {}, "", ""});
}

void check_lease_permission(Context& context) {
  HttpRequest listing;  // needs the same permission
  listing.target = "/v1/leases?limit=1&" + context.api().timeout_parameter();
  call_if_supported(context.api(), listing);
}

int preview_lock(Context& context) {
  const std::string& name = context.values()[0];
  const std::string prefix = lock_prefix(name);
  if (const auto ttl = context.flag("ttl")) parse_lease_ttl(*ttl);
  const std::string wait = context.flag("wait").value_or("1s");
  const auto limit = parse_duration(wait == "0" ? "0s" : wait);
  if (!limit) throw Failure(kUsage, "--wait must be 0 or a duration, such as 1m");
  const bool is_held = !read_lock_queue(context.api(), prefix).empty();
  rehearse_operation(context, "put", prefix + "dry-run", {{"value", ""}});
  if (is_held && limit->count() == 0) {
    throw Failure(kNotFound, "'" + escape_for_display(name) + "' is held by another client");
  }
  print_dry_run(context, (is_held ? "wait for '" : "acquire '") + name + "'", true);
  return kDone;
}

}  // namespace greyctl
