#include <algorithm>
#include <boost/json.hpp>

#include "change.h"
#include "context.h"
#include "coordination/lease.h"
#include "encoding.h"
#include "failure.h"
#include "import/utf16.h"
#include "input_file.h"
#include "json_view.h"
#include "table.h"
#include "verbs/key_preview.h"
#include "verbs/kv_transaction.h"
#include "verbs/txn_syntax.h"
#include "verbs/verbs.h"

namespace greyctl {
namespace {

namespace json = boost::json;

void attach_puts(json::object& txn, const std::string& lease) {
  bool has_put = false;
  for (const char* branch : {"then", "else"}) {
    for (json::value& operation : txn[branch].as_array()) {
      if (json::value* put = operation.as_object().if_contains("put")) {
        put->as_object()["lease"] = lease;
        has_put = true;
      }
    }
  }
  if (!has_put) throw Failure(kUsage, "--lease needs a put in --then or --else");
}

std::string txn_from_flags(const Context& context) {
  if (!context.values().empty()) {
    throw Failure(kUsage, "unexpected argument '" + escape_for_display(context.values()[0]) +
                              "'; quote each condition and operation, as in --then 'get a'");
  }
  json::object txn = {{"on_error", "abort"}};
  for (const std::string part : {"if", "then", "else"}) {
    json::array& list = txn[part].emplace_array();
    for (const std::string& text : context.all(part)) {
      list.push_back(part == "if" ? parse_txn_condition(text) : parse_txn_operation(text));
    }
  }
  if (const auto lease = context.flag("lease")) attach_puts(txn, checked_lease_id(*lease));
  return json::serialize(txn);
}

// The text is sent as it is, so that the node can reject duplicate fields.
std::string txn_from_file(const Context& context) {
  InputFile file(context, input_argument(context, "pass a file, - for stdin, or --if and --then"));
  constexpr size_t kLargestRequestMiB = 256;
  std::string text = decode_if_utf16(file.read_all(kLargestRequestMiB, "limits.batch"));
  if (text.starts_with(kUtf8Bom)) text.erase(0, kUtf8Bom.size());
  json::error_code error;
  json::parser parser;
  const size_t offset = parser.write(text, error);
  if (error) {
    const auto line = 1 + std::ranges::count(std::string_view(text).substr(0, offset), '\n');
    throw Failure(kFailed, file.name() + ", line " + std::to_string(line) + ": invalid JSON: " +
                               error.message() + " (see 'greyctl kv txn --help')");
  }
  const json::value txn = parser.release();
  if (!txn.is_object() || txn.get_object().empty()) {
    throw Failure(kFailed, file.name() + R"( must be an object like {"if":[...],"then":[...]})");
  }
  if (member(txn, "on_error") == nullptr) text.insert(text.rfind('}'), R"(,"on_error":"abort")");
  return text;
}

std::string txn_result_text(const json::value& result) {
  if (const json::value* error = member(result, "error")) {
    return "(" + field(*error, "message") + ")";
  }
  if (member(result, "size") != nullptr) return field(result, "size") + " bytes";
  const bool has_value = member(result, "value") || member(result, "value_base64");
  return has_value ? escape_for_display(bytes_field(result, "value")) : "";
}

bool has_lost_results(const json::value& response) {
  return is_true(response, "repeated") && member(response, "results") == nullptr;
}

void print_txn_results(Context& context, const json::value& txn, const json::value& response) {
  const bool succeeded = is_true(response, "succeeded");
  context.out() << (succeeded ? "Succeeded" : "Condition failed") << '\n';
  const char* const branch = succeeded ? "then" : "else";
  if (member(txn, branch) == nullptr || has_lost_results(response)) return;
  const json::array& operations = array_field(txn, branch);
  const json::array& results = array_field(response, "results");
  if (results.empty()) return;
  Table table({"OPERATION", "KEY", "REVISION", "RESULT"});
  for (size_t i = 0; i < results.size(); ++i) {
    for (const auto& [verb, fields] : operations.at(i).as_object()) {
      table.add_row({escape_for_display(verb), escape_for_display(bytes_field(fields, "key")),
                     field(results[i], "revision"), txn_result_text(results[i])});
    }
  }
  table.print(context.out(), context.colour());
}

bool branch_writes(const json::value& txn, bool succeeded) {
  const json::value* branch = member(txn, succeeded ? "then" : "else");
  return branch != nullptr && branch->is_array() &&
         std::ranges::any_of(branch->get_array(), [](const json::value& operation) {
           return member(operation, "get") == nullptr;
         });
}

int kv_txn(Context& context) {
  const bool has_flags = context.has("if") || context.has("then") || context.has("else");
  if (!has_flags && context.has("lease")) {
    throw Failure(kUsage, R"(--lease needs --then or --else; in JSON, give each put a "lease")");
  }
  const std::string body = has_flags ? txn_from_flags(context) : txn_from_file(context);
  const json::value txn = json::parse(body);
  if (context.is_dry_run()) {
    const bool holds = rehearse_transaction(context, txn.as_object());
    print_dry_run(context, holds ? "write in the 'then' branch" : "write in the 'else' branch",
                  branch_writes(txn, holds));
    return holds ? kDone : kNotFound;
  }
  const json::value response = run_transaction(context, body);
  context.set_changed(branch_writes(txn, is_true(response, "succeeded")));
  if (context.json()) {
    context.out() << json::serialize(response) << '\n';
  } else {
    print_txn_results(context, txn, response);
  }
  if (has_lost_results(response)) {
    context.err() << "greyctl: warning: the transaction ran once, but the response with its "
                     "results was lost"
                  << (field(txn, "on_error") == "abort" ? "" : "; some operations may have failed")
                  << '\n';
  }
  const std::string failed = field(response, "failed_operations");
  if (!failed.empty() && failed != "0") {
    if (field(txn, "on_error") != "abort") {
      throw Failure(kFailed, failed + " of the operations failed; the others were applied");
    }
    // Only a get can fail here. A nonzero exit code would invite a repeat of the writes.
    context.err() << "greyctl: warning: the transaction ran, but " << failed
                  << " of its values could not be returned; read them again\n";
  }
  return is_true(response, "succeeded") ? kDone : kNotFound;
}

Flag txn_flag(const char* name, const char* value, const char* help) {
  return {.name = name, .value = value, .help = help, .repeatable = true};
}

}  // namespace

Command kv_txn_command() {
  return {
      .words = {"kv", "txn"},
      .arguments = "[FILE]",
      .max_arguments = 1,
      .summary = "Run conditions and operations on any keys as one transaction",
      .details =
          "Takes the flags below, or the JSON of POST /v1/txn from FILE or standard input.\n"
          "Exits 0 if all conditions hold, and 4 if not. If an operation fails, nothing is\n"
          "written and the exit code is 1, unless the JSON sets \"on_error\". After a network\n"
          "or node failure greyctl retries, and the transaction runs at most once.\n"
          "In the flags, VALUE is the rest of the text, and a key cannot contain spaces.",
      .flags = {txn_flag("if", "CONDITION",
                         "'KEY = VALUE', 'KEY >= N', 'KEY <= N', 'KEY exists',\n"
                         "'KEY missing' or 'KEY revision REV'; repeatable"),
                txn_flag("then", "OPERATION",
                         "'put KEY VALUE', 'get KEY', 'del KEY', 'add KEY N' or\n"
                         "'append KEY VALUE'; repeatable, run in order"),
                txn_flag("else", "OPERATION", "like --then, but run if a condition fails"),
                {.name = "lease",
                 .value = "ID",
                 .help = "attach every put's key to this lease",
                 .choices = {.listed = &kLeaseIds}}},
      .examples = {{"greyctl kv txn --if 'ann >= 10' --then 'add ann -10' --then 'add bob 10'",
                    "transfer 10 if the balance allows it"},
                   {"greyctl kv txn --if 'mode = blue' --then 'put mode green' --else 'get mode'",
                    "compare and swap"},
                   {R"(greyctl kv txn <<< '{"then":[{"put":{"key":"a","value":"1","ttl":"1h"}}]}')",
                    "JSON on standard input"}},
      .run = kv_txn};
}

}  // namespace greyctl
